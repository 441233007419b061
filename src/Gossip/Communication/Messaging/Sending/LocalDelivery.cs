using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Gives a message or request to a handler of this node, as if it had arrived from another one.</summary>
internal sealed class LocalDelivery(INodeContext host, MessagingService messaging)
{
    private long _lastId;

    /// <summary>The result of a message that this node's handler has handled. A node that joins again has a new generation.</summary>
    public SendResult Handled => field is { } known && known.Targets[0].Target == host.Self ? known : field = ToResult(new(SendOutcome.Handled));

    public SendResult ToResult(in Answer answer) => answer.ToResult(host.Self);

    /// <summary>Gets the answer of a call that has timed out.</summary>
    public Answer NoneWithin(TimeSpan timeout) => SiloMetadata.IsStarting(host.View.Local) ? Answer.NotStartedWithin(timeout) : Answer.NoneWithin(timeout);

    /// <summary>Queues a message as the call of a fan-out to this node.</summary>
    public void Begin(TargetCall call, int type, in MessagePayload payload, SendOptions options, Instant now)
    {
        if (options.Delivery == Delivery.BestEffort)
        {
            call.End(Post(type, payload, options));
            return;
        }

        call.Timeout = options.Timeout;
        call.Deadline = now + options.Timeout;
        var answers = call.Owner.Own = new LocalCall(call, this, host.TimeProvider);
        var arrival = new Arrival(MessageMode.Reliable, options.Timeout, now, answers) { MayWait = !options.IsImpatient, Hops = options.HopsOfSend() };
        if (TryEnqueue(type, payload, options.Headers, options.Election, arrival) is { } refusal)
        {
            answers.End(refusal);
        }
    }

    /// <summary>Queues a best-effort message.</summary>
    public SendResult Post(int type, in MessagePayload payload, SendOptions options)
    {
        var arrival = new Arrival(MessageMode.BestEffort, options.Timeout, host.TimeProvider.GetInstant(), Answers: null);
        return ToResult(TryEnqueue(type, payload, options.Headers, options.Election, arrival) ?? new Answer(SendOutcome.Sent));
    }

    public async ValueTask<Answer> RequestAsync(int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        var answer = new LocalAnswerPath();
        var handling = new CancellationTokenSource(); // the handler may outlive this call
        var arrival = new Arrival(MessageMode.Request, options.Timeout, host.TimeProvider.GetInstant(), answer, handling)
        {
            MayWait = !options.MovesOn,
            Hops = HandlerCall.HopsOfSend,
        };
        return TryEnqueue(type, payload, options.Headers, options.Election, arrival)
            ?? await WaitAsync(answer, handling, options.Timeout, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the reply of one of this node's handlers. Cancels the handler when the wait ends without one, or the node stops.</summary>
    public async Task<Answer> WaitAsync(LocalAnswerPath answer, CancellationTokenSource handling, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var onStop = messaging.Stopped.UnsafeRegister(static source => RequestCancellations.Cancel((CancellationTokenSource)source!), handling);
        try
        {
            var time = GuardedTimeProvider.Unwrap(host.TimeProvider);
            return await answer.Task.WaitAsync(timeout > TimeSpan.Zero ? timeout : TimeSpan.Zero, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return NoneWithin(timeout);
        }
        finally
        {
            if (!answer.Task.IsCompleted)
            {
                RequestCancellations.Cancel(handling);
            }
        }
    }

    /// <summary>Queues a message for its handler, so calls keep their order. Returns the outcome if no handler takes it.</summary>
    private Answer? TryEnqueue(int type, in MessagePayload payload, IReadOnlyDictionary<string, string>? headers, string? election, in Arrival arrival)
    {
        var verb = arrival.Mode == MessageMode.Request ? MessageVerb.Request : MessageVerb.Message;
        var found = messaging.Handlers.Find(type, verb, payload);
        if (found is not [var handler, ..])
        {
            return Answer.NoHandler(type);
        }

        var context = new MessageContext(messaging.Types)
        {
            Sender = host.Self,
            Type = handler.Type,
            Verb = verb,
            Id = (ulong)Interlocked.Increment(ref _lastId),
            Created = host.TimeProvider.GetUtcNow(),
            Delivery = arrival.Mode == MessageMode.BestEffort ? Delivery.BestEffort : Delivery.Reliable,
            Headers = headers is null ? MessageLimits.EmptyHeaders : new Dictionary<string, string>(headers, StringComparer.Ordinal),
            Election = election,
            Payload = payload.Copy(), // a context stays valid after the caller has reused its memory
        };
        return messaging.Queue.TryEnqueue(found, context, arrival);
    }
}
