namespace Gossip.Caching;

/// <summary>The cache's times. A node judges others by counting its own beats, so it does not take its own pause for their silence.</summary>
internal static class CacheTiming
{
    /// <summary>The beats without a status after which a node counts as silent: 2 s.</summary>
    public const int SilentBeats = 10;

    /// <summary>The beats after which a silent node is given up even if that costs entries, or may split the cache: 5 s.</summary>
    public const int LostBeats = 25;

    /// <summary>The beats after which a node without a majority begins an empty cache: one minute.</summary>
    public const int HopelessBeats = 300;

    /// <summary>The beats for which a node waits for news that is under way.</summary>
    public const int ShortBeats = 3;

    public static TimeSpan Beat { get; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a node may serve after it sent a status that a majority has confirmed.</summary>
    public static TimeSpan Lease { get; } = TimeSpan.FromMilliseconds(1800);

    /// <summary>How long the others wait for a lease to end. It allows for clocks whose speeds differ by 5 %.</summary>
    public static TimeSpan LeaseWait { get; } = TimeSpan.FromMilliseconds(1900);

    public static TimeSpan Lost { get; } = Beat * LostBeats;
}
