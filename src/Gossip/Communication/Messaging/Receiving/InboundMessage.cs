using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>How a message arrived, and the state needed to answer it.</summary>
/// <param name="Mode">The delivery mode.</param>
/// <param name="Timeout">The time for which the sender waits for an answer, measured from <paramref name="Arrived"/>.</param>
/// <param name="Arrived">The time at which the message arrived.</param>
/// <param name="Answers">The return path for the acknowledgement or reply. Null for a best-effort message, which is not answered.</param>
/// <param name="Cancellation">Fires when a request is cancelled or times out, or when the node stops. Null unless this is a request.</param>
internal readonly record struct Arrival(MessageMode Mode, TimeSpan Timeout, Instant Arrived, AnswerPath? Answers, CancellationTokenSource? Cancellation = null)
{
    /// <summary>Whether the sender prefers a wait beyond <see cref="MessagingOptions.HandlerQueue"/> to a refusal.</summary>
    public bool MayWait { get; init; }

    /// <summary>The number of handlers that led to the message: 0 unless a handler has sent it, and then one more than that handler's message had.</summary>
    public int Hops { get; init; }

    public Instant Deadline => Arrived + Timeout;

    /// <summary>Whether the sender has stopped waiting. A best-effort message never expires.</summary>
    public bool IsExpired(Instant now) => Answers is not null && now >= Deadline;
}

/// <summary>An accepted message that is queued for its handler. This is a struct to avoid an allocation per message.</summary>
/// <param name="handler">The handler.</param>
/// <param name="context">The message.</param>
/// <param name="arrival">How it arrived.</param>
/// <param name="boxedSender">An already boxed copy of the sender to use as an ordering key, or null.</param>
internal readonly struct InboundMessage(HandlerEntry handler, MessageContext context, in Arrival arrival, object? boxedSender = null)
{
    public HandlerEntry Handler { get; } = handler;

    public MessageContext Context { get; } = context;

    public Arrival Arrival { get; } = arrival;

    /// <summary>The ordering key. A handler gets messages with equal keys one after the other. Null for unordered messages.</summary>
    public object? Key { get; } = handler.HasGates ? handler.KeyOf(context, boxedSender) : null;

    /// <summary>The place in the queue that this message shares with its copies for other handlers, or null.</summary>
    public SharedQueueSlot? Shared { get; init; }

    public AnswerPath? Answers => Arrival.Answers;

    /// <summary>Whether the sender has stopped waiting, or will do so within the handler's margin.</summary>
    public bool IsTooLate(Instant now) => Arrival.IsExpired(now) || Handler.Margin?.Refuses(Arrival, now) == true;
}

/// <summary>
/// The one place in the queue of a message that goes to several handlers. A sender's window counts the message once, so the queue must not count each copy.
/// Guarded by the lock of <see cref="HandlerDispatcher"/>.
/// </summary>
/// <param name="account">The load of the handler against whose share of the queue the message counts.</param>
/// <param name="copies">The number of handlers that get the message.</param>
internal sealed class SharedQueueSlot(HandlerLoad account, int copies)
{
    public HandlerLoad Account => account;

    public int Copies { get; } = copies;

    public int Unstarted { get; set; } = copies;

    public int Unfinished { get; set; } = copies;
}
