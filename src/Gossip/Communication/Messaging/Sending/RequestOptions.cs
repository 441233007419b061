namespace Gossip;

/// <summary>The options of a request.</summary>
public sealed record RequestOptions
{
    internal static RequestOptions Default { get; } = new();

    /// <summary>Headers for the handler. At most 32, with a total of at most 4096 bytes of UTF-8. Default: null.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>
    /// The longest time to wait for the reply. When it expires, the remote handler's token is cancelled, too. Greater than zero, and at most one hour.
    /// Default: 5 s.
    /// </summary>
    /// <remarks>On a silo or an Orleans client, a timeout that you do not set ends a little before Orleans' <c>ResponseTimeout</c>.</remarks>
    public TimeSpan Timeout { get => ChosenTimeout ?? Messaging.MessageLimits.DefaultTimeout; init => ChosenTimeout = value; }

    /// <summary>
    /// Whether the request may be compressed (see <see cref="MessagingOptions.Compressors"/>). Set it to false for content that is already compressed, or if
    /// the compressed size must not reveal anything about the content. Default: true.
    /// </summary>
    public bool MayCompress { get; init; } = true;

    /// <summary>
    /// Whether the handler may run more than once for this request. If true, the request is retried until <see cref="Timeout"/> when it is refused, or when
    /// the member is unreachable, leaves, dies or restarts. The exception is a refusal for an unknown codec or compressor, which is final. A request whose
    /// handler throws is not retried either. Default: false.
    /// </summary>
    public bool IsIdempotent { get; init; }

    /// <summary>
    /// Whether to wait for an Orleans silo that gossip calls dead, until it responds, Orleans declares it dead, or the timeout expires. Default: true.
    /// </summary>
    /// <remarks>
    /// If false, the wait for such a silo ends at once. The error is a <see cref="MemberUnreachableException"/> if nothing was sent, and
    /// otherwise a <see cref="RequestTimeoutException"/>. A request to any one silo then moves to another, if it <see cref="IsIdempotent"/>.
    /// </remarks>
    public bool WaitsForSilentSilos { get; init; } = true;

    /// <inheritdoc cref="Messaging.PendingCall.FailsFast"/>
    internal bool FailsFast { get; init; }

    /// <inheritdoc cref="SendOptions.MovesOn"/>
    internal bool MovesOn { get; init; }

    /// <inheritdoc cref="SendOptions.Election"/>
    internal string? Election { get; init; }

    /// <inheritdoc cref="SendOptions.Topic"/>
    internal string? Topic { get; init; }

    internal TimeSpan? ChosenTimeout { get; private init; }
}
