namespace Gossip.Swim;

/// <summary>
/// The limits of broadcast repair, in which each member keeps recent broadcasts in a window, and others request the ones that they missed. The limits apply
/// regardless of what other members send.
/// </summary>
internal static class BroadcastLimits
{
    /// <summary>The default time for which members keep broadcasts for others that missed them.</summary>
    public static readonly TimeSpan DefaultWindow = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The maximum number of broadcasts kept per origin (sending node). The messaging layer detects duplicates by remembering each sender's last 1024 message
    /// numbers (<c>DuplicateDetector</c>), and this limit is half of that.
    /// </summary>
    /// <remarks>
    /// The other half allows for message numbers that were used up by abandoned sends. A receiver can therefore always tell whether it has already handled
    /// a repaired broadcast.
    /// </remarks>
    public const int PerOrigin = 512;

    /// <summary>The count of sequence numbers that are remembered per origin, so that no broadcast is delivered twice.</summary>
    public const int SeenPerOrigin = 4096;

    /// <summary>
    /// The maximum number of broadcasts kept in total. The bookkeeping for a small broadcast takes more memory than its content, so a limit in bytes is not
    /// enough.
    /// </summary>
    public const int MaxKept = 8192;

    /// <summary>
    /// The maximum number of origins whose sequence numbers are remembered. It exceeds <c>MaxKept</c>, so when this limit is reached, at least one origin has
    /// no kept broadcasts and can be forgotten.
    /// </summary>
    public const int MaxOrigins = 2 * MaxKept;

    /// <summary>The maximum size of a frame, in bytes.</summary>
    public const int MaxFrame = 4 * 1024 * 1024;

    /// <summary>The maximum size of an encoded broadcast, in bytes: a frame minus its headers, field keys and encryption overhead.</summary>
    public const int MaxBody = MaxFrame - 1024;

    /// <summary>
    /// The minimum capacity of the window, in bytes. It holds two broadcasts of the maximum size, so a single broadcast never evicts all others.
    /// </summary>
    public const int MinBytes = 8 * 1024 * 1024;

    /// <summary>The maximum capacity of the window, in bytes.</summary>
    public const int MaxBytes = 1024 * 1024 * 1024;

    public const int DefaultBytes = 16 * 1024 * 1024;

    /// <summary>
    /// A node's own broadcasts that are still spreading may fill at most 1 / <c>OwnShareDivisor</c> of the window. Otherwise they could evict each other
    /// before all members have received them.
    /// </summary>
    public const int OwnShareDivisor = 2;

    /// <summary>The maximum number of missing broadcasts that a node tracks. Further ones are ignored until a member announces them again.</summary>
    public const int MaxWanted = 4096;

    /// <summary>The maximum number of small broadcasts with an outstanding request. About this many fit in a node's handler queue.</summary>
    public const int MaxSmallInFlight = 512;

    /// <summary>The maximum number of large broadcasts with an outstanding request. A large broadcast needs a frame, and can be up to 4 MiB.</summary>
    public const int MaxLargeInFlight = 4;

    /// <summary>
    /// The maximum number of broadcasts that one datagram requests. Larger requests use a connection, which is better suited to many answers.
    /// </summary>
    public const int MaxRequestedPerDatagram = 16;

    /// <summary>The maximum number of datagrams sent in answer to one request.</summary>
    public const int MaxAnswerDatagrams = 16;

    /// <summary>
    /// The maximum number of bytes sent in answer to one request. As an exception, the first broadcast of an answer is sent even if it is larger.
    /// </summary>
    public const int MaxAnswerBytes = 1024 * 1024;

    /// <summary>
    /// The number of unanswered requests after which a node stops asking for a broadcast. It starts again if a member announces the broadcast later.
    /// </summary>
    public const int MaxAttempts = 6;

    /// <summary>The maximum rate at which a node sends answers, in bytes per second (about 0.5 Gbit/s), no matter how many requests arrive.</summary>
    public const int AnswerBytesPerSecond = 64 * 1024 * 1024;

    /// <summary>The maximum number of bytes that a node sends in one burst of answers. It equals the default capacity of the window.</summary>
    public const int AnswerBurst = DefaultBytes;
}
