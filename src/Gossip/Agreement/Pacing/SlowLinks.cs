namespace Gossip.Agreement;

/// <summary>The limits by which the agreement allows for slow links. They affect only speed, not correctness.</summary>
internal static class SlowLinks
{
    /// <summary>The size up to which a message takes only a few packets, so that a second copy does no harm.</summary>
    public const int SmallBytes = 4 * 1024;

    /// <summary>The rate of the slowest transfer that is worth waiting for: that of one of four copies on a link of 4 Mbit/s.</summary>
    private const int SlowestBytesPerSecond = 128 * 1024;

    /// <summary>A lease of the default length must outlast this time, and a takeover after it.</summary>
    private static readonly TimeSpan LongestTransfer = TimeSpan.FromSeconds(3);

    /// <summary>Gets the ticks for which a transfer may hold up an answer, provided that its receiver answers heartbeats.</summary>
    public static long GetAllowance(long bytes) => Math.Min(bytes * TimeSpan.TicksPerSecond / SlowestBytesPerSecond, LongestTransfer.Ticks);
}
