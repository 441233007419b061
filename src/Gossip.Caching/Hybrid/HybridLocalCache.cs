using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Gossip.Caching;

/// <summary>Keeps the values of all hybrid caches of this node until they are invalidated, expire or need to make room. A hit takes no lock.</summary>
/// <remarks>
/// A writer tells all members before its call returns. A node without a lease may miss that, so a copy is valid only in the <see cref="ClusterCache.Term"/>
/// in which it was made. A <see cref="KeyInvalidationTracker"/> catches the invalidations of a value that is being loaded.
/// </remarks>
internal sealed class HybridLocalCache : IDisposable
{
    /// <summary>The tag that every entry has.</summary>
    public static readonly string Wildcard = CacheKeyPrefixes.Key(CacheKeyPrefixes.HybridTag, "*");

    private const int BytesPerCopy = 384;
    private const int BytesPerTag = 128;
    private const long MinBytes = GossipCacheOptions.MaxValueBytes + (64 << 10);

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, LinkedListNode<Copy>> _copies = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<string>> _keysByTag = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<KeyInvalidationTracker>> _watches = new(StringComparer.Ordinal);
    private readonly ClusterCache _cache;
    private readonly TimeProvider _time;
    private readonly long _maxBytes;
    private readonly long _maxSize;
    private readonly bool _allowsStaleValues;
    private LinkedList<Copy> _evictionOrder = new();
    private DateTimeOffset _swept;
    private long _bytes;
    private long _size;
    private long _unreported;

    /// <param name="cache">The source of terms and invalidations.</param>
    /// <param name="time">The application's clock.</param>
    /// <param name="options">The options of the whole cache on this node.</param>
    /// <param name="sizeLimit">The limit for the serialized sizes alone.</param>
    public HybridLocalCache(ClusterCache cache, TimeProvider time, GossipCacheOptions options, long? sizeLimit)
    {
        _cache = cache;
        _time = time;
        _maxBytes = Math.Max(options.MaxBytes / 4, MinBytes);
        _allowsStaleValues = options.AllowStaleValues;
        _maxSize = sizeLimit ?? long.MaxValue;
        cache.Invalidated += Invalidate;
    }

    private bool IsOverLimit => _bytes > _maxBytes || _size > _maxSize;

    public HybridValue<T>? Find<T>(string key)
    {
        if (!_copies.TryGetValue(key, out var node) || node.Value.Value is not HybridValue<T> value || !node.Value.IsCurrent(_cache.Term, _time.GetUtcNow()))
        {
            return null;
        }

        node.Value.IsUsed = true;
        _cache.CountLocalRead();
        return value;
    }

    public void Watch(KeyInvalidationTracker watch)
    {
        lock (_lock)
        {
            Link(_watches, watch.Key, watch);
        }

        watch.Floor = _cache.FloorOf(watch.Key); // afterwards, so that the watch misses no removal
    }

    public void Unwatch(KeyInvalidationTracker watch)
    {
        lock (_lock)
        {
            Unlink(_watches, watch.Key, watch);
        }
    }

    /// <summary>Keeps a value, unless an invalidation has arrived or may have been missed since the watch began.</summary>
    /// <param name="watch">The watch, which began before the value was read or computed.</param>
    /// <param name="value">The value.</param>
    /// <param name="lifetime">How long the copy may be served.</param>
    /// <param name="ownWrites">The number of invalidations that storing this value has caused.</param>
    /// <param name="isLocalOnly">Whether the value is stored at no owner.</param>
    public void Keep(KeyInvalidationTracker watch, HybridValue value, TimeSpan lifetime, int ownWrites = 0, bool isLocalOnly = false)
    {
        var copy = new Copy(watch.Key, value, _cache.Term, _time.GetUtcNow(), lifetime);
        lock (_lock)
        {
            if (MayKeep(copy, isLocalOnly) && watch.IsUnchanged(copy.Term, value.Tags, ownWrites))
            {
                Add(copy);
            }
        }

        Report();
    }

    /// <summary>Writes a key on this node only.</summary>
    public void Set(string key, HybridValue value, TimeSpan lifetime)
    {
        var copy = new Copy(key, value, _cache.Term, _time.GetUtcNow(), lifetime);
        lock (_lock)
        {
            InvalidateKey(key);
            if (MayKeep(copy, isLocalOnly: true))
            {
                Add(copy);
            }
        }

        Report();
    }

    public void Dispose()
    {
        _cache.Invalidated -= Invalidate;
        Invalidate(Wildcard);
    }

