using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>The sizes of the shares, and the order of eviction. It is computed from the entries, so it is not stored.</summary>
/// <param name="Sizes">The sizes, without the locks.</param>
/// <param name="Cached">
/// The entries of the cache, by version. Reads renew a sliding entry by writing it, so the first is about the least recently used. Evicting by expiry time
/// would let long-lived entries fill the cache, while short-lived ones evict each other.
/// </param>
/// <param name="Own">The application's entries that a write without <see cref="WriteStore.SparesOwnEntries"/> evicts too, by version.</param>
/// <param name="OwnBytes">Their size.</param>
internal readonly record struct ShareIndex(ShareSizes Sizes, ImmutableSortedSet<EntryIndexKey> Cached, ImmutableSortedSet<EntryIndexKey> Own, int OwnBytes)
{
    public static ShareIndex Empty { get; } = new(default, [], [], 0);

    /// <summary>Gets the sizes to check a write against. Unless the write spares them, the <see cref="Own"/> entries count as cache entries.</summary>
    public ShareSizes SizesFor(bool sparesOwn) => sparesOwn ? Sizes : Sizes.Add(ShareKind.Application, -OwnBytes).Add(ShareKind.Cache, OwnBytes);

    /// <summary>Gets the key of the entry to evict, or null if the cache is within its size.</summary>
    public string? NextToEvict(bool sparesOwn)
    {
        if (SizesFor(sparesOwn).Cache <= ShareSizes.CacheBytes)
        {
            return null;
        }

        if (sparesOwn || Own.IsEmpty)
        {
            return Cached.Min.Key;
        }

        var isCachedOlder = !Cached.IsEmpty && Cached.Min.CompareTo(Own.Min) < 0;
        return isCachedOlder ? Cached.Min.Key : Own.Min.Key;
    }

    /// <summary>Replaces an entry by another. Either may be null.</summary>
    public ShareIndex Replace(StoredEntry? before, StoredEntry? after) => Count(before, sign: -1).Count(after, sign: 1);

    private ShareIndex Count(StoredEntry? entry, int sign)
    {
        if (entry is null)
        {
            return this;
        }

        var share = ShareKinds.Of(entry);
        var bytes = sign * StoreEntries.SizeOf(entry);
        var key = new EntryIndexKey(entry.Version, entry.Key);
        var counted = this with { Sizes = Sizes.Add(share, bytes) };
        if (share == ShareKind.Cache)
        {
            return counted with { Cached = sign > 0 ? Cached.Add(key) : Cached.Remove(key) };
        }

        if (ShareKinds.ExpiresInCachePrefix(entry))
        {
            return counted with { Own = sign > 0 ? Own.Add(key) : Own.Remove(key), OwnBytes = OwnBytes + bytes };
        }

        return counted;
    }
}
