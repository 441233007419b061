using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Topics;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>Tests how <c>InterestAnnouncer</c> and <c>InterestTracker</c> spread subscriptions between nodes on an unreliable network.</summary>
[Virtual]
public class TopicSpreadTests
{
    private const int Type = MessagingCluster.Type;
    private const int Steps = 25;
    private static readonly string[] Patterns = ["a", "a.b", "a.*", "a.>", "*.b", ">", "c.d"];
    private static readonly string[] Topics = ["a", "a.b", "a.c", "c.d", "x.y.z"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 5)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Subscriptions_converge_after_losses_false_deaths_and_restarts(int seed)
    {
        var random = new Random(seed);
        var cluster = MessagingCluster.Of(4, seed);
        cluster.Network.Faults = new Faults { Drop = 0.2, Duplicate = 0.1, Reorder = 0.2, Fail = 0.2, Full = 0.1 };
        List<(TestNode Node, string Pattern, IAsyncDisposable Subscription)> there = [];
        var (withdrawn, restarts) = (0, 0);
        for (var step = 0; step < Steps; step++)
        {
            var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            switch (random.Next(6))
            {
                case 0 or 1 or 2:
                    var pattern = Patterns[random.Next(Patterns.Length)];
                    try
                    {
                        var options = new SubscribeOptions { Timeout = TimeSpan.FromSeconds(random.Next(1, 10)) };
                        there.Add((node, pattern, await cluster.Run(node.Topics.SubscribeAsync(pattern, (_, _) => default, options, Token))));
                    }
                    catch (SubscribeException)
                    {
                        withdrawn++;
                    }

                    break;
                case 3 when there.Count > 0:
                    var gone = there[random.Next(there.Count)];
                    there.Remove(gone);
                    await cluster.Run(gone.Subscription.DisposeAsync().AsTask());
                    break;
                case 4:
                    node.State = node.State == MemberState.Alive ? MemberState.Dead : MemberState.Alive;
                    cluster.Publish();
                    break;
                case 5 when random.Next(3) == 0:
                    cluster.Restart(node);
                    there.RemoveAll(one => one.Node == node);
                    restarts++;
                    cluster.Publish();
                    break;
                default:
                    cluster.Publish();
                    break;
            }
        }

        cluster.Network.Faults = new Faults();
        cluster.Nodes.ForEach(node => node.State = MemberState.Alive);
        var expected = Topics.ToDictionary(topic => topic, topic =>
            there.Where(one => TopicPattern.Parse(one.Pattern).Matches(topic)).Select(one => one.Node.Id).Distinct().Order().ToArray());
        foreach (var publisher in cluster.Nodes)
        {
            foreach (var topic in Topics)
            {
                await UntilAsync(cluster, publisher, topic, expected[topic], $"seed {seed}");
            }
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}: {there.Count} subscriptions, {withdrawn} withdrawn, {restarts} restarts");
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Acknowledged_subscription_gets_publications_despite_faults(int seed)
    {
        var random = new Random(seed);
        var cluster = MessagingCluster.Of(3, seed);
        cluster.Network.Faults = new Faults { Drop = 0.3, Duplicate = 0.2, Reorder = 0.3, Fail = 0.2, Full = 0.2 };
        var minutes = new SubscribeOptions { Timeout = TimeSpan.FromMinutes(5) };
        for (var round = 0; round < 5; round++)
        {
            var heard = new ConcurrentBag<NodeInstance>();
            var subscriber = cluster.Nodes[random.Next(3)];
            await cluster.Run(subscriber.Topics.SubscribeAsync(
                $"round.{round}",
                (context, _) =>
                {
                    heard.Add(context.Sender);
                    return default;
                },
                minutes,
                Token));
            var options = new SendOptions { Timeout = TimeSpan.FromMinutes(5) };
            var results = await cluster.Run(
                Task.WhenAll(cluster.Nodes.Select(node => node.Topics.PublishAsync($"round.{round}", Type, MessagePayload.Empty, options, Token).AsTask())));
            Assert.All(results, result => Assert.Equal(subscriber.Self, Assert.Single(result.Targets).Target));
            Assert.All(results, result => Assert.True(result.Succeeded, $"seed {seed}, round {round}: {result.Targets[0]}"));
            Assert.Equal(cluster.Nodes.Select(node => node.Id).Order(), heard.Select(from => from.Id).Order());
        }
    }

    [Fact]
    public async Task Cost_of_a_subscription_does_not_grow_with_their_number()
    {
        const int Subscriptions = 200;
        var cluster = MessagingCluster.Of(3);
        var bytes = 0L;
        cluster.Network.Cut = (_, _, packet) =>
        {
            bytes += packet.Length;
            return false;
        };
        List<long> costs = [];
        for (var i = 0; i < Subscriptions; i++)
        {
            bytes = 0;
            await cluster.Run(cluster.Nodes[0].Topics.SubscribeAsync($"topic.{i:000}", (_, _) => default, cancellationToken: Token));
            costs.Add(bytes);
        }

        Assert.InRange(costs.Max(), 1, costs[0] * 2);
    }

    [Fact]
    public async Task Member_that_lost_the_subscriptions_of_another_gets_them_again()
    {
        const int Subscriptions = 200;
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        for (var i = 0; i < Subscriptions; i++)
        {
            await cluster.Run(a.Topics.SubscribeAsync($"topic.{i}", (_, _) => default, cancellationToken: Token));
        }

        a.State = MemberState.Dead;
        b.See(100, cluster.Nodes);
        await cluster.RunUntil(() => b.Topics.KnownMemberCount == 0);
        a.State = MemberState.Alive;
        b.See(101, cluster.Nodes);
        await cluster.Run(a.Topics.SubscribeAsync("last", (_, _) => default, cancellationToken: Token));
        foreach (var topic in new[] { "topic.0", "last" })
        {
            Assert.Single((await cluster.Run(b.Topics.PublishAsync(topic, Type, MessagePayload.Empty, cancellationToken: Token).AsTask())).Targets);
        }
    }

    [Fact]
    public async Task Node_with_a_full_page_replaces_many_subscriptions_at_once()
    {
        const int Replaced = 60;
        var cluster = MessagingCluster.Of(2);
        var topics = cluster.Nodes[0].Topics;
        var first = await cluster.Run(Task.WhenAll(Enumerable.Range(0, TopicLimits.MaxPageEntries - 24).Select(i => SubscribeAsync($"old.{i}"))));
        var ends = first.Take(Replaced).Select(static one => one.DisposeAsync().AsTask()).ToArray();
        await cluster.Run(Task.WhenAll(Enumerable.Range(0, Replaced).Select(i => SubscribeAsync($"new.{i}"))));
        await cluster.Run(Task.WhenAll(ends));
        Assert.Single(
            (await cluster.Run(cluster.Nodes[1].Topics.PublishAsync("new.59", Type, MessagePayload.Empty, cancellationToken: Token).AsTask())).Targets);

        Task<IAsyncDisposable> SubscribeAsync(string pattern) => topics.SubscribeAsync(pattern, (_, _) => default, cancellationToken: Token);
    }

    [Fact]
    public async Task Queue_group_skips_a_node_that_no_frame_reaches()
    {
        var cluster = MessagingCluster.Of(3);
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var heard = new ConcurrentBag<NodeId>();
        foreach (var node in new[] { b, c })
        {
            await SubscribeAsync(node, "g");
        }

        await SubscribeAsync(b, null);
        cluster.Network.Leave(b); // which all others see alive
        var timeout = TimeSpan.FromSeconds(10);
        for (var i = 0; i < 4; i++)
        {
            var result = await cluster.Run(a.Topics.PublishAsync("t", Type, MessagePayload.Empty, new SendOptions { Timeout = timeout }, Token).AsTask());
            Assert.Equal(
                [(b.Self, null, SendOutcome.Unreachable), (c.Self, "g", SendOutcome.Handled)],
                result.Targets.Select(target => (target.Target, target.QueueGroup, target.Outcome)));
        }

        Assert.Equal([c.Id, c.Id, c.Id, c.Id], heard);
        Assert.Equal(2, a.Topics.Counters.Failovers.Value);

        Task<IAsyncDisposable> SubscribeAsync(TestNode node, string? group) => cluster.Run(node.Topics.SubscribeAsync(
            "t",
            (_, _) =>
            {
                heard.Add(node.Id);
                return default;
            },
            new SubscribeOptions { QueueGroup = group },
            Token));
    }

    [Fact]
    public void Malformed_interests_or_those_of_an_unknown_node_are_refused()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var follower = new InterestTracker(a, new(a), sender: null!, Token); // which it needs to ask, and is not to
        var set = InterestPage.List(1, [new Interest("t", null)]);
        var refused = Assert.Throws<AnswerException>(() => Send(Context(new NodeInstance(new NodeId(99), 1), set)));
        Assert.Equal(SendOutcome.Refused, refused.Answer.Outcome);
        Assert.Throws<AnswerException>(() => Send(Context(b.Self with { Generation = b.Self.Generation + 1 }, set))); // not known yet
        Assert.Throws<AnswerException>(() => Send(Context(a.Self, set)));
        Assert.Throws<AnswerException>(() => Send(Context(b.Self, InterestPage.List(1, [new Interest("t.", null)]))));
        Assert.Equal(0, follower.Count);
        var version = InterestFormat.Read(Send(Context(b.Self, set)).Encoded.Span)!.Version;
        Assert.Equal((1UL, 1), (version, follower.Count));
        b.State = MemberState.Dead;
        cluster.Publish();
        Assert.Throws<AnswerException>(() => Send(Context(b.Self, InterestPage.List(2, []))));

        MessagePayload Send(MessageContext context) => follower.OnPage(context, isChanges: false);

        MessageContext Context(NodeInstance from, InterestPage page) => new(a.Types)
        {
            Sender = from,
            Type = TopicMessage.Interests,
            Verb = MessageVerb.Request,
            Id = 1,
            Created = cluster.Clock.GetUtcNow(),
            Delivery = Delivery.Reliable,
            Headers = new Dictionary<string, string>(),
            Payload = InterestFormat.Encode(page),
        };
    }

    private static async Task UntilAsync(MessagingCluster cluster, TestNode publisher, string topic, NodeId[] expected, string run)
    {
        NodeId[] found = [];
        for (var attempt = 0; attempt < 100; attempt++)
        {
            cluster.Publish();
            var result = await cluster.Run(publisher.Topics.PublishAsync(topic, Type, MessagePayload.Empty, cancellationToken: Token).AsTask());
            found = [.. result.Targets.Select(target => target.Target.Id)];
            if (found.SequenceEqual(expected) && result.Succeeded)
            {
                return;
            }

            await cluster.Run(Task.Delay(TimeSpan.FromSeconds(1), cluster.Clock, Token));
        }

        Assert.Fail($"{run}: {publisher.Id} publishes '{topic}' to [{string.Join(' ', found)}] and not to [{string.Join(' ', expected)}]");
    }
}
