namespace Gossip.Coordination;

/// <summary>Keeps the cache from filling a store that older nodes keep small. Only a large store evicts by itself. Thread-safe.</summary>
internal sealed class SmallStoreEviction(CoordinationSource source)
{
    /// <summary>The bytes that this node writes to the cache between two checks. A check lists the whole store.</summary>
    private const int CheckBytes = 64 * 1024;

    /// <summary>The size to which the store is reduced: 70 % of its limit, to stay below the warning at 80 %.</summary>
    private const int TargetBytes = CoordinationLimits.SmallStoreBytes / 10 * 7;

    private long _written = CheckBytes;

    /// <summary>Call this before each write to the cache. Returns the number of evicted entries.</summary>
    public async ValueTask<int> MakeRoomAsync(int bytes, CancellationToken cancellationToken)
    {
        if (bytes > CoordinationLimits.SmallValueBytes + CoordinationLimits.MaxNameBytes + CoordinationLimits.Overhead)
        {
            return 0; // a small store refuses the value, whatever is evicted
        }

        if (!TryClaimCheck(bytes) || await source(cancellationToken).ConfigureAwait(false) is not { IsHeldSmall: true } coordination)
        {
            return 0;
        }

        List<StoredEntry> cached = [];
        var others = 0;
        await foreach (var page in coordination.ListAsync("", cancellationToken).ConfigureAwait(false))
        {
            cached.AddRange(page.Entries.Where(static entry => ShareKinds.Of(entry) == ShareKind.Cache));
            others += page.Entries.Where(static entry => ShareKinds.Of(entry) != ShareKind.Cache).Sum(StoreEntries.SizeOf);
        }

        // However full the store is, the cache keeps half of what the other entries leave.
        var capacity = Math.Max(TargetBytes - others, (CoordinationLimits.SmallStoreBytes - others) / 2) - bytes;
        var evicted = FindOldestBeyond(capacity, cached);
        foreach (var entries in evicted.Chunk(CoordinationLimits.MaxEdits))
        {
            await coordination.WriteAsync(new WriteStore([], [.. entries.Select(static entry => new DeleteEntry(entry.Key))]), cancellationToken)
                .ConfigureAwait(false);
        }

        return evicted.Count;
    }

    private static List<StoredEntry> FindOldestBeyond(int capacity, List<StoredEntry> cached)
    {
        List<StoredEntry> oldest = [];
        var size = 0;
        foreach (var entry in cached.OrderByDescending(static entry => entry.Version))
        {
            size += StoreEntries.SizeOf(entry);
            if (size > capacity)
            {
                oldest.Add(entry);
            }
        }

        return oldest;
    }

    /// <summary>Counts a write. When a check is due, returns true for only one of the concurrent writers.</summary>
    private bool TryClaimCheck(int bytes)
    {
        if (Interlocked.Add(ref _written, bytes) < CheckBytes)
        {
            return false;
        }

        return Interlocked.Exchange(ref _written, 0) >= CheckBytes;
    }
}
