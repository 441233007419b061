using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>The one way to the application's handlers and subscriptions, for what other nodes send and for the node's own publications. Thread-safe.</summary>
/// <param name="host">The node.</param>
/// <param name="dispatcher">Queues and runs the messages.</param>
/// <param name="invocation">Answers the messages.</param>
/// <param name="counters">The counters.</param>
/// <param name="sweeper">Removes expired messages.</param>
/// <param name="patience">
/// The longest time that a disposal waits for running calls. It has a limit, because a call may wait for something that follows the disposal.
/// </param>
internal sealed class HandlerQueue(
    INodeContext host, HandlerDispatcher dispatcher, HandlerInvocation invocation, MessagingCounters counters, QueueSweeper sweeper, TimeSpan patience)
{
    /// <summary>Names this node in a refusal.</summary>
    public required Func<string> DescribeNode { get; init; }

    /// <inheritdoc cref="HandlerDispatcher.HasWaiting"/>
    public bool HasWaiting => dispatcher.HasWaiting;

    /// <summary>Queues a message. If it is refused, returns the reason without answering.</summary>
    public Answer? TryEnqueue(in InboundMessage message)
    {
        var admission = dispatcher.Enqueue(message);
        sweeper.Plan();
        return admission.IsAccepted() ? null : GetRefusal(message.Handler, message.Context, admission);
    }

    /// <summary>Queues a message for one or more handlers. If it is refused, returns the reason without answering.</summary>
    public Answer? TryEnqueue(HandlerEntry[] handlers, MessageContext context, in Arrival arrival) =>
        handlers is [var only] ? TryEnqueue(new InboundMessage(only, context, arrival)) : TryEnqueueCopies(handlers, context, arrival);

    /// <summary>Queues received messages, and answers those that find no room.</summary>
    public void EnqueueOrReject(ReadOnlySpan<InboundMessage> messages)
    {
        while (!messages.IsEmpty)
        {
            var (accepted, admission) = dispatcher.Enqueue(messages);
            var uncounted = 0;
            foreach (ref readonly var message in messages[..accepted])
            {
                if (message.Context.Topic is null) // a publication counts when it is routed
                {
                    uncounted++;
                }
            }

            sweeper.Plan();
            counters.Received.Add(uncounted);
            if (messages[accepted..] is not [var refused, .. var rest])
            {
                return;
            }

            Reject(refused.Context.Sender, refused.Context.Id, refused.Arrival, GetRefusal(refused.Handler, refused.Context, admission));
            messages = rest;
        }
    }

    /// <summary>Queues a message for several handlers, whose outcomes become one answer. If there is no room, returns the reason without answering.</summary>
    public Answer? TryEnqueueCopies(HandlerEntry[] handlers, MessageContext context, Arrival arrival, bool hasGroups = false)
    {
        // The place stays taken until the slowest handler begins, so it counts against that one's share of the queue.
        var slowest = handlers.MaxBy(static handler => handler.Unfinished)!;
        var admission = dispatcher.Share(slowest, context, arrival.MayWait, handlers.Length);
        if (!admission.IsAccepted())
        {
            return GetRefusal(slowest, context, admission);
        }

        if (arrival.Answers is { } answers)
        {
            var noun = context.Topic is null ? "handlers" : "subscriptions";
            arrival = arrival with { Answers = new CombinedAnswer(answers, handlers.Length, noun, hasGroups, counters) };
        }

        var place = new SharedQueueSlot(slowest.Load, handlers.Length);
        foreach (var handler in handlers)
        {
            var copy = new InboundMessage(handler, context.Topic is null ? context.As(handler.Type) : context, arrival) { Shared = place };
            if (TryEnqueue(copy) is { } refusal)
            {
                Reject(context.Sender, context.Id, arrival, refusal);
            }
        }

        return null;
    }

    public string GetReason(Admission refusal) => refusal switch
    {
        Admission.NoPlace => Refusal.TargetQueueFull,
        Admission.NoMemory => dispatcher.Limits.LetsMessagesWait ? Refusal.SlowHandler(DescribeNode()) : Refusal.TargetBufferFull,
        _ => Refusal.Stopping,
    };

    /// <summary>Answers a message that reaches no handler.</summary>
    public void Reject(NodeInstance sender, ulong id, in Arrival arrival, in Answer answer)
    {
        if (arrival.Answers is null)
        {
            counters.Dropped.Add();
        }

        invocation.Finish(sender, id, arrival, answer);
    }

    /// <summary>Closes a handler, and answers its messages that have not begun.</summary>
    /// <param name="handler">The handler.</param>
    /// <param name="passOn">Gives such a message to another handler, and returns whether one took it.</param>
    /// <returns>A task that completes when the handler's calls have ended, apart from the caller's. It is cancelled if an inline call hangs.</returns>
    public Task Close(HandlerEntry handler, Func<InboundMessage, bool>? passOn = null)
    {
        var (unstarted, ended) = dispatcher.Close(handler, HandlerSlot.Current);
        foreach (var message in unstarted.Where(message => passOn?.Invoke(message) != true))
        {
            Reject(message.Context.Sender, message.Context.Id, message.Arrival, GetRefusal(handler, message.Context, Admission.Closed));
            message.Answers?.Outlet?.Send(mayDefer: false);
        }

        Interlocked.MemoryBarrier(); // see HandlerEntry.BeginInline
        return !handler.RunsInline || HandlerInvocation.IsInInlineHandler || SpinWait.SpinUntil(() => !handler.RunsInline, patience)
            ? ended
            : Task.FromCanceled(new CancellationToken(canceled: true));
    }

    /// <summary>Waits for the result of <see cref="Close"/>. <paramref name="name"/> names the handler in the log.</summary>
    public async Task WaitAsync(Task ended, string name)
    {
        await ended.WaitAsync(patience, host.TimeProvider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        WarnUnlessEnded(ended, name);
    }

    /// <summary>Like <see cref="WaitAsync"/>, but in real time and without a timer, which would need a free thread of the pool.</summary>
    public void Wait(Task ended, string name)
    {
        DeferredSchedulingScope.Release(); // an inline handler may be the caller
        _ = ended.IsCompleted || ended.Wait(patience);
        WarnUnlessEnded(ended, name);
    }

    private Answer GetRefusal(HandlerEntry handler, MessageContext context, Admission refusal)
    {
        if (!handler.IsClosed)
        {
            return Answer.Refused(GetReason(refusal));
        }

        return context.Topic is null ? Answer.NoHandler(context.Type) : Answer.SubscriptionEnded;
    }

    private void WarnUnlessEnded(Task ended, string name)
    {
        if (!ended.IsCompletedSuccessfully)
        {
            host.Logger.DisposalTimedOut(name, patience);
        }
    }
}
