namespace Gossip.Engine;

/// <summary>
/// Counters for broadcast repair, which delivers the broadcasts that a member missed. They cover all generations of a node. The engine writes the counters,
/// and any thread may read them.
/// </summary>
internal sealed class BroadcastCounters
{
    private long _kept;
    private long _keptBytes;
    private long _dropped;
    private long _repaired;
    private long _fetched;
    private long _served;

    /// <summary>The number of broadcasts that this node keeps for members that missed them.</summary>
    public long Kept => Volatile.Read(ref _kept);

    /// <summary>The total size of the kept broadcasts, in bytes.</summary>
    public long KeptBytes => Volatile.Read(ref _keptBytes);

    /// <summary>The number of kept broadcasts that were evicted early to make room.</summary>
    public long Dropped => Volatile.Read(ref _dropped);

    /// <summary>The number of broadcasts that this node missed, and then fetched because another member's digest listed them.</summary>
    public long Repaired => Volatile.Read(ref _repaired);

    /// <summary>The number of large broadcasts that this node fetched after a rumour offered them.</summary>
    public long Fetched => Volatile.Read(ref _fetched);

    /// <summary>The number of broadcasts that this node sent to other members on request.</summary>
    public long Served => Volatile.Read(ref _served);

    public void SetKept(int count, long bytes)
    {
        Volatile.Write(ref _kept, count);
        Volatile.Write(ref _keptBytes, bytes);
    }

    public void CountDropped() => Interlocked.Increment(ref _dropped);

    public void CountRepaired() => Interlocked.Increment(ref _repaired);

    public void CountFetched() => Interlocked.Increment(ref _fetched);

    public void CountServed() => Interlocked.Increment(ref _served);
}
