using System.Collections.Concurrent;
using System.Net;
using Gossip.Messaging;
using Gossip.Topics;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>The receivers of a publication, their order, and the failover of queue groups.</summary>
[Virtual]
public class TopicRouteTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Fact]
    public void Alive_nodes_take_turns_and_suspected_nodes_come_last()
    {
        MemberState[] states = [MemberState.Alive, MemberState.Suspect, MemberState.Alive, MemberState.Leaving, MemberState.Alive];
        var members = states.Select(static (state, i) => new ClusterMember
        {
            Instance = new NodeInstance(new NodeId((UInt128)(i + 1)), 1),
            Address = new IPEndPoint(IPAddress.Loopback, 1),
            State = state,
            Incarnation = 0,
            IsLocal = false,
        }).ToArray();
        var group = new TopicRoute(
            [.. members.Select(static member => new Subscriber(member.Instance, "g"))],
            new(new ClusterView(1, members[0], [.. members]))).Groups.Single();

        Assert.Equal([1, 3, 5, 2], Candidates(0));
        Assert.Equal([3, 5, 1, 2], Candidates(1));
        Assert.Equal([1, 3, 5, 2], Candidates(3));
        Assert.Equal([1, 2, 3, 5], Candidates(-1).Order());

        int[] Candidates(int turn) => [.. Enumerable.Range(0, group.Count).Select(attempt => (int)group.Candidate(turn, attempt).Instance.Id.LowBits)];
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Every_group_and_node_is_tried_and_handles_at_most_once(int seed)
    {
        const int Publications = 10;
        SendOutcome[] possible = [SendOutcome.Handled, SendOutcome.Failed, SendOutcome.Refused, SendOutcome.NoHandler];
        var (random, cluster) = (new Random(seed), new MessagingCluster(seed) { HoldsTime = true });
        var nodes = Enumerable.Range(0, 5).Select(_ => cluster.Add([])).ToArray();
        var found = Enumerable.Range(0, random.Next(1, 12))
            .Select(_ => (Node: nodes[random.Next(5)], Group: random.Next(3) == 0 ? null : $"g{random.Next(3)}"))
            .Distinct()
            .ToArray();
        var tried = new ConcurrentQueue<(int Number, NodeId Node, string? Group, SendOutcome Outcome)>();
        foreach (var (node, group) in found)
        {
            var outcomes = random.GetItems(possible, Publications);
            await cluster.Run(node.Topics.SubscribeAsync<int>(
                "t",
                (number, _, _) =>
                {
                    tried.Enqueue((number, node.Id, group, outcomes[number]));
                    return outcomes[number] == SendOutcome.Handled ? default : throw new AnswerException(new Answer(outcomes[number], "why"));
                },
                new SubscribeOptions { QueueGroup = group },
                Token));
        }

        var results = await cluster.Run(
            Task.WhenAll(Enumerable.Range(0, Publications).Select(i => nodes[0].Topics.PublishAsync("t", i, cancellationToken: Token).AsTask())));

        foreach (var (number, result) in results.Index())
        {
            var byGroup = tried.Where(one => one.Number == number).ToLookup(static one => one.Group, StringComparer.Ordinal);
            var subscribers = found.ToLookup(static one => one.Group, static one => one.Node.Id, StringComparer.Ordinal);
            Assert.Equal(subscribers[null].Order(), byGroup[null].Select(static one => one.Node).Order());
            var groups = subscribers.Select(static group => group.Key).OfType<string>().Order(StringComparer.Ordinal).ToArray();
            Assert.Equal(
                byGroup[null].OrderBy(static one => one.Node)
                    .Concat(groups.Select(group => byGroup[group].Last()))
                    .Select(static one => (one.Node, one.Group, one.Outcome)),
                result.Targets.Select(static target => (target.Target.Id, target.QueueGroup, target.Outcome)));
            foreach (var group in groups)
            {
                Assert.Distinct(byGroup[group].Select(static one => one.Node));
                Assert.All(byGroup[group].SkipLast(1), static one => Assert.True(one.Outcome is SendOutcome.Refused or SendOutcome.NoHandler));
                Assert.True(
                    byGroup[group].Last().Outcome is SendOutcome.Handled or SendOutcome.Failed || byGroup[group].Count() == subscribers[group].Count(),
                    $"{group} gave up early");
            }
        }
    }

    [Fact]
    public async Task Kept_routes_follow_the_view_and_the_subscriptions()
    {
        var cluster = new MessagingCluster { HoldsTime = true };
        var (a, b) = (cluster.Add([]), cluster.Add(["web"]));
        Assert.Equal("0 1", await CountAsync());
        var first = await SubscribeAsync(b);
        Assert.Equal("1 1", await CountAsync());
        var c = cluster.Add(["web"]);
        await SubscribeAsync(c);
        await SubscribeAsync(a);
        Assert.Equal("3 2", await CountAsync());
        await cluster.Run(first.DisposeAsync().AsTask());
        c.State = MemberState.Dead;
        cluster.Publish();
        Assert.Equal("1 1", await CountAsync());

        Task<IAsyncDisposable> SubscribeAsync(TestNode node) =>
            cluster.Run(node.Topics.SubscribeAsync("t", static (_, _) => default, cancellationToken: Token));

        async Task<string> CountAsync()
        {
            var published = await cluster.Run(a.Topics.PublishAsync("t", "x", cancellationToken: Token).AsTask());
            var sent = await cluster.Run(
                a.Messages.SendAsync(Target.Tag("web"), MessagingCluster.Type, MessagePayload.Empty, cancellationToken: Token).AsTask());
            Assert.True(published.Succeeded);
            return $"{published.Targets.Length} {sent.Targets.Length}";
        }
    }

    /// <summary>Released nodes put the groups of a node and its other subscriptions into one message.</summary>
    [Theory]
    [InlineData("g", SendOutcome.Handled, "g own")]
    [InlineData("other", SendOutcome.NoHandler, "")]
    public async Task Message_for_a_group_and_other_subscriptions_reaches_all_or_none(string group, SendOutcome expected, string expectedHeard)
    {
        var cluster = new MessagingCluster { HoldsTime = true };
        var (a, b, heard) = (cluster.Add([]), cluster.Add([]), new ConcurrentQueue<string>());
        await cluster.Run(b.Topics.SubscribeAsync("t", TopicActs.Hearing(heard, "own"), cancellationToken: Token));
        await cluster.Run(b.Topics.SubscribeAsync("t", TopicActs.Hearing(heard, "g"), new SubscribeOptions { QueueGroup = "g" }, Token));
        var payload = MessagePayload.FromBytes(
            new Publication("t", MessagingCluster.Type, MessagePayload.Empty, GroupsOnly: false, [new(group, b.Id)]).Encode());

        var result = await cluster.Run(a.Messages.Service.Sender.SendAsync(b.Id, TopicMessage.Publication, payload, SendOptions.Default, Token).AsTask());

        Assert.Equal(expected, result.Targets.Single().Outcome);
        Assert.Equal(expectedHeard, string.Join(' ', TopicActs.Taken(heard).Select(static line => line.Split(' ')[0])));
    }
}
