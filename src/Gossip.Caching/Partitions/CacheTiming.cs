namespace Gossip.Caching;

/// <summary>The cache's times. A node judges others by counting its own heartbeats, so it does not take its own pause for their silence.</summary>
internal static class CacheTiming
{
    /// <summary>The heartbeats without a status after which a node counts as silent: 2 s.</summary>
    public const int SilentHeartbeats = 10;

    /// <summary>The heartbeats after which a silent node is given up even if that costs entries, or may split the cache: 5 s.</summary>
    public const int LostHeartbeats = 25;

    /// <summary>The heartbeats after which a node without a majority begins an empty cache, unless that could be a second one: one minute.</summary>
    public const int GiveUpHeartbeats = 300;

    /// <summary>The heartbeats for which a node waits for statuses and announcements that may be in flight.</summary>
    public const int GraceHeartbeats = 3;

    public static TimeSpan Heartbeat { get; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a node may serve after it sent a status that a majority has confirmed.</summary>
    public static TimeSpan Lease { get; } = TimeSpan.FromMilliseconds(1800);

    /// <summary>How long the others wait for a lease to end. It allows for clocks whose speeds differ by 5 %.</summary>
    public static TimeSpan LeaseWait { get; } = TimeSpan.FromMilliseconds(1900);

    public static TimeSpan Lost { get; } = Heartbeat * LostHeartbeats;
}
