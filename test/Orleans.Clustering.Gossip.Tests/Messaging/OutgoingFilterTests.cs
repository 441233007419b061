using System.Collections.Concurrent;
using Gossip;
using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A send passes the outgoing filters as a grain call does, and the incoming ones see its grain.</summary>
[Real]
public sealed class OutgoingFilterTests : IAsyncDisposable
{
    private const int StreamType = 307;

    private readonly KeyedCluster _cluster = new();
    private readonly ConcurrentQueue<string> _handled = [];

    internal static AsyncLocal<string?> Tenant { get; } = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_kind_of_send_passes_the_filters_once_with_its_message_and_result(bool isClient)
    {
        ConcurrentQueue<string> seen = [];
        var receivers = await AddReceiversAsync(count: 2);
        var sender = isClient
            ? await _cluster.AddClientAsync(client => client.AddOutgoingGrainCallFilter(FilterAsync))
            : await _cluster.AddSiloAsync(configure: silo => silo.AddOutgoingGrainCallFilter(FilterAsync));
        var (node, to) = (sender.Get<GossipNode>(), receivers[0].Id);
        await node.WaitForMembersAsync(isClient ? 2 : 3, Token);
        Tenant.Value = "blue";

        (await node.Messages.SendAsync(Target.All, "sent", null, Token)).EnsureHandled();
        Assert.Equal("tea!", await node.Messages.RequestAsync<string, string>(to, "tea", null, Token));
        Assert.Equal(2, await node.Messages.RequestEachAsync<string, string>(Target.All, "each", null, Token).CountAsync(Token));
        Assert.True((await node.Topics.PublishAsync("news", "published", null, Token)).Succeeded);
        Assert.Equal("rice!", await node.Topics.RequestAsync<string, string>("prices", "rice", null, Token));
        Assert.True(node.Messages.TryPost(to, "posted"));
        await using var stream = await node.Streams.OpenAsync(to, StreamType, null, Token);
        await Awaiting.UntilAsync(() => _handled.Count == 9 && seen.Count == 7);

        Assert.All(_handled, static entry => Assert.EndsWith(" for blue", entry, StringComparison.Ordinal));
        string[] expected =
            ["each: List`1", "posted: Boolean", "published: PublishResult", "rice: String", "sent: SendResult", "stream: GossipStream", "tea: String"];
        Assert.Equal(expected, seen.Order(StringComparer.Ordinal));
        Assert.Null(RequestContext.Get("tenant"));

        async Task FilterAsync(IOutgoingGrainCallContext call)
        {
            await Task.Yield();
            RequestContext.Set("tenant", Tenant.Value ?? "none");
            await call.Invoke();
            if (call.Grain is IMessageGateGrain and GrainReference)
            {
                seen.Enqueue($"{call.Request.GetArgument(0) as string ?? "stream"}: {call.Result!.GetType().Name}");
            }
        }
    }

    [Fact]
    public async Task Filter_can_refuse_replace_answer_and_retry()
    {
        var to = (await AddReceiversAsync(count: 1))[0].Id;
        var node = (await _cluster.AddSiloAsync(configure: static silo => silo.AddOutgoingGrainCallFilter(FilterAsync))).Get<GossipNode>();

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => AskAsync("refuse"));
        Assert.Throws<UnauthorizedAccessException>(() => node.Messages.TryPost(to, "refuse"));
        Assert.Contains("without a result", (await Assert.ThrowsAsync<InvalidOperationException>(() => AskAsync("forget"))).Message, StringComparison.Ordinal);
        Assert.Equal(("other!", "cached", "retry!"), (await AskAsync("replace"), await AskAsync("answer"), await AskAsync("retry")));
        Assert.Equal(["other for ", "retry for ", "retry for "], _handled);

        Task<string> AskAsync(string text) => node.Messages.RequestAsync<string, string>(to, text, null, Token);

