namespace Gossip.Messaging;

/// <summary>
/// An accepted message that is queued for its handler, with the state needed to answer it. This is a struct to avoid an allocation per message.
/// </summary>
internal readonly struct InboundMessage(
    HandlerEntry handler,
    MessageContext context,
    MessageMode mode,
    TimeSpan timeout,
    long arrived,
    AnswerPath? answers,
    CancellationTokenSource? cancellation,
    object? boxedSender = null)
{
    /// <summary>The handler that was registered when the message arrived.</summary>
    public HandlerEntry Handler { get; } = handler;

    public MessageContext Context { get; } = context;

    public MessageMode Mode { get; } = mode;

    /// <summary>The time for which the sender waits for an answer, measured from <see cref="Arrived"/>.</summary>
    public TimeSpan Timeout { get; } = timeout;

    /// <summary>The monotonic ticks at which the message arrived.</summary>
    public long Arrived { get; } = arrived;

    /// <summary>The return path for the acknowledgement or reply. Null for a best-effort message, which is not answered.</summary>
    public AnswerPath? Answers { get; } = answers;

    /// <summary>Fires when a request is cancelled or times out, or when the node stops. Null unless this is a request.</summary>
    public CancellationTokenSource? Cancellation { get; } = cancellation;

    /// <summary>The ordering key. A handler gets messages with equal keys one after the other. Null for unordered messages.</summary>
    public object? Key { get; } = handler.HasGates ? handler.KeyOf(context, boxedSender) : null;

    public bool NeedsAnswer => Answers is not null;
}
