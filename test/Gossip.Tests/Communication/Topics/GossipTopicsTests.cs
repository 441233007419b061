using System.Collections.Concurrent;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;
using static Gossip.Tests.Messaging.Topics.TopicActs;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>Topics between real nodes.</summary>
[Virtual]
public class GossipTopicsTests
{
    private const int Type = MessageTypeNumber.FirstUser;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Publication_reaches_exactly_the_matching_subscriptions()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var (a, b, c) = Three(cluster);
        var heard = new ConcurrentQueue<string>();
        await SubscribeAsync(a, "orders.eu.created", heard, "a");
        await SubscribeAsync(b, "orders.*.created", heard, "b1");
        await SubscribeAsync(b, "orders.eu.>", heard, "b2"); // two on one node
        await SubscribeAsync(c, "orders.us.>", heard, "c");

        var result = await PublishAsync(c, "orders.eu.created");
        Assert.Equal(Handled(a, b), Outcomes(result));
        Assert.Equal(["a orders.eu.created", "b1 orders.eu.created", "b2 orders.eu.created"], Taken(heard));

        result = await PublishAsync(a, "orders.us.created");
        Assert.Equal(Handled(b, c), Outcomes(result));
        Assert.Equal(["b1 orders.us.created", "c orders.us.created"], Taken(heard));

        Assert.Equal(Handled(c), Outcomes(await PublishAsync(c, "orders.us.shipped"))); // its own
        Assert.Equal(["c orders.us.shipped"], Taken(heard));

