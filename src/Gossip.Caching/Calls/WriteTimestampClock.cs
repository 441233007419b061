namespace Gossip.Caching;

/// <summary>A hybrid logical clock for the stamps of writes. It follows UTC, but stays above all stamps that this node has stored. Thread-safe.</summary>
internal sealed class WriteTimestampClock(MembershipManager manager, EntryTable entries, TimeProvider time)
{
    /// <summary>The low bits of a stamp tell the nodes apart. The others count units of 102.4 µs, or writes where these are more frequent.</summary>
    private const long Step = 1 << 10;

    private long _last;
    private long _nonMemberSuffix;

    /// <summary>A member's low bits are its slot. A non-member has none, so it hashes its generation into the numbers above the slots.</summary>
    public void SetGeneration(ulong generation) =>
        _nonMemberSuffix = PartitionTable.MaxMembers + (long)(CacheKeyPrefixes.Mix(generation) % (Step - PartitionTable.MaxMembers));

    public long Next(long after)
    {
        var suffix = manager.Link?.Own?.Slot ?? _nonMemberSuffix;
        while (true)
        {
            var last = Volatile.Read(ref _last);
            var highestSeen = Math.Max(Math.Max(last, after), entries.HighestStamp);
            var steps = Math.Max(highestSeen, time.GetUtcNow().UtcTicks) / Step;
            var next = ((steps + 1) * Step) + suffix;
            if (Interlocked.CompareExchange(ref _last, next, last) == last)
            {
                return next;
            }
        }
    }
}
