using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// Counters for broadcast repair, which delivers the broadcasts that a member missed. They cover all generations of a node. The engine writes the counters,
/// and any thread may read them.
/// </summary>
internal sealed class BroadcastCounters
{
    private long _kept;
    private long _keptBytes;

    /// <summary>The number of broadcasts that this node keeps for members that missed them.</summary>
    public long Kept => Volatile.Read(ref _kept);

    /// <summary>The total size of the kept broadcasts, in bytes.</summary>
    public long KeptBytes => Volatile.Read(ref _keptBytes);

    /// <summary>The number of kept broadcasts that were evicted early to make room.</summary>
    public Counter Dropped;

    /// <summary>The number of broadcasts that this node missed, and then fetched because another member's digest listed them.</summary>
    public Counter Repaired;

    /// <summary>The number of large broadcasts that this node fetched after a rumour offered them.</summary>
    public Counter Fetched;

    /// <summary>The number of broadcasts that this node sent to other members on request.</summary>
    public Counter Served;

    public void SetKept(int count, long bytes)
    {
        Volatile.Write(ref _kept, count);
        Volatile.Write(ref _keptBytes, bytes);
    }
}
