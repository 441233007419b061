namespace Gossip.Caching;

/// <summary>Counts the memory of the entries, and chooses those to evict. Guarded by the lock of <see cref="EntryTable"/>.</summary>
internal sealed class EntryBudget(long maxBytes, long maxPageBytes)
{
    // An LRU list each for output caching, HybridCache and IDistributedCache. The last entry is the least recently used.
    private readonly LinkedList<CacheEntry> _pages = new();
    private readonly LinkedList<CacheEntry> _computed = new();
    private readonly LinkedList<CacheEntry> _sessions = new();
    private long _bytes;
    private long _pageBytes;
    private long _reserved;

    public long Bytes => _bytes + Volatile.Read(ref _reserved);

    public int Count => _pages.Count + _computed.Count + _sessions.Count;

    /// <summary>Finds the entry to evict, or null if all fit. It is the least recently used, but no session while a page is left.</summary>
    public CacheEntry? FindVictim()
    {
        if (_pageBytes > maxPageBytes)
        {
            return _pages.Last!.Value;
        }

        if (Bytes <= maxBytes)
        {
            return null;
        }

        var pageOrSession = (_pages.Last ?? _sessions.Last)?.Value;
        var computed = _computed.Last?.Value;
        return pageOrSession is null || computed?.Used < pageOrSession.Used ? computed : pageOrSession;
    }

    /// <summary>Counts memory outside the entries. It needs no lock.</summary>
    public void Reserve(long bytes) => Interlocked.Add(ref _reserved, bytes);

    /// <summary>Adds an entry as the most recently used. But a copied entry that has been idle longer than all in its list is evicted first.</summary>
    public void Add(CacheEntry entry)
    {
        var list = entry.Key[0] switch
        {
            CacheKeyPrefixes.Output or CacheKeyPrefixes.OutputTag => _pages,
            CacheKeyPrefixes.Distributed => _sessions,
            _ => _computed,
        };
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

    private void Charge(LinkedList<CacheEntry> list, long bytes)
    {
        _bytes += bytes;
        if (list == _pages)
        {
            _pageBytes += bytes;
        }
    }
}
