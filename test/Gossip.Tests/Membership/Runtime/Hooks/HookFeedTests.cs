using System.Collections.Concurrent;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.Tests.Node.Hooks;

/// <summary>The events that a node passes to its hooks.</summary>
[Virtual]
public sealed class HookFeedTests
{
    private const int Type = MessageTypeNumber.FirstUser;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Hook_receives_all_states_of_its_node_and_members_in_order()
    {
        await using var cluster = new LocalCluster();
        var node = GossipNode.Create(cluster.Options());
        var heard = new ConcurrentQueue<NodeEvent>();
        using var hook = node.Hook<NodeEvent>((happened, _) => Note(heard, happened));
        await node.StartAsync(Token);
        var other = await cluster.AddAsync(options => options.Seeds.Add(LocalCluster.Address(node)));
        await node.SeesAsync(other.Id, MemberState.Alive);
        await other.LeaveAsync(Token);
        await node.SeesAsync(other.Id, MemberState.Left);
        await node.StopAsync(Token);

        await Awaiting.UntilAsync(() => heard.OfType<NodeStateChanged>().LastOrDefault()?.Current == GossipNodeState.Stopped);
        Assert.Equal(
            [GossipNodeState.Starting, GossipNodeState.Running, GossipNodeState.Stopping, GossipNodeState.Stopped],
            heard.OfType<NodeStateChanged>().Select(change => change.Current));
        Assert.Equal(cluster.Name, Assert.Single(heard.OfType<NodeConfigured>()).Options.ClusterName);
        var changes = heard.OfType<MemberChanged>().Select(happened => happened.Change).ToArray();
        Assert.True(changes[0].Member.IsLocal);
        var others = changes.Where(change => change.Member.Id == other.Id).ToArray();
        Assert.Equal(ClusterChangeKind.Added, others[0].Kind);
        Assert.Equal(MemberState.Left, others[^1].Member.State);
    }

    [Fact]
    public async Task Member_change_just_before_the_stop_reaches_the_hook_first()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var node = cluster.Nodes.First();
        var views = new ObservableValue<ClusterView>(node.View);
        var other = await cluster.AddAsync(options => options.Seeds.Add(LocalCluster.Address(node)));
        await node.SeesAsync(other.Id, MemberState.Alive);
        var feed = new HookFeed(views, NullLogger.Instance);
        var heard = new ConcurrentQueue<NodeEvent>();
        using var hook = feed.Add<NodeEvent>((happened, _) => Note(heard, happened));

        views.Publish(node.View);
        views.Complete();
        feed.Publish(new NodeStateChanged(GossipNodeState.Stopping, GossipNodeState.Stopped));
        feed.Complete();

