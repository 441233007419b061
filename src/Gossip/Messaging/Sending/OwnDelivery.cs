using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Gives a message or request to a handler of this node, as if it had arrived from another one.</summary>
internal sealed class OwnDelivery(INodeContext host, MessagingService messaging)
{
    private long _lastId;

    /// <summary>The message is queued when this method returns, so calls keep their order.</summary>
    public async Task<Answer> DeliverAsync(
        MessageMode mode, int type, MessagePayload payload, IReadOnlyDictionary<string, string>? headers, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var verb = mode == MessageMode.Request ? MessageVerb.Request : MessageVerb.Message;
        if (messaging.Handlers.Find(type, verb) is not { } handler)
        {
            return Answer.NoHandler(type);
        }

        var context = new MessageContext(messaging.Types)
        {
            Sender = host.Self,
            Type = type,
            Verb = verb,
            Id = (ulong)Interlocked.Increment(ref _lastId),
            Created = host.TimeProvider.GetUtcNow(),
            Delivery = mode == MessageMode.BestEffort ? Delivery.BestEffort : Delivery.Reliable,
            Headers = headers is null ? MessageLimits.EmptyHeaders : new Dictionary<string, string>(headers, StringComparer.Ordinal),
            Payload = payload.Copy(), // a context stays valid after the caller has reused its memory
        };
        var answer = mode == MessageMode.BestEffort ? null : new OwnAnswer();
        var cancellation = mode == MessageMode.Request ? new CancellationTokenSource() : null; // the handler may outlive this call
        if (!messaging.Queue.TryEnqueue(new InboundMessage(handler, context, new Arrival(mode, timeout, host.TimeProvider.GetTicks(), answer, cancellation))))
        {
            return messaging.Queue.GetRefusal(handler, context);
        }

        return answer is null ? new Answer(SendOutcome.Sent) : await WaitAsync(answer, cancellation, timeout, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the answer of one of this node's handlers. Cancels a request's handler when the wait ends without one, or the node stops.</summary>
    public async Task<Answer> WaitAsync(OwnAnswer answer, CancellationTokenSource? handling, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var onStop = handling is null
            ? default
            : messaging.Stopped.UnsafeRegister(static source => OpenRequests.Cancel((CancellationTokenSource)source!), handling);
        try
        {
            return await answer.Task.WaitAsync(timeout, host.TimeProvider, cancellationToken).ConfigureAwait(false);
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
