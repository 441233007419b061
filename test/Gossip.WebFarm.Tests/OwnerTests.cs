using Gossip.Testing;
using Xunit;

namespace Gossip.WebFarm.Tests;

[Virtual]
public sealed class OwnerTests
{
    private const int Type = MessageTypeNumber.FirstUser;

    private static readonly string[] Keys = [.. Enumerable.Range(0, 20_000).Select(static i => $"customer-{i}")];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(19)]
    public void New_member_takes_its_share_and_no_other_key_moves(int count)
    {
        var (before, after) = (Owners(count), Owners(count + 1));
        var moved = Keys.Where(key => before.Find(key)!.Id != after.Find(key)!.Id).ToList();

        Assert.InRange(moved.Count * (count + 1.0) / Keys.Length, 0.9, 1.1);
        Assert.All(moved, key => Assert.Equal([after.Members[^1].Id, before.Find(key)!.Id], after.Find(key, 2).Select(static owner => owner.Id)));
    }

    /// <summary>Nodes of different versions must find the same owners.</summary>
    [Fact]
    public void Owners_of_known_keys_never_change()
    {
        var owners = Owners(5);
        Assert.Equal(
            "14032 40213 04132 02413 12304",
            string.Join(' ', Keys.Take(4).Append("").Select(key => string.Concat(owners.Find(key, 9).Select(one => owners.Members.IndexOf(one))))));
        Assert.Null(new KeyOwners().Find("key"));
    }

    [Fact]
    public async Task Messages_and_requests_reach_the_owner_also_when_that_is_the_sender()
    {
        await using var cluster = await MemoryNodes.StartAsync(["a", "b"], static options => options.Tags.Add("worker"), cancellationToken: Token);
        await cluster.AddAsync("untagged", static options => options.Tags.Clear(), Token);
        await cluster.UntilAsync(() => cluster.Nodes.Values.All(static node => node.View.GetOwners("worker").Members.Length == 2), cancellationToken: Token);
        foreach (var node in cluster.Nodes.Values)
        {
            node.Messages.Handle(Type, static (_, _) => default);
            node.Messages.HandleRequest(Type, (request, _) => new(MessagePayload.FromText($"{request.Sender.Id} {node.Id}")));
        }

        foreach (var (node, key) in cluster.Nodes.Values.SelectMany(static node => Keys.Take(8).Select(key => (node, key))))
        {
            var owners = cluster["a"].View.GetOwners("worker").Find(key, 2).Select(static owner => owner.Id).ToList();
            var reply = await cluster.RunAsync(node.Messages.RequestAsync(Target.Owner(key, "worker"), Type, MessagePayload.Empty, Token), Token);
            var sent = await cluster.RunAsync(node.Messages.SendAsync(Target.Owners(key, 2, "worker"), Type, MessagePayload.Empty, Token).AsTask(), Token);
            var each = await cluster.RunAsync(
                node.Messages.RequestEachAsync(Target.Owners(key, 2, "worker"), Type, MessagePayload.Empty, null, Token).ToListAsync(Token).AsTask(),
                Token);
            Assert.Equal($"{node.Id} {owners[0]}", reply.ReadText());
            Assert.Equal(owners, sent.Targets.Where(static one => one.Succeeded).Select(static one => one.Target.Id));
            Assert.Equal(2, each.Count(static one => one.Succeeded));
        }
    }

    [Fact]
    public async Task Own_handler_fails_and_times_out_as_another_does()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var (messages, cancelled) = (cluster["a"].Messages, new TaskCompletionSource());
        await Assert.ThrowsAsync<NoHandlerException>(() => AskAsync(Type));
        messages.HandleRequest(Type, static (_, _) => throw new IOException("no paper"));
        await Assert.ThrowsAsync<RemoteHandlerException>(() => AskAsync(Type));
        messages.HandleRequest(Type + 1, async (_, token) =>
        {
            token.Register(cancelled.SetResult);
            await cancelled.Task;
            return default;
        });
        await Assert.ThrowsAsync<RequestTimeoutException>(() => AskAsync(Type + 1));
        await cluster.RunAsync(cancelled.Task, Token);
        Assert.True((await messages.SendAsync(Target.Owner("key", "nobody"), Type, MessagePayload.Empty, Token)).IsEmpty);

        Task AskAsync(int type) => cluster.RunAsync(messages.RequestAsync(Target.Owner("key"), type, MessagePayload.Empty, Token), Token);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Inline_handler_replies_and_fails_in_the_same_way_with_middleware_and_without(bool hasMiddleware)
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        using var middleware = hasMiddleware ? cluster["b"].Messages.Use(static (context, next, token) => next(context, token)) : null;
        var wasInline = false;
        var registration = cluster["b"].Messages.HandleRequestInline(Type, (request, _) =>
        {
            wasInline = Messaging.HandlerInvocation.IsInInlineHandler;
            return MessagePayload.FromBytes(new byte[request[0] << 10]);
        });

        Assert.Equal(64 << 10, (await AskAsync([64])).Size);
        Assert.Equal(!hasMiddleware, wasInline);
        Assert.Contains("64 KiB", (await Assert.ThrowsAsync<RemoteHandlerException>(() => AskAsync([65]))).Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<RemoteHandlerException>(() => AskAsync([]));
        registration.Dispose();
        await Assert.ThrowsAsync<NoHandlerException>(() => AskAsync([1]));

        Task<MessagePayload> AskAsync(byte[] request) =>
            cluster.RunAsync(cluster["a"].Messages.RequestAsync(cluster.IdOf("b"), Type, MessagePayload.FromBytes(request), Token), Token);
    }

    [Fact]
    public async Task Watch_yields_only_when_the_owners_change()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        await using var watch = cluster["a"].WatchOwnersAsync("worker", Token).GetAsyncEnumerator(Token);
        Assert.Empty(await NextAsync());
        await cluster["b"].SetMetadataAsync("load", 1, Token);
        await cluster["b"].AddTagAsync("worker", Token);
        Assert.Equal([cluster.IdOf("b")], await NextAsync());
        await cluster.KillAsync("b");
        Assert.Empty(await NextAsync());

        async Task<IEnumerable<NodeId>> NextAsync() =>
            await cluster.RunAsync(watch.MoveNextAsync().AsTask(), Token) ? watch.Current.Members.Select(static member => member.Id) : null!;
    }

    private static KeyOwners Owners(int count) => new(Enumerable.Range(1, count).Select(static id => new ClusterMember(new NodeId((UInt128)id))));
}
