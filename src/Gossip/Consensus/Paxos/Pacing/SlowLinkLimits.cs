namespace Gossip.Paxos;

/// <summary>The limits by which Paxos allows for slow links. They affect only speed, not correctness.</summary>
internal static class SlowLinkLimits
{
    /// <summary>The size up to which a message takes only a few packets, so that a second copy does no harm.</summary>
    public const int SmallBytes = 4 * 1024;

    /// <summary>The size up to which a change may take the bypass: a value of <see cref="SmallBytes"/>, with its key and its conditions.</summary>
    public const int SmallChangeBytes = SmallBytes + 512;

    /// <summary>The size of a proposal with such a change, whose other fields have less than 200 bytes.</summary>
    public const int SmallProposalBytes = SmallChangeBytes + 256;

    /// <summary>
    /// The total size of a node's changes that may be on the bypass. Each travels twice, so at 1 Mbit/s more would make answers late by themselves, and would
    /// delay the node's renewals.
    /// </summary>
    public const int MaxBypassedBytes = 3 * SmallChangeBytes;

    /// <summary>The same for a short lease, which cannot spare the 0.4 s of a full bypass beside an upload. A single change may be larger.</summary>
    public const int MaxBypassedBytesForShortLease = SmallBytes / 2;

    /// <summary>The rate of the slowest transfer that is worth waiting for: that of one of four copies on a link of 4 Mbit/s.</summary>
    private const int SlowestBytesPerSecond = 128 * 1024;

    /// <summary>A lease of the default length must outlast this time, and a takeover after it.</summary>
    private static readonly TimeSpan LongestTransfer = TimeSpan.FromSeconds(3);

    /// <summary>Gets the time for which a transfer may hold up an answer, provided that its receiver answers heartbeats.</summary>
    public static TimeSpan GetAllowance(long bytes) =>
        TimeSpan.FromTicks(Math.Min(bytes * TimeSpan.TicksPerSecond / SlowestBytesPerSecond, LongestTransfer.Ticks));
}
