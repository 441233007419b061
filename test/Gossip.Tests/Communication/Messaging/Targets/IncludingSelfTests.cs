using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Messaging.Targets;

[Virtual]
public sealed class IncludingSelfTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Sender_is_reached_only_if_it_is_included_and_matches()
    {
        await using var cluster = await StartAsync();
        var (a, b) = (cluster.IdOf("a"), cluster.IdOf("b"));
        (Target Target, string Without, string With)[] cases =
        [
            (Target.All, "b", "ab"), (Target.Tag("a"), "", "a"), (Target.Tag("b"), "b", "b"), (Target.Tag("c"), "", ""), (Target.Matching("a | b"), "b", "ab"),
            (Target.Node(a), "", "a"), (Target.Nodes(a, b), "b", "ab"), (Target.Random(Target.Tag("a")), "", "a"), (Target.Owner("key", "a"), "a", "a"),
        ];

        foreach (var (target, without, with) in cases)
        {
            Assert.Equal((without, with), (await AskAsync(cluster, target), await AskAsync(cluster, target.IncludingSelf())));
            var skipping = await cluster.RunAsync(cluster["a"].Messages.SendAsync(target, "hi", Token).AsTask(), Token);
            var including = await cluster.RunAsync(cluster["a"].Messages.SendAsync(target.IncludingSelf(), "hi", Token).AsTask(), Token);
            Assert.Equal((without.Length, with.Length), (skipping.Targets.Length, including.Targets.Count(static each => each.Succeeded)));
            Assert.Equal((without, with) is ("", "a"), skipping.SkippedSender);
            Assert.Equal(skipping.SkippedSender, $"{skipping}".Contains("IncludingSelf", StringComparison.Ordinal));
        }

        Assert.Equal("a", await cluster.RunAsync(cluster["a"].Messages.RequestAsync<string, string>(Target.Tag("a").IncludingSelf(), "?", Token), Token));
        var error = await Assert.ThrowsAsync<MemberUnreachableException>(() => cluster["a"].Messages.RequestAsync<string, string>(Target.Tag("a"), "?", Token));
        Assert.Contains("IncludingSelf", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Any_one_is_a_paused_member_only_if_there_is_no_other()
    {
        await using var cluster = await StartAsync();
        var turns = Target.RoundRobin(Target.All);
        Assert.NotEqual(await AskAsync(cluster, turns.IncludingSelf()), await AskAsync(cluster, turns.IncludingSelf()));

        await cluster.RunAsync(cluster["b"].UpdateAsync(static update => update.Set(IMessageHost.PausedKey, "stopping"), Token), Token);
        await cluster.UntilAsync(() => cluster["a"].View.WithMetadata(IMessageHost.PausedKey).Any(), cancellationToken: Token);

        Assert.Equal("aab", await AskAsync(cluster, turns.IncludingSelf()) + await AskAsync(cluster, turns.IncludingSelf()) + await AskAsync(cluster, turns));
    }

    private static async Task<string> AskAsync(GossipTestCluster cluster, Target target)
    {
        var replies = await cluster.RunAsync(cluster["a"].Messages.RequestEachAsync<string, string>(target, "?", Token).ToListAsync(Token).AsTask(), Token);
        return string.Concat(replies.Select(static each => each.Reply).Order(StringComparer.Ordinal));
    }

    private static async Task<GossipTestCluster> StartAsync()
    {
        var cluster = await MemoryNodes.StartAsync("a", "b");
        foreach (var (name, node) in cluster.Nodes)
        {
            node.Messages.Handle<string>(static (_, _, _) => default);
            node.Messages.HandleRequest<string, string>((_, _, _) => new(name));
            await cluster.RunAsync(node.UpdateAsync(update => update.AddTag(name), Token), Token);
            await cluster.UntilAsync(() => cluster["a"].View.WithTag(name).Any(), cancellationToken: Token);
        }

        return cluster;
    }
}