        static async Task FilterAsync(IOutgoingGrainCallContext call)
        {
            switch (call.Grain is IMessageGateGrain ? call.Request.GetArgument(0) : null)
            {
                case "refuse":
                    throw new UnauthorizedAccessException();
                case "forget":
                    return;
                case "answer":
                    call.Result = "cached";
                    return;
                case "replace":
                    call.Request.SetArgument(0, "other");
                    break;
                case "retry":
                    await call.Invoke();
                    break;
            }

            await call.Invoke();
        }
    }

    [Fact]
    public async Task Posts_behind_a_waiting_filter_are_bounded_and_all_arrive()
    {
        var to = (await AddReceiversAsync(count: 1))[0].Id;
        var open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sender = await _cluster.AddSiloAsync(configure: silo => silo.AddOutgoingGrainCallFilter(async call =>
        {
            await (call.Grain is IMessageGateGrain ? open.Task : Task.CompletedTask);
            await call.Invoke();
        }));
        var text = new string('x', 10_000);

        var accepted = Enumerable.Range(0, 10_000).TakeWhile(_ => sender.Get<GossipNode>().Messages.TryPost(to, text)).Count();
        open.SetResult();

        Assert.InRange(accepted, 500, 1000);
        await Awaiting.UntilAsync(() => _handled.Count == accepted);
    }

    [Fact]
    public async Task Filter_that_sends_for_each_call_does_not_see_its_own_message()
    {
        var to = (await AddReceiversAsync(count: 1))[0].Id;
        GossipNode? node = null;
        var sender = await _cluster.AddSiloAsync(configure: silo => silo
            .AddOutgoingGrainCallFilter(async call =>
            {
                if (call.Grain is IMessageGateGrain)
                {
                    await node!.Messages.SendAsync(Target.Node(to), "audit");
                }

                await call.Invoke();
            })
            .AddOutgoingGrainCallFilter(static call =>
            {
                RequestContext.Set("tenant", "red");
                return call.Invoke();
            }));
        node = sender.Get<GossipNode>();

        await node.Messages.SendAsync(Target.Node(to), "order", null, Token);

        Assert.Equal(["audit for red", "order for red"], _handled);
    }

    [Fact]
    public async Task Incoming_filter_sees_the_grain_that_has_sent_although_its_silo_has_no_filter()
    {
        ConcurrentQueue<GrainId> sources = [];
        var sender = await _cluster.AddSiloAsync();
        var grain = sender.Get<IGrainFactory>().GetGrain<INotifyingGrain>("red|a");
        await grain.SendAsync(); // places it here
        var receiver = await _cluster.AddSiloAsync(configure: silo => silo.AddIncomingGrainCallFilter(call =>
        {
            if (call.Grain is IMessageGateGrain)
            {
                sources.Enqueue(call.SourceId!.Value);
            }

            return call.Invoke();
        }));
        receiver.Get<GossipNode>().Messages.Handle<string>((text, _, _) => Note($"{text} with {RequestContext.Entries.Count()} entries"));
        using var leavesTheGrain = sender.Get<GossipNode>().Messages.UseOutbound(static async (message, next, token) =>
        {
            await Task.Delay(1, token).ConfigureAwait(false);
            return await next(message, token).ConfigureAwait(false);
        });

        await grain.SendAsync();
        await sender.Get<GossipNode>().Messages.SendAsync(Target.All, "of the host", null, Token);
        RequestContext.Set("x", 1);
        await grain.SendAsync();

        Assert.Equal([grain.GetGrainId(), null, grain.GetGrainId()], sources.Select(static source => source.IsClient() ? default(GrainId?) : source));
        Assert.Equal(["of a grain with 0 entries for ", "of the host with 0 entries for ", "of a grain with 1 entries for "], _handled);
    }

    private async Task<List<GossipNode>> AddReceiversAsync(int count)
    {
        List<GossipNode> nodes = [];
        for (var i = 0; i < count; i++)
        {
            var node = (await _cluster.AddSiloAsync()).Get<GossipNode>();
            node.Messages.Handle<string>((text, _, _) => Note(text));
            node.Messages.HandleRequest<string, string>(AnswerAsync);
            node.Streams.Handle(StreamType, (_, _) => Note("stream").AsTask());
            await node.Topics.SubscribeAsync<string>("news", (text, _, _) => Note(text), new() { QueueGroup = "readers" }, Token);
            await node.Topics.HandleRequestAsync<string, string>("prices", AnswerAsync, null, Token);
            nodes.Add(node);
        }

        return nodes;

        async ValueTask<string> AnswerAsync(string text, MessageContext context, CancellationToken token)
        {
            await Note(text);
            return $"{text}!";
        }
    }

    private ValueTask Note(string text)
    {
        _handled.Enqueue($"{text} for {RequestContext.Get("tenant")}");
        return default;
    }
}

internal interface INotifyingGrain : IGrainWithStringKey
{
    Task SendAsync();
}

internal sealed class NotifyingGrain(IGossipMessaging messages) : Grain, INotifyingGrain
{
    public Task SendAsync() => messages.SendAsync(Target.All, "of a grain").AsTask();
}
