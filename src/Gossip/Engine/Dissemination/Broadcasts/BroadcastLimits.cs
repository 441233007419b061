namespace Gossip.Engine;

/// <summary>The limits of broadcast repair. They apply regardless of what other members send.</summary>
internal static class BroadcastLimits
{
    /// <summary>The default time for which members keep broadcasts for others that missed them.</summary>
    public static readonly TimeSpan DefaultWindow = TimeSpan.FromSeconds(30);

    /// <summary>The most broadcasts kept per origin (sending node): half of the 1024 message numbers that a receiver remembers to detect duplicates.</summary>
    /// <remarks>
    /// The other half allows for numbers that abandoned sends used up. So a receiver can always tell whether it has handled a repaired broadcast.
    /// </remarks>
    public const int PerOrigin = 512;

    /// <summary>The most broadcasts kept altogether. With more, the bookkeeping for small broadcasts would take more memory than their content.</summary>
    public const int MaxKept = 8192;

    /// <summary>
    /// The most origins whose numbers are remembered. It exceeds <c>MaxKept</c>, so at the limit there is always an origin without kept broadcasts that
    /// can be forgotten.
    /// </summary>
    public const int MaxOrigins = 2 * MaxKept;

    /// <summary>The largest frame in bytes.</summary>
    public const int MaxFrame = 4 * 1024 * 1024;

    /// <summary>The largest encoded broadcast in bytes: a frame without its headers, keys and seal.</summary>
    public const int MaxBody = MaxFrame - 1024;

    /// <summary>The smallest size of the window in bytes: the largest broadcast and another one, so that a single broadcast never empties it.</summary>
    public const int MinBytes = 8 * 1024 * 1024;

    /// <summary>The largest size of the window in bytes.</summary>
    public const int MaxBytes = 1024 * 1024 * 1024;

    public const int DefaultBytes = 16 * 1024 * 1024;

    /// <summary>
    /// A node's own broadcasts that are still spreading may fill at most 1 / <c>OwnShare</c> of the window. With more, they would push each other out
    /// before other members have them.
    /// </summary>
    public const int OwnShare = 2;

    /// <summary>The most missing broadcasts that are remembered. Others are noted when they are announced again.</summary>
    public const int MaxWanted = 4096;

    /// <summary>The most small broadcasts that are requested at the same time: about as many as fit the queue of a node's handlers.</summary>
    public const int MaxSmallAsked = 512;

    /// <summary>The most large broadcasts that are requested at the same time. Each has up to 4 MiB.</summary>
    public const int MaxLargeAsked = 4;

    /// <summary>The most broadcasts requested by one datagram. For more, a stream is used, which carries that many answers better.</summary>
    public const int MaxAskedByDatagram = 16;

    /// <summary>The most datagrams that answer one datagram.</summary>
    public const int MaxAnswerDatagrams = 16;

    /// <summary>The most bytes that answer one frame. A single larger broadcast is still sent.</summary>
    public const int MaxAnswerBytes = 1024 * 1024;

    /// <summary>The number of unanswered requests after which a broadcast is given up. If it is announced again, the count restarts.</summary>
    public const int MaxAsks = 6;

    /// <summary>The most bytes per second that a node sends in answers, half of a Gbit/s, however often it is asked.</summary>
    public const int AnswerBytesPerSecond = 64 * 1024 * 1024;

    /// <summary>The most bytes of answers that a node sends in one burst: the whole window by default.</summary>
    public const int AnswerBurst = DefaultBytes;
}
