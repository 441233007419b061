namespace Gossip;

/// <summary>The options of a message.</summary>
public sealed record SendOptions
{
    internal static SendOptions Default { get; } = new();

    /// <summary>The delivery guarantee. Default: <see cref="Delivery.Reliable"/>.</summary>
    public Delivery Delivery { get; init; } = Delivery.Reliable;

    /// <summary>Headers for the handler. At most 32, with a total of at most 4096 bytes of UTF-8. Default: null.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>The longest time to wait for the outcome at each target. Greater than zero, and at most one hour. Default: 5 s.</summary>
    /// <remarks>On a silo or an Orleans client, a timeout that you do not set ends a little before Orleans' <c>ResponseTimeout</c>.</remarks>
    public TimeSpan Timeout { get => ChosenTimeout ?? Messaging.MessageLimits.DefaultTimeout; init => ChosenTimeout = value; }

    /// <summary>The behaviour when the queue for outgoing messages is full. Default: <see cref="QueueFullMode.Wait"/>.</summary>
    public QueueFullMode WhenFull { get; init; } = QueueFullMode.Wait;

    /// <summary>
    /// Whether the payload may be compressed (see <see cref="MessagingOptions.Compressors"/>). Set it to false for content that is already compressed, or if
    /// the compressed size must not reveal anything about the content. Default: true.
    /// </summary>
    public bool MayCompress { get; init; } = true;

    /// <summary>
    /// Whether to wait for an Orleans silo that gossip calls dead, until it responds, Orleans declares it dead, or the timeout expires. Default: true.
    /// </summary>
    /// <remarks>
    /// If false, the wait for such a silo ends at once. Its outcome is <see cref="SendOutcome.Unreachable"/> if nothing was sent, and otherwise
    /// <see cref="SendOutcome.TimedOut"/>. The silo may still serve, so <see cref="SendResult.EnsureHandled"/> throws.
    /// </remarks>
    public bool WaitsForSilentSilos { get; init; } = true;

    /// <summary>
    /// Whether a reliable message to an unreachable target fails after a few attempts, before its timeout. Set by senders that can try another target.
    /// </summary>
    internal bool FailsFast { get; init; }

    /// <summary>Whether the sender tries another target after a refusal.</summary>
    internal bool MovesOn { get; init; }

    /// <summary>Whether the message comes from TryPost. Its caller gets no outcome, and so would not see a refusal.</summary>
    internal bool IsPosted { get; init; }

    /// <inheritdoc cref="Messaging.Envelope.IsImpatient"/>
    internal bool IsImpatient => MovesOn || (WhenFull != QueueFullMode.Wait && !IsPosted);

    /// <summary>The <see cref="Messaging.Arrival.Hops"/> of a message that the calling code sends. No handler can wait for one without an outcome.</summary>
    internal int HopsOfSend() => IsPosted || Delivery == Delivery.BestEffort ? 0 : Messaging.HandlerCall.HopsOfSend;

    /// <summary>The election that the receiver must lead, or null.</summary>
    internal string? Election { get; init; }

    /// <summary>The topic of a call, for its <see cref="Messaging.CallKind"/>, or null.</summary>
    internal string? Topic { get; init; }

    /// <summary>The node whose message a member forwards to its clients. Otherwise null.</summary>
    internal Messaging.ForwardedOrigin? Origin { get; init; }

    internal TimeSpan? ChosenTimeout { get; private init; }
}
