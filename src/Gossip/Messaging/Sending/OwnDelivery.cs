using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Gives a message or request to a handler of this node, as if it had arrived from another one.</summary>
internal sealed class OwnDelivery(INodeContext host, MessagingService messaging)
{
    private long _lastId;

    /// <summary>Queues a message for its handler, so calls keep their order.</summary>
    public OwnCall Begin(MessageMode mode, int type, in MessagePayload payload, IReadOnlyDictionary<string, string>? headers, TimeSpan timeout)
    {
        var verb = mode == MessageMode.Request ? MessageVerb.Request : MessageVerb.Message;
        var found = messaging.Handlers.Find(type, verb) is [_, ..] exact ? exact : messaging.Handlers.FindRelated(payload, verb);
        if (found is not [var handler, ..])
        {
            return new OwnCall(Answer.NoHandler(type));
        }

        var context = new MessageContext(messaging.Types)
        {
            Sender = host.Self,
            Type = handler.Type,
            Verb = verb,
            Id = (ulong)Interlocked.Increment(ref _lastId),
            Created = host.TimeProvider.GetUtcNow(),
            Delivery = mode == MessageMode.BestEffort ? Delivery.BestEffort : Delivery.Reliable,
            Headers = headers is null ? MessageLimits.EmptyHeaders : new Dictionary<string, string>(headers, StringComparer.Ordinal),
            Payload = payload.Copy(), // a context stays valid after the caller has reused its memory
        };
        var answer = mode == MessageMode.BestEffort ? null : new OwnAnswer();
        var cancellation = mode == MessageMode.Request ? new CancellationTokenSource() : null; // the handler may outlive this call
        var arrival = new Arrival(mode, timeout, host.TimeProvider.GetTicks(), answer, cancellation);
        var refusal = found.Length > 1 ? messaging.Queue.TryEnqueueCopies(found, context, arrival)
            : messaging.Queue.TryEnqueue(new InboundMessage(handler, context, arrival)) ? null
            : messaging.Queue.GetRefusal(handler, context);
        return refusal is null ? new OwnCall(new Answer(SendOutcome.Sent), arrival) : new OwnCall(refusal.Value);
    }

    /// <summary>Gets the outcome of a call. It needs a timer only if the handler has not ended yet.</summary>
    public ValueTask<Answer> EndAsync(in OwnCall call, CancellationToken cancellationToken) =>
        call.Arrival is not { Answers: OwnAnswer answer } arrival ? new(call.Immediate)
        : answer.Task.IsCompleted ? new(answer.Task)
        : new(WaitAsync(answer, arrival.Cancellation, arrival.Timeout, host.TimeProvider.Since(arrival.Arrived), cancellationToken));

    /// <summary>Waits for the answer of one of this node's handlers. Cancels a request's handler when the wait ends without one, or the node stops.</summary>
    public async Task<Answer> WaitAsync(
        OwnAnswer answer, CancellationTokenSource? handling, TimeSpan timeout, TimeSpan elapsed, CancellationToken cancellationToken)
    {
        using var onStop = handling is null
            ? default
            : messaging.Stopped.UnsafeRegister(static source => OpenRequests.Cancel((CancellationTokenSource)source!), handling);
        try
        {
            return await answer.Task.WaitAsync(elapsed < timeout ? timeout - elapsed : TimeSpan.Zero, host.TimeProvider, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return Answer.NoneWithin(timeout);
        }
        finally
        {
            if (handling is not null && !answer.Task.IsCompleted)
            {
                OpenRequests.Cancel(handling);
            }
        }
    }
}

/// <summary>A message that this node gave to its own handler. <paramref name="Immediate"/> is its outcome unless the arrival awaits an answer.</summary>
internal readonly record struct OwnCall(Answer Immediate, Arrival Arrival = default);
