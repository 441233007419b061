using System.Collections.Immutable;

namespace Gossip;

/// <summary>How full the locks and the key-value store are; see <see cref="TableStatus.StoreUsage"/>.</summary>
/// <remarks>A node that does not vote learns the sizes by gossip. They are then a few seconds old, and rounded up to multiples of 16 KiB.</remarks>
public sealed record StoreUsage
{
    /// <summary>
    /// The shares: <c>application</c>, <c>reminders</c>, <c>leases</c>, <c>grain-state</c>, <c>cache</c> and <c>locks</c>. Once a stream has
    /// been published to, <c>events</c> is the backlog of all streams.
    /// </summary>
    public ImmutableArray<StoreShare> Shares { get; init; } = [];

    /// <summary>Whether the store has outgrown its first format, which holds a few MiB in one file.</summary>
    public bool IsLarge { get; init; }

    /// <summary>A description of the shares that are nearly full, and of the nodes that a large store excludes. Empty when there are none.</summary>
    public string Warning { get; init; } = "";
}

/// <summary>A part of the locks and the key-value store that has a limit of its own.</summary>
/// <param name="Name">The name, such as <c>reminders</c>.</param>
/// <param name="Size">The present size in bytes.</param>
/// <param name="Limit">The size in bytes that the share can reach while the other shares keep theirs.</param>
public sealed record StoreShare(string Name, long Size, long Limit)
{
    private const int NearlyFullPercent = 80;

    /// <summary>For <c>events</c>: when the oldest undelivered event was published. Null if there is none, and for other shares.</summary>
    public DateTimeOffset? Oldest { get; init; }

    /// <summary>The size as a percentage of the limit, rounded down.</summary>
    public int Percent => (int)(100 * Size / Math.Max(Limit, 1));

    /// <summary>Whether the share has reached 80 % of its limit. The health check is then degraded.</summary>
    public bool IsNearlyFull => Percent >= NearlyFullPercent;
}