    private static void Link<T>(Dictionary<string, HashSet<T>> index, string name, T item)
    {
        ref var items = ref CollectionsMarshal.GetValueRefOrAddDefault(index, name, out _);
        items ??= [];
        items.Add(item);
    }

    private static void Unlink<T>(Dictionary<string, HashSet<T>> index, string name, T item)
    {
        if (index.TryGetValue(name, out var items) && items.Remove(item) && items.Count == 0)
        {
            index.Remove(name);
        }
    }

    /// <summary>A node without a lease misses the removals of other nodes.</summary>
    private bool MayKeep(Copy copy, bool isLocalOnly) => copy.Term != 0 || (isLocalOnly && _allowsStaleValues);

    private void Invalidate(string name)
    {
        lock (_lock)
        {
            if (name is [CacheKeyPrefixes.Hybrid, ..])
            {
                InvalidateKey(name[1..]);
            }
            else if (name is [CacheKeyPrefixes.HybridTag, ..])
            {
                InvalidateTag(name);
            }
        }

        Report();
    }

    private void InvalidateKey(string key)
    {
        Remove(key);
        foreach (var watch in _watches.GetValueOrDefault(key) ?? Enumerable.Empty<KeyInvalidationTracker>())
        {
            watch.RecordWrite();
        }
    }

    private void InvalidateTag(string tag)
    {
        foreach (var watch in _watches.Values.SelectMany(static watches => watches))
        {
            watch.RecordRemoval(tag);
        }

        if (tag == Wildcard)
        {
            // The network's thread must not walk through all copies.
            _copies.Clear();
            _keysByTag.Clear();
            _evictionOrder = new();
            Count(-_bytes, -_size);
        }
        else if (_keysByTag.Remove(tag, out var keys))
        {
            foreach (var key in keys)
            {
                Remove(key);
            }
        }
    }

    private void Add(Copy copy)
    {
        if (copy.Lifetime <= TimeSpan.Zero)
        {
            return;
        }

        Remove(copy.Key);
        if (copy.Bytes > _maxBytes || copy.Value.Size > _maxSize)
        {
            return;
        }

        Count(copy.Bytes, copy.Value.Size);
        Sweep(copy.Created);
        Evict();
        _copies[copy.Key] = _evictionOrder.AddLast(copy);
        foreach (var tag in copy.Value.Tags)
        {
            Link(_keysByTag, tag, copy.Key);
        }
    }

    private void Sweep(DateTimeOffset now)
    {
        if ((now - _swept).Duration() >= SweepInterval)
        {
            _swept = now;
            _evictionOrder.Where(copy => !copy.IsCurrent(copy.Term, now)).Select(static copy => copy.Key).ToList().ForEach(Remove);
        }
    }

    /// <summary>The second-chance algorithm, with which a hit only sets a flag.</summary>
    private void Evict()
    {
        for (var chances = _evictionOrder.Count; IsOverLimit && _evictionOrder.First is { } oldest; chances--)
        {
            if (oldest.Value.IsUsed && chances > 0)
            {
                oldest.Value.IsUsed = false;
                _evictionOrder.Remove(oldest);
                _evictionOrder.AddLast(oldest);
            }
            else
            {
                Remove(oldest.Value.Key);
            }
        }
    }

    private void Remove(string key)
    {
        if (_copies.TryRemove(key, out var node))
        {
            _evictionOrder.Remove(node);
            Count(-node.Value.Bytes, -node.Value.Value.Size);
            foreach (var tag in node.Value.Value.Tags)
            {
                Unlink(_keysByTag, tag, key);
            }
        }
    }

    private void Count(long bytes, long size)
    {
        _bytes += bytes;
        _size += size;
        Interlocked.Add(ref _unreported, bytes);
    }

    /// <summary>Runs outside the lock, because the cache has locks of its own.</summary>
    private void Report()
    {
        var bytes = Interlocked.Exchange(ref _unreported, 0);
        if (bytes != 0)
        {
            _cache.Reserve(bytes);
        }
    }

    private sealed record Copy(string Key, HybridValue Value, long Term, DateTimeOffset Created, TimeSpan Lifetime)
    {
        public long Bytes { get; } = BytesPerCopy + (2L * Key.Length) + Value.Size + Value.Tags.Sum(static tag => BytesPerTag + (2L * tag.Length));

        public bool IsUsed { get; set; }

        public bool IsCurrent(long term, DateTimeOffset now) => term == Term && now - Created < Lifetime;
    }
}