        await Awaiting.UntilAsync(() => heard.OfType<NodeStateChanged>().Any());
        Assert.Contains(heard.OfType<MemberChanged>(), happened => happened.Change.Member.Id == other.Id);
        Assert.IsType<NodeStateChanged>(heard.Last());
    }

    [Fact]
    public async Task Hooks_receive_handler_broadcast_and_warning_events()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var heard = new ConcurrentQueue<NodeEvent>();
        using var handlers = b.Hook<HandlerEnded>((happened, _) => Note(heard, happened));
        using var starts = b.Hook<HandlerStarted>((happened, _) => Note(heard, happened));
        using var warnings = b.Hook<NodeWarned>((happened, _) => Note(heard, happened));
        using var broadcasts = a.Hook<BroadcastSent>((happened, _) => Note(heard, happened));
        using var well = b.Messages.Handle(Type, (_, _) => default);
        using var ill = b.Messages.Handle(Type + 1, (_, _) => throw new InvalidOperationException("not today"));

        await a.Messages.SendAsync(Target.All, Type, MessagePayload.FromText("four"), cancellationToken: Token);
        await a.Messages.SendAsync(Target.Node(b.Id), Type + 1, MessagePayload.Empty, cancellationToken: Token);

        await Awaiting.UntilAsync(() => heard.Count == 6);
        Assert.Equal([Type, Type + 1], heard.OfType<HandlerStarted>().Select(happened => happened.Context.Type));
        Assert.Equal([null, "not today"], heard.OfType<HandlerEnded>().Select(happened => happened.Error?.Message));
        var sent = Assert.Single(heard.OfType<BroadcastSent>());
        Assert.Equal((Type, 4, true), (sent.Type, sent.Size, sent.Result.Succeeded));
        var warned = Assert.Single(heard.OfType<NodeWarned>());
        Assert.Equal((LogLevel.Warning, "not today"), (warned.Level, warned.Error?.Message));
    }

    [Fact]
    public async Task Hooks_receive_subscription_and_publication_events()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var heard = new ConcurrentQueue<NodeEvent>();
        using var all = b.Hook<NodeEvent>((happened, _) => happened is MemberChanged ? default : Note(heard, happened));
        using var published = a.Hook<TopicPublished>((happened, _) => Note(heard, happened));
        await using (await b.Topics.SubscribeAsync("orders.*", (_, _) => default, cancellationToken: Token))
        {
            Assert.True((await a.Topics.PublishAsync("orders.eu", Type, MessagePayload.FromText("tea"), cancellationToken: Token)).Succeeded);
        }

        await Awaiting.UntilAsync(() => heard.Count == 5);
        Assert.Equal(("orders.*", null), heard.OfType<TopicSubscribed>().Select(happened => (happened.Pattern, happened.QueueGroup)).Single());
        Assert.Equal(("orders.eu", Type, 3), heard.OfType<TopicPublished>().Select(happened => (happened.Topic, happened.Type, happened.Size)).Single());
        Assert.Equal((Type, "orders.eu"), heard.OfType<HandlerStarted>().Select(happened => (happened.Context.Type, happened.Context.Topic!)).Single());
        Assert.Null(heard.OfType<HandlerEnded>().Single().Error);
        Assert.Equal("orders.*", heard.OfType<TopicUnsubscribed>().Single().Pattern);
    }

    [Fact]
    public async Task Failing_or_hanging_hook_affects_neither_node_nor_other_hooks()
    {
        await using var cluster = new LocalCluster();
        var log = new LogLines();
        var node = GossipNode.Create(cluster.Options(), log);
        var release = new TaskCompletionSource();
        var heard = new ConcurrentQueue<NodeEvent>();
        using var throws = node.Hook<NodeStateChanged>((_, _) => throw new InvalidOperationException("a hook's own"));
        using var hangs = node.Hook<NodeStateChanged>(async (_, _) => await release.Task);
        using var own = node.Hook<NodeWarned>((happened, _) => Note(heard, happened));
        using var hook = node.Hook<NodeStateChanged>((happened, _) => Note(heard, happened));
        await node.StartAsync(Token);
        await node.StopAsync(Token);
        await Awaiting.UntilAsync(() => heard.Count == 4 && log.Count("A hook threw on NodeStateChanged") == 4);
        Assert.Empty(heard.OfType<NodeWarned>()); // otherwise a failing hook would get events about its own failures
        release.SetResult();
    }

    [Fact]
    public async Task Removed_hook_gets_no_more_events_and_its_token_is_cancelled()
    {
        await using var cluster = new LocalCluster();
        await using var node = GossipNode.Create(cluster.Options());
        var entered = new TaskCompletionSource();
        var cancelled = new TaskCompletionSource();
        var count = 0;
        var hook = node.Hook<NodeStateChanged>(async (_, token) =>
        {
            count++;
            entered.SetResult();
            await using var registration = token.Register(cancelled.SetResult);
            await cancelled.Task;
        });
        await node.StartAsync(Token);
        await entered.Task.InTime();
        hook.Dispose();
        hook.Dispose();
        await cancelled.Task.InTime();
        await node.StopAsync(Token);
        Assert.Equal(1, count);
    }

    [Fact]
    public async Task Oldest_events_of_a_slow_hook_are_dropped_and_counted()
    {
        await using var cluster = new LocalCluster();
        await using var node = GossipNode.Create(cluster.Options());
        var release = new TaskCompletionSource();
        var heard = new ConcurrentQueue<NodeEvent>();
        using var hook = node.Hook<BroadcastSent>(async (happened, _) =>
        {
            await release.Task;
            heard.Enqueue(happened);
        });
        var all = Enumerable.Range(0, 2000).Select(i => new BroadcastSent(i, 0, new SendResult([]))).ToArray();
        Array.ForEach(all, node.Context.Hooks.Publish);
        release.SetResult();
        await Awaiting.UntilAsync(() => heard.Count + node.Context.Hooks.Dropped == all.Length);
        Assert.Same(all[^1], heard.Last());
        Assert.InRange(node.Context.Hooks.Dropped, 2000 - 1024 - 1, 2000 - 1024);
    }

    [Fact]
    public async Task Large_messages_for_a_slow_hook_are_dropped_beyond_a_limit()
    {
        const int size = 1 << 20;
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var release = new TaskCompletionSource();
        using var hook = b.Hook<HandlerEnded>(async (_, _) => await release.Task);
        using var handler = b.Messages.Handle(Type, static (_, _) => default);
        for (var i = 0; i < 24; i++)
        {
            Assert.True((await a.Messages.SendAsync(Target.All, Type, MessagePayload.FromBytes(new byte[size]), cancellationToken: Token)).Succeeded);
        }

        await Awaiting.UntilAsync(() => b.Context.Hooks.Dropped >= 24 - 16 - 1);
        release.SetResult();
    }

    private static ValueTask Note(ConcurrentQueue<NodeEvent> heard, NodeEvent happened)
    {
        heard.Enqueue(happened);
        return default;
    }
}