        result = await PublishAsync(b, "orders.asia.shipped");
        Assert.True(result is { IsEmpty: true, Succeeded: true });
        Assert.Empty(heard);
    }

    [Fact]
    public async Task Subscriptions_of_a_member_are_listed_on_every_node()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster[0], cluster[1]);
        var ended = await b.Topics.SubscribeAsync("news", (_, _) => default, Token);
        await b.Topics.SubscribeAsync("orders.*", (_, _) => default, new() { QueueGroup = "billing" }, Token);
        await b.Topics.HandleRequestAsync("prices.>", (context, _) => new(context.Payload), Token);
        await ended.DisposeAsync();

        foreach (var topics in new[] { a.Topics, b.Topics })
        {
            Assert.Equal(
                [new("orders.*", "billing", false), new SubscriptionInfo("prices.>", null, true)],
                topics.GetSubscriptions(b.Id).OrderBy(found => found.HandlesRequests));
            Assert.Single(topics.GetSubscriptions(b.Id, limit: 1));
            Assert.Empty(topics.GetSubscriptions(a.Id));
            Assert.Empty(topics.GetSubscriptions(default));
            Assert.Throws<ArgumentOutOfRangeException>(() => topics.GetSubscriptions(b.Id, limit: -1));
        }
    }

    [Fact]
    [Real]
    public async Task Publication_that_times_out_before_it_is_sent_reports_its_subscribers()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        await b.Topics.SubscribeAsync("t", (_, _) => default, cancellationToken: Token);

        var result = await a.Topics.PublishAsync("t", Type, MessagePayload.Empty, new SendOptions { Timeout = TimeSpan.FromTicks(1) }, Token);

        Assert.Equal(SendOutcome.TimedOut, Assert.Single(result.Targets).Outcome);
    }

    [Fact]
    public async Task Handler_sees_the_topic_type_headers_and_sender_as_published()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (publisher, subscriber) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var seen = new ConcurrentQueue<MessageContext>();
        foreach (var node in cluster.Nodes)
        {
            await node.Topics.SubscribeAsync("t.*", Keep, cancellationToken: Token);
        }

        var options = new SendOptions { Headers = new Dictionary<string, string> { ["k"] = "v" } };
        Assert.True((await publisher.Topics.PublishAsync("t.1", Type + 1, MessagePayload.FromText("x"), options, Token)).Succeeded);
        Assert.Equal(2, seen.Count);
        Assert.All(seen, context =>
        {
            Assert.Equal(("t.1", Type + 1, "x", "v"), (context.Topic, context.Type, context.ReadText(), context.Headers["k"]));
            Assert.Equal((publisher.Instance, MessageVerb.Message, Delivery.Reliable), (context.Sender, context.Verb, context.Delivery));
        });

        seen.Clear();
        var result = await publisher.Topics.PublishAsync("t.2", Type, MessagePayload.Empty, new SendOptions { Delivery = Delivery.BestEffort }, Token);
        Assert.All(result.Targets, target => Assert.Equal(SendOutcome.Sent, target.Outcome));
        await Awaiting.UntilAsync(() => seen.Count == 2);
        Assert.All(seen, context => Assert.Equal(Delivery.BestEffort, context.Delivery));

        ValueTask Keep(MessageContext context, CancellationToken token)
        {
            seen.Enqueue(context);
            return default;
        }
    }

    [Fact]
    public async Task Subscription_gets_all_publications_from_its_start_to_its_end()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var nodes = cluster.Nodes.ToArray();
        for (var i = 0; i < 50; i++)
        {
            var subscriber = nodes[i % 3];
            var heard = new ConcurrentBag<NodeId>();
            var subscription = await subscriber.Topics.SubscribeAsync($"round.{i}", Hear, cancellationToken: Token);
            var results = await Task.WhenAll(nodes.Select(node => PublishAsync(node, $"round.{i}").AsTask()));
            Assert.All(results, result => Assert.Equal(SendOutcome.Handled, Assert.Single(result.Targets).Outcome));
            Assert.Equal(nodes.Select(node => node.Id).Order(), heard.Order());

            await subscription.DisposeAsync();
            await subscription.DisposeAsync();
            results = await Task.WhenAll(nodes.Select(node => PublishAsync(node, $"round.{i}").AsTask()));
            Assert.All(results, result => Assert.True(result.IsEmpty));
            Assert.Equal(3, heard.Count);

            ValueTask Hear(MessageContext context, CancellationToken token)
            {
                heard.Add(context.Sender.Id);
                return default;
            }
        }

        Assert.All(nodes, node => Assert.Equal(0, node.Topics.SubscriptionCount));
    }

    [Fact]
    public async Task A_hundred_subscriptions_at_once_are_all_acknowledged()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var (a, b, _) = Three(cluster);
        var heard = new ConcurrentQueue<string>();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => SubscribeAsync(a, $"many.{i}", heard, "a")));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => PublishAsync(b, $"many.{i}").AsTask()));
        Assert.Equal(100, heard.Distinct().Count());
        Assert.Equal(100, a.Topics.SubscriptionCount);
    }

    [Fact]
    public async Task Restarted_subscriber_has_no_subscriptions_until_it_subscribes()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var (a, b, c) = Three(cluster);
        var heard = new ConcurrentQueue<string>();
        await SubscribeAsync(c, "t", heard, "before");
        Assert.True((await PublishAsync(a, "t")).Succeeded);
        Assert.Equal(["before t"], Taken(heard));

        var address = LocalCluster.Address(c);
        await cluster.KillAsync(c);
        var again = await cluster.AddAsync(options => options.BindAddress = address);
        await cluster.FormedAsync();
        Assert.Equal(c.Id, again.Id);
        Assert.True((await PublishAsync(a, "t")).IsEmpty);
        await SubscribeAsync(again, "t", heard, "after");
        Assert.Equal(Handled(again), Outcomes(await PublishAsync(a, "t")));
        Assert.Equal(Handled(again), Outcomes(await PublishAsync(b, "t")));
        Assert.Equal(["after t", "after t"], Taken(heard));
    }

    [Fact]
    public async Task New_and_restarted_members_learn_existing_subscriptions()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (subscriber, other) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var heard = new ConcurrentQueue<string>();
        await SubscribeAsync(subscriber, "t.>", heard, "s");

        var late = await cluster.AddAsync();
        await Awaiting.UntilAsync(() => late.Topics.KnownMemberCount == 1);
        Assert.Equal(Handled(subscriber), Outcomes(await PublishAsync(late, "t.late")));

        var address = LocalCluster.Address(other);
        await cluster.KillAsync(other);
        var again = await cluster.AddAsync(options => options.BindAddress = address);
        await Awaiting.UntilAsync(() => again.Topics.KnownMemberCount == 1);
        Assert.Equal(Handled(subscriber), Outcomes(await PublishAsync(again, "t.again")));
        Assert.Equal(["s t.again", "s t.late"], Taken(heard));
    }

    [Fact]
    public async Task A_node_that_leaves_and_joins_again_keeps_its_subscriptions()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var heard = new ConcurrentQueue<string>();
        await SubscribeAsync(b, "t", heard, "b");
        await b.LeaveAsync(Token);
        await Awaiting.UntilAsync(() => a.View.Find(b.Id)!.State == MemberState.Left);
        Assert.True((await PublishAsync(a, "t")).IsEmpty);
        await Awaiting.UntilAsync(() => a.Topics.KnownMemberCount == 0);
        await Assert.ThrowsAsync<GossipStateException>(() => SubscribeAsync(b, "u", heard, "b"));
        await Assert.ThrowsAsync<GossipStateException>(() => PublishAsync(b, "t").AsTask());

        await b.JoinAsync([LocalCluster.Address(a)], Token);
        await Awaiting.UntilAsync(() => a.Topics.KnownMemberCount == 1);
        Assert.Equal(Handled(b), Outcomes(await PublishAsync(a, "t")));
    }

    [Fact]
    public async Task Handler_error_reaches_the_publisher_and_other_handlers_run()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var heard = new ConcurrentQueue<string>();
        await b.Topics.SubscribeAsync("bad.*", (_, _) => throw new InvalidOperationException("spilled"), cancellationToken: Token);
        var result = await PublishAsync(a, "bad.one");
        Assert.False(result.Succeeded);
        Assert.Equal(new PublishedTarget(b.Instance, null, SendOutcome.Failed, "spilled"), Assert.Single(result.Targets));

        await SubscribeAsync(b, "bad.two", heard, "b");
        await SubscribeAsync(a, "bad.two", heard, "a");
        result = await PublishAsync(a, "bad.two");
        Assert.Equal([(a.Id, SendOutcome.Handled), (b.Id, SendOutcome.Failed)], Outcomes(result).OrderBy(one => one.Outcome));
        Assert.Equal("1 of 2 subscriptions: spilled", result.Targets.Single(target => !target.Succeeded).Error);
        Assert.Equal(["a bad.two", "b bad.two"], Taken(heard));
    }

    [Fact]
    public async Task Inbox_refuses_publications_when_full_and_ends_when_disposed()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var inbox = await b.Topics.OpenInboxAsync("t.*", new SubscribeOptions { InboxCapacity = 2 }, Token);
        Assert.True((await PublishAsync(a, "t.1")).Succeeded);
        Assert.True((await PublishAsync(a, "t.2")).Succeeded);
        var refused = Assert.Single((await PublishAsync(a, "t.3")).Targets);
        Assert.Equal((SendOutcome.Refused, TopicInbox.FullReason), (refused.Outcome, refused.Error));

        await using var reader = inbox.GetAsyncEnumerator(Token);
        Assert.True(await reader.MoveNextAsync());
        Assert.Equal("t.1", reader.Current.Topic);
        Assert.True((await PublishAsync(a, "t.4")).Succeeded); // there is room again
        await inbox.DisposeAsync();
        Assert.True((await PublishAsync(a, "t.5")).IsEmpty);
        List<string> rest = [];
        while (await reader.MoveNextAsync())
        {
            rest.Add(reader.Current.Topic!);
        }

        Assert.Equal(["t.2", "t.4"], rest);
    }

    [Fact]
    public async Task An_inbox_ends_when_its_node_stops()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var node = cluster.Nodes.First();
        var inbox = await node.Topics.OpenInboxAsync("t", cancellationToken: Token);
        Assert.True((await PublishAsync(node, "t")).Succeeded);
        await node.StopAsync(Token);
        Assert.Single(await inbox.ToListAsync(Token));
        await inbox.DisposeAsync();
        await Assert.ThrowsAsync<GossipStoppedException>(() => node.Topics.OpenInboxAsync("t", cancellationToken: Token));
    }

    [Fact]
    public async Task Typed_subscription_decodes_its_type_and_fails_for_others()
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAsync(Register);
        var b = await cluster.AddAsync(Register);
        await cluster.FormedAsync();
        var heard = new ConcurrentQueue<(string?, Order)>();
        await b.Topics.SubscribeAsync<Order>("orders.*", (order, context, _) =>
        {
            heard.Enqueue((context.Topic, order));
            return default;
        }, cancellationToken: Token);
        Assert.True((await a.Topics.PublishAsync("orders.eu", new Order(7, "tea"), cancellationToken: Token)).Succeeded);
        Assert.Equal([("orders.eu", new Order(7, "tea"))], heard);
        var wrong = Assert.Single((await a.Topics.PublishAsync("orders.eu", new Receipt(7, 1), cancellationToken: Token)).Targets);
        Assert.Equal(SendOutcome.Failed, wrong.Outcome);
        Assert.Contains("201", wrong.Error, StringComparison.Ordinal);
        Assert.Contains("Register the type", Assert.Single((await a.Topics.PublishAsync("orders.eu", 7, Token)).Targets).Error, StringComparison.Ordinal);

        static void Register(GossipOptions options)
        {
            options.MessageTypes.Register(200, TestJson.Default.Order);
            options.MessageTypes.Register(201, TestJson.Default.Receipt);
        }
    }

    [Fact]
    public async Task Member_acknowledges_a_subscription_while_its_handlers_hang()
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAsync();
        var b = await cluster.AddAsync(options => options.Messaging = new MessagingOptions { HandlerConcurrency = 1, HandlerQueue = 0 });
        await cluster.FormedAsync();
        var release = new TaskCompletionSource();
        b.Messages.Handle(Type, (_, _) => new ValueTask(release.Task));
        var hanging = a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.Empty, cancellationToken: Token);
        await Awaiting.UntilAsync(() => b.Messages.Service.RunningHandlers == 1);
        await using var subscription = await a.Topics.SubscribeAsync("t", (_, _) => default, cancellationToken: Token);
        release.SetResult();
        Assert.True((await hanging).Succeeded);
    }

    [Fact]
    public async Task Unacknowledged_subscription_is_withdrawn_and_names_the_member()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var (a, b, c) = Three(cluster);
        var options = new SubscribeOptions { Timeout = TimeSpan.FromMilliseconds(200) };
        await c.Messages.Service.DrainAsync(Token); // it is alive, and answers nothing but that it stops
        var error = await Assert.ThrowsAsync<SubscribeException>(() => a.Topics.SubscribeAsync("t", (_, _) => default, options, Token));
        Assert.Equal([c.Instance], error.Unanswered);
        Assert.Contains("'t'", error.Message, StringComparison.Ordinal);
        Assert.Equal(0, a.Topics.SubscriptionCount);
        await Awaiting.UntilAsync(async () => (await PublishAsync(b, "t")).IsEmpty); // all members know that the subscription ended

        var subscribing = a.Topics.SubscribeAsync("t", (_, _) => default, new SubscribeOptions { Timeout = TimeSpan.FromMinutes(1) }, Token);
        await cluster.KillAsync(c);
        await using var subscription = await subscribing; // dead members are not waited for
        Assert.False((await PublishAsync(b, "t")).IsEmpty);

        using var given = new CancellationTokenSource();
        await given.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => a.Topics.SubscribeAsync("u", (_, _) => default, cancellationToken: given.Token));
        Assert.Equal(1, a.Topics.SubscriptionCount);
    }

    [Fact]
    public async Task Invalid_topic_input_throws_and_changes_nothing()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var node = cluster.Nodes.First();
        Assert.Equal(
            2,
            (await Assert.ThrowsAsync<TopicException>(() => node.Topics.SubscribeAsync("t..u", (_, _) => default, cancellationToken: Token))).Position);
        Assert.Equal(2, (await Assert.ThrowsAsync<TopicException>(async () =>
            await node.Topics.PublishAsync("t.*", Type, MessagePayload.Empty, cancellationToken: Token))).Position);
        await Assert.ThrowsAsync<MessageTypeException>(async () => await node.Topics.PublishAsync("t", 17, MessagePayload.Empty, cancellationToken: Token));
        await Assert.ThrowsAsync<MessageTooLargeException>(async () =>
            await node.Topics.PublishAsync("t", Type, MessagePayload.FromBytes(new byte[GossipMessaging.MaxMessageSize + 1]), cancellationToken: Token));
        foreach (var options in new SubscribeOptions[]
        {
            new() { QueueGroup = "" },
            new() { QueueGroup = new string('g', 65) },
            new() { Timeout = default },
            new() { InboxCapacity = 0 },
        })
        {
            await Assert.ThrowsAnyAsync<ArgumentException>(() => node.Topics.SubscribeAsync("t", (_, _) => default, options, Token));
        }

        await Task.WhenAll(
            Enumerable.Range(0, GossipTopics.MaxSubscriptions).Select(i => node.Topics.SubscribeAsync($"t.{i}", (_, _) => default, cancellationToken: Token)));
        await Assert.ThrowsAsync<SubscriptionLimitException>(() => node.Topics.SubscribeAsync("one.more", (_, _) => default, cancellationToken: Token));
        Assert.Equal(GossipTopics.MaxSubscriptions, node.Topics.SubscriptionCount);
        Assert.True((await PublishAsync(node, "one.more")).IsEmpty);
    }

    [Fact]
    public async Task Publication_that_exceeds_the_limit_with_its_topic_throws()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        await b.Topics.SubscribeAsync("t", (_, _) => default, cancellationToken: Token);
        await Assert.ThrowsAsync<MessageTooLargeException>(async () =>
            await a.Topics.PublishAsync("t", Type, MessagePayload.FromBytes(new byte[GossipMessaging.MaxMessageSize]), cancellationToken: Token));
        var large = MessagePayload.FromBytes(new byte[GossipMessaging.MaxMessageSize - 1024]);
        Assert.True((await a.Topics.PublishAsync("t", Type, large, cancellationToken: Token)).Succeeded);
    }
}
