using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

/// <summary>Tests the limits of <c>HandlerDispatcher</c> when handlers are slow, hang or get too many messages.</summary>
[Virtual]
public class OverloadTests
{
    private const int Type = MessagingCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Messages_beyond_slots_and_queue_are_refused_while_requests_run()
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerConcurrency = 2, HandlerQueue = 3 });
        var release = new TaskCompletionSource();
        var ran = 0;
        using var handler = b.Messages.Handle(Type, async (_, _) =>
        {
            Interlocked.Increment(ref ran);
            await release.Task;
        });
        using var requests = b.Messages.HandleRequest(Type, (_, _) => default);
        var sends = Enumerable.Range(0, 5)
            .Select(_ => a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask())
            .ToArray();
        await cluster.RunUntil(() => ran == 2 && cluster.Network.IsEmpty);
        b.Hanging = 2;
        var refused = await cluster.Run(a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask());
        Assert.Equal(new TargetResult(b.Self, SendOutcome.Refused, Refusal.TargetQueueFull), Assert.Single(refused.Targets));
        await cluster.Run(a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, cancellationToken: Token)); // its handler has a slot of its own
        var dropped = b.Messages.Service.Counters.Dropped.Value;
        await a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, new SendOptions { Delivery = Delivery.BestEffort }, Token);
        await cluster.RunUntil(() => cluster.Network.IsEmpty);
        Assert.Equal(dropped + 1, b.Messages.Service.Counters.Dropped.Value);

        release.SetResult();
        b.Hanging = 0;
        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));
        Assert.Equal(5, ran);
    }

    [Fact]
    public async Task Message_beyond_the_free_HandlerBytes_is_refused_with_the_cause()
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerBytes = GossipMessaging.MaxMessageSize });
        var release = new TaskCompletionSource();
        using var handler = b.Messages.Handle(Type, async (_, _) => await release.Task);
        b.Hanging = 1;
        var payload = MessagePayload.FromBytes(new byte[(GossipMessaging.MaxMessageSize / 2) + 1]);
        var first = a.Messages.SendAsync(Target.All, Type, payload, cancellationToken: Token).AsTask();
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 1);
        var refused = await cluster.Run(a.Messages.SendAsync(Target.All, Type, payload, cancellationToken: Token).AsTask());
        Assert.Equal(Refusal.TargetBufferFull, Assert.Single(refused.Targets).Error);
        release.SetResult();
        b.Hanging = 0;
        Assert.True((await cluster.Run(first)).Succeeded);
    }

    [Fact]
    public async Task Hanging_handler_leaves_the_other_slots_to_other_types()
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerConcurrency = 2, HandlerQueue = 1000 });
        var release = new TaskCompletionSource();
        using var hang = b.Messages.Handle(Type, async (_, _) => await release.Task);
        using var work = b.Messages.Handle(Type + 1, (_, _) => default);
        b.Hanging = 1;
        var stuck = a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask();
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 1);
        var sends = Enumerable.Range(0, 200).Select(_ => a.Messages.SendAsync(Target.All, Type + 1, MessagePayload.Empty, cancellationToken: Token).AsTask());
        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));
        Assert.Equal(SendOutcome.TimedOut, Assert.Single((await cluster.Run(stuck)).Targets).Outcome);
        release.SetResult();
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 0);
    }

    [Fact]
    public async Task Requests_are_answered_while_other_handlers_hang_in_all_slots()
    {
        const int slots = 4;
        const int waiting = 300;
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerConcurrency = slots });
        var release = new TaskCompletionSource();
        using var first = b.Messages.Handle(Type, async (_, _) => await release.Task);
        using var second = b.Messages.Handle(Type + 1, async (_, _) => await release.Task);
        using var quick = b.Messages.HandleRequest(Type, static (context, _) => new(context.Payload));
        b.Hanging = slots;
        var patient = new SendOptions { Timeout = TimeSpan.FromMinutes(1) };
        var sends = Enumerable.Range(0, waiting)
            .SelectMany(_ => new[] { Type, Type + 1 }.Select(type => a.Messages.SendAsync(Target.All, type, MessagePayload.Empty, patient, Token).AsTask()))
            .ToArray();
        await cluster.RunUntil(() => b.Messages.Service.Counters.Received.Value == sends.Length);
        Assert.Equal(slots, b.Messages.Service.RunningHandlers);

        await cluster.Run(
            Task.WhenAll(Enumerable.Range(0, 20).Select(_ => a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, cancellationToken: Token))));

        b.Hanging = 0;
        release.SetResult();
        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));
    }

    [Fact]
    public async Task Handlers_that_await_run_concurrently_without_holding_threads()
    {
        const int messages = 200;
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var release = new TaskCompletionSource();
        using var handler = b.Messages.Handle(Type, async (_, _) => await release.Task);
        b.Hanging = messages;
        var sends = Send(a, b, messages);
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == messages);
        b.Hanging = 0;
        release.SetResult();
        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));
    }

    [Fact]
    [Real]
    public async Task Handlers_that_block_hold_no_more_threads_than_HandlerThreads()
    {
        const int messages = 200;
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var release = new ManualResetEventSlim();
        using var handler = b.Messages.Handle(Type, (_, _) =>
        {
            release.Wait(Token);
            return default;
        });
        b.Hanging = messages;
        var sends = Send(a, b, messages);
        await cluster.RunUntil(() => b.Messages.Service.Counters.Received.Value == messages);
        var running = b.Messages.Service.RunningHandlers;
        b.Hanging = 0;
        release.Set();
        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));
        Assert.Equal(new MessagingOptions().HandlerThreads, running);
    }

    [Fact]
    public async Task Message_of_one_byte_is_refused_when_HandlerBytes_is_used_up()
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerBytes = GossipMessaging.MaxMessageSize });
        var release = new TaskCompletionSource();
        using var handler = b.Messages.Handle(Type, async (_, _) => await release.Task);
        b.Hanging = 1;
        var large = MessagePayload.FromBytes(new byte[GossipMessaging.MaxMessageSize]);
        var first = a.Messages.SendAsync(Target.All, Type, large, cancellationToken: Token).AsTask();
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 1);
        var second = await cluster.Run(a.Messages.SendAsync(Target.All, Type, MessagePayload.FromBytes(new byte[1]), cancellationToken: Token).AsTask());
        Assert.Equal(SendOutcome.Refused, Assert.Single(second.Targets).Outcome);
        release.SetResult();
        b.Hanging = 0;
        Assert.True((await cluster.Run(first)).Succeeded);
        Assert.Throws<ArgumentOutOfRangeException>(() => cluster.Add([], new MessagingOptions { HandlerBytes = 1 }));
    }

    [Fact]
    public async Task Queued_message_is_not_handled_after_its_sender_timed_out()
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerConcurrency = 1 });
        var release = new TaskCompletionSource();
        using var hang = b.Messages.Handle(Type, async (_, _) => await release.Task);
        var late = 0;
        using var work = b.Messages.Handle(Type + 1, (_, _) =>
        {
            late++;
            return default;
        });
        b.Hanging = 1;
        var sends = new[] { Type, Type + 1 }.Select(type => a.Messages.SendAsync(Target.All, type, MessagePayload.Empty, cancellationToken: Token).AsTask());
        var results = await cluster.Run(Task.WhenAll(sends));
        Assert.All(results, result => Assert.Equal(SendOutcome.TimedOut, Assert.Single(result.Targets).Outcome));
        release.SetResult();
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 0);
        Assert.Equal(0, late);
    }

    private static Task<SendResult>[] Send(TestNode from, TestNode to, int messages) =>
        [
            .. Enumerable.Range(0, messages)
                .Select(_ => from.Messages.SendAsync(Target.Node(to.Id), Type, MessagePayload.Empty, cancellationToken: Token).AsTask()),
        ];
}
