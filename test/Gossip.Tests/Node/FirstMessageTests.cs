using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Messages right after a node has started.</summary>
[Real]
public sealed class FirstMessageTests : IDisposable
{
    private const int Type = MessageTypeNumber.FirstUser;

    private readonly ClosedPort _absent = new();

    [Fact]
    public async Task Messages_by_tag_reach_and_leave_a_node_that_has_just_started()
    {
        await using var seed = await StartAsync("seed", null);
        await using var second = await StartAsync("second", seed);
        await using var third = await StartAsync("third", seed);

        foreach (var (from, tag) in new[] { (third, "seed"), (third, "second"), (seed, "third"), (second, "third") })
        {
            var result = await from.Messages.SendAsync(Target.Tag(tag), Type, MessagePayload.Empty, cancellationToken: TestContext.Current.CancellationToken);
            Assert.Equal(SendOutcome.Handled, Assert.Single(result.Targets).Outcome);
        }
    }

    [Fact]
    public async Task First_publication_of_a_node_that_has_just_started_reaches_all_subscribers()
    {
        await using var seed = await StartAsync("seed", null);
        await using var second = await StartAsync("second", seed);
        foreach (var subscriber in new[] { seed, second })
        {
            await subscriber.Topics.SubscribeAsync("news.*", static (_, _) => default, cancellationToken: TestContext.Current.CancellationToken);
        }

        await using var third = await StartAsync("third", seed);
        var result = await third.Topics.PublishAsync("news.today", Type, MessagePayload.Empty, cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal(
            [(seed.Id, SendOutcome.Handled), (second.Id, SendOutcome.Handled)],
            result.Targets.Select(static target => (target.Target.Id, target.Outcome)).OrderBy(target => target.Id == second.Id));
    }

    public void Dispose() => _absent.Dispose();

    private async Task<GossipNode> StartAsync(string tag, GossipNode? seed)
    {
        var options = new GossipOptions { BindAddress = "127.0.0.1:0", Tags = { tag }, SilenceTimeout = Awaiting.Silence };
        options.Seeds.Add(seed?.View.Local.Address.ToString() ?? _absent.Address);
        var node = GossipNode.Create(options);
        node.Messages.Handle(Type, (_, _) => ValueTask.CompletedTask);
        await node.StartAsync(TestContext.Current.CancellationToken);
        return node;
    }
}
