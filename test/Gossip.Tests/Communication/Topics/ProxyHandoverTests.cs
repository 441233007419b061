using System.Collections.Concurrent;
using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>The member through which a client subscribes stops cleanly, in virtual time.</summary>
[Virtual]
public sealed class ProxyHandoverTests
{
    private const int Rounds = 40;
    private const int Burst = 5;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("stop")]
    [InlineData("leave")]
    [InlineData("two stop at once")]
    [InlineData("the successor stops, too")]
    [InlineData("members subscribe, too")]
    [InlineData("queue group")]
    public async Task Client_gets_each_publication_once_and_in_order(string scenario)
    {
        await using var cluster = await StartAsync("a", "b", "c");
        var members = cluster.Nodes.Values.ToArray();
        var (client, otherClient) = (await AddClientAsync(cluster, "subscriber"), await AddClientAsync(cluster, "publisher"));
        var heard = await SubscribeAsync(cluster, client, scenario == "queue group" ? "workers" : null);
        var proxy = members.Single(IsProxy);
        var others = members.Where(member => member != proxy).ToArray();
        foreach (var member in scenario == "members subscribe, too" ? others : [])
        {
            await SubscribeAsync(cluster, member);
        }

        GossipNode[] publishers = scenario == "the successor stops, too" ? [otherClient] : [otherClient, others[0]];
        await cluster.RunAsync(Task.WhenAll(publishers.Select(static node => node.Topics.PublishAsync("t", 0, null, Token).AsTask())), Token);

        await cluster.RunAsync(Task.WhenAll([.. publishers.Select(PublishAsync), StopAsync()]), Token);

        foreach (var numbers in publishers.Select(publisher => heard.Where(one => one.Sender == publisher.Id).Select(static one => one.Number)))
        {
            Assert.Equal(Enumerable.Range(0, 1 + (Rounds * Burst)), scenario == "queue group" ? numbers.Order() : numbers);
        }

        async Task StopAsync()
        {
            await Task.WhenAll(
                scenario == "leave" ? proxy.LeaveAsync(Token) : proxy.StopAsync(Token),
                scenario == "two stop at once" ? others[1].StopAsync(Token) : Task.CompletedTask);
            await (scenario == "the successor stops, too" ? others.Single(IsProxy).StopAsync(Token) : Task.CompletedTask);
        }

        async Task PublishAsync(GossipNode node)
        {
            for (var round = 0; round < Rounds; round++)
            {
                await Task.WhenAll(Enumerable.Range(1 + (round * Burst), Burst).Select(i => node.Topics.PublishAsync("t", i, null, Token).AsTask()));

                // The first half races with the handover. The second half lets time pass.
                await Task.Delay(TimeSpan.FromMilliseconds(round < Rounds / 2 ? 0 : 100), cluster.Time, Token);
            }
        }
    }

    [Fact]
    public async Task Client_moves_to_a_member_that_has_just_joined()
    {
        await using var cluster = await StartAsync("a");
        var heard = await SubscribeAsync(cluster, await AddClientAsync(cluster, "subscriber"));
        var successor = await cluster.AddAsync("b", cancellationToken: Token);

        await cluster.StopAsync("a");
        var result = await cluster.RunAsync(successor.Topics.PublishAsync("t", 1, null, Token).AsTask(), Token);

        Assert.True(result.Succeeded);
        Assert.Single(heard);
    }

    [Fact]
    public async Task Client_without_a_successor_does_not_keep_another_from_moving()
    {
        await using var cluster = await StartAsync("a");
        var heard = await SubscribeAsync(cluster, await AddClientAsync(cluster, "subscriber"));
        await SubscribeAsync(cluster, await AddClientAsync(cluster, "stranded"));
        var successor = await cluster.AddAsync("b", cancellationToken: Token);
        cluster.Cut("stranded", "b");

        await cluster.StopAsync("a");
        await cluster.RunAsync(successor.Topics.PublishAsync("t", 1, null, Token).AsTask(), Token);

        Assert.Single(heard);
    }

    [Fact]
    [Real]
    public async Task Redirect_waits_for_a_thread_that_has_chosen_its_route()
    {
        var (cluster, readers) = (MessagingCluster.Of(1), new Gossip.Topics.RouteReferenceCounter());
        var earlier = readers.Enter();

        var waiting = readers.WaitAsync(cluster.Clock, Token);
        await cluster.Run(Task.Delay(TimeSpan.FromMilliseconds(10), cluster.Clock, Token));

        Assert.False(waiting.IsCompleted);
        readers.Exit(earlier);
        await cluster.Run(waiting);
    }

    private static bool IsProxy(GossipNode member) => member.Topics.SubscriptionCount > 0;

    private static Task<GossipTestCluster> StartAsync(params string[] names) =>
        MemoryNodes.StartAsync(names, static options => options.Table = null, cancellationToken: Token);

    private static Task<GossipNode> AddClientAsync(GossipTestCluster cluster, string name) =>
        cluster.AddAsync(name, static options => options.Client = true, Token);

    private static async Task<ConcurrentQueue<(NodeId Sender, int Number)>> SubscribeAsync(GossipTestCluster cluster, GossipNode node, string? group = null)
    {
        ConcurrentQueue<(NodeId, int)> heard = [];
        var options = new SubscribeOptions { Ordering = MessageOrdering.BySender, QueueGroup = group };
        await cluster.RunAsync(node.Topics.SubscribeAsync<int>("t", Handle, options, Token), Token);
        return heard;

        ValueTask Handle(int number, MessageContext context, CancellationToken token)
        {
            heard.Enqueue((context.Sender.Id, number));
            return default;
        }
    }
}
