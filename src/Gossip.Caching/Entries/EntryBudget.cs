namespace Gossip.Caching;

/// <summary>Counts the memory of the entries, and chooses those to evict. Guarded by the lock of <see cref="EntryTable"/>.</summary>
internal sealed class EntryBudget(long maxBytes, long maxPageBytes)
{
    private readonly LinkedList<CacheEntry> _pages = new(), _computed = new(), _sessions = new();
    private long _bytes, _pageBytes, _reserved;

    public long Bytes => _bytes + Volatile.Read(ref _reserved);

    public int Count => _pages.Count + _computed.Count + _sessions.Count;

    /// <summary>The entry to evict, or null if all fit. It is the one used longest ago, but none of <c>IDistributedCache</c> while a page is left.</summary>
    public CacheEntry? Victim => _pageBytes > maxPageBytes ? _pages.Last!.Value
        : Bytes <= maxBytes ? null
        : (_pages.Last ?? _sessions.Last)?.Value is { } other && !(_computed.Last?.Value.Used < other.Used) ? other
        : _computed.Last?.Value;

    /// <summary>Counts memory outside the entries. It needs no lock.</summary>
    public void Reserve(long bytes) => Interlocked.Add(ref _reserved, bytes);

    /// <summary>A copied entry only displaces those that were used longer ago.</summary>
    public void Add(CacheEntry entry)
    {
        var list = entry.Key[0] switch { KeySpace.Output or KeySpace.OutputTag => _pages, KeySpace.Distributed => _sessions, _ => _computed };
        if (entry.Used < list.Last?.Value.Used)
        {
            list.AddLast(entry.Node);
        }
        else
        {
            list.AddFirst(entry.Node);
        }

        Charge(list, entry.Size);
    }

    public void Remove(CacheEntry entry)
    {
        var list = entry.Node.List!;
        list.Remove(entry.Node);
        Charge(list, -entry.Size);
    }

    public static void Use(CacheEntry entry)
    {
        var list = entry.Node.List!;
        list.Remove(entry.Node);
        list.AddFirst(entry.Node);
    }

    private void Charge(LinkedList<CacheEntry> list, long bytes) => (_bytes, _pageBytes) = (_bytes + bytes, _pageBytes + (list == _pages ? bytes : 0));
}
