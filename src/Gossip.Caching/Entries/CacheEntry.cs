namespace Gossip.Caching;

/// <summary>An item in the memory of this node. One without a value is a tombstone. Guarded by the lock of <see cref="EntryTable"/>.</summary>
internal sealed class CacheEntry
{
    /// <summary>This object, its node in the list, its place in the dictionary, and the headers of its key and its value. A test measures it.</summary>
    private const int Overhead = 320;

    /// <summary>The header of a tag's text, and the entry's place in the tag's set, which may be the tag's alone.</summary>
    private const int TagOverhead = 320;

    /// <summary>How often per sliding expiration, at most, reads are passed on to the other owners.</summary>
    private const int TouchesPerWindow = 10;

    private readonly CacheItem _item;
    private readonly TimeSpan _created;
    private TimeSpan _used;
    private TimeSpan _touchSentAt;

    public CacheEntry(in CacheItem item, TimeSpan now)
    {
        _item = item;
        _created = now;
        _used = now - item.Idle;
        _touchSentAt = _used;
        Node = new(this);
    }

    public string Key => _item.Key;

    public string[] Tags => _item.Tags;

    public long Stamp => _item.Stamp;

    public bool HasValue => _item.Value is not null;

    /// <summary>The <see cref="EntryTable.Position"/> of the last write of this key on this node, or 0.</summary>
    public long Position { get; set; }

    /// <summary>Orders the entries by their arrival, so that a copy can go on where it stopped.</summary>
    public long Serial { get; set; }

    /// <summary>When its write reached an owner. A call that began earlier is concurrent with that write. Null for a computed value.</summary>
    public TimeSpan? WrittenAt { get; set; }

    /// <summary>When the call that wrote it here began, at the latest.</summary>
    public TimeSpan CalledAt => _created - _item.Age;

    public TimeSpan Used => _used;

    public LinkedListNode<CacheEntry> Node { get; }

    public long Size => Overhead + _item.MaxEncodedBytes + ((long)TagOverhead * Tags.Length);

    public bool IsExpired(TimeSpan now) => now - _created >= _item.Lifetime || now - _used >= _item.Sliding;

    /// <summary>Renews the sliding expiration. Returns whether the other owners should now do the same.</summary>
    public bool Use(TimeSpan now)
    {
        _used = now;
        var isDue = (now - _touchSentAt).Ticks >= _item.Sliding.Ticks / TouchesPerWindow;
        if (isDue)
        {
            _touchSentAt = now;
        }

        return isDue;
    }

    public CacheItem ToItem(TimeSpan now) => _item with { Lifetime = _item.Lifetime - (now - _created), Idle = now - _used };
}
