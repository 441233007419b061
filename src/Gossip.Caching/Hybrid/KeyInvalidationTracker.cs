namespace Gossip.Caching;

/// <summary>Records the invalidations that arrive while the value of a key is read, computed or written. Thread-safe.</summary>
internal sealed class KeyInvalidationTracker(string key, long term)
{
    /// <summary>Whether the owners had an entry. If it has expired or cannot be read, the computed value replaces it.</summary>
    public bool HasFoundEntry { get; set; }

    /// <summary>The stamp of a removal that arrived shortly before the watch began, and that the owners may not have yet. Otherwise 0.</summary>
    public long Floor { get; set; }

    /// <summary>Bounds the memory of a factory that never ends. Beyond it, all tags count as removed.</summary>
    private const int MaxTags = 1024;

    private readonly HashSet<string> _removedTags = new(StringComparer.Ordinal);
    private int _writes;

    /// <summary>The application's key, without a letter of <see cref="CacheKeyPrefixes"/>.</summary>
    public string Key => key;

    /// <summary>The node's term when the watch began.</summary>
    public long Term => term;

    public int Writes => Volatile.Read(ref _writes);

    public void RecordWrite() => Interlocked.Increment(ref _writes);

    /// <summary>A value below the <see cref="Floor"/> counts as one whose removal arrived while it was loaded.</summary>
    public void RecordStamp(long stamp)
    {
        if (stamp < Floor)
        {
            RecordRemoval(HybridLocalCache.Wildcard);
        }
    }

    /// <summary>Any tag can matter, because the tags of a stored value are unknown until it arrives.</summary>
    public void RecordRemoval(string tag)
    {
        lock (_removedTags)
        {
            _removedTags.Add(_removedTags.Count < MaxTags ? tag : HybridLocalCache.Wildcard);
        }
    }

    /// <summary>Whether the term is the same, and no invalidation of the key or the tags has arrived besides those of the caller's own writes.</summary>
    public bool IsUnchanged(long currentTerm, string[] tags, int ownWrites = 0) => term == currentTerm && Writes == ownWrites && !IsAnyRemoved(tags);

    public bool IsAnyRemoved(string[] tags)
    {
        lock (_removedTags)
        {
            return _removedTags.Overlaps(tags);
        }
    }
}
