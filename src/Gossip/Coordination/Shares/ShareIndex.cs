using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>The sizes of the shares, and the order of eviction. It is computed from the entries, so it is not stored.</summary>
/// <param name="Sizes">The sizes, without the locks.</param>
/// <param name="Cached">
/// The entries of the cache, by version. Reads renew a sliding entry by writing it, so the first is about the least recently used. By expiry time, entries
/// with a long life would make those with a short one evict each other.
/// </param>
internal readonly record struct ShareIndex(ShareSizes Sizes, ImmutableSortedSet<EntryIndexKey> Cached)
{
    public static ShareIndex Empty { get; } = new(default, []);

    /// <summary>The key of the entry to evict, or null if the cache is within its size.</summary>
    public string? NextToEvict => Sizes.Cache > ShareSizes.CacheBytes ? Cached.Min.Key : null;

    /// <summary>Replaces an entry by another. Either may be null.</summary>
    public ShareIndex Replace(StoredEntry? before, StoredEntry? after)
    {
        var (sizes, cached) = this;
        if (before is not null)
        {
            var share = ShareKinds.Of(before);
            sizes = sizes.Add(share, -StoreEntries.SizeOf(before));
            cached = share == ShareKind.Cache ? cached.Remove(new EntryIndexKey(before.Version, before.Key)) : cached;
        }

        if (after is not null)
        {
            var share = ShareKinds.Of(after);
            sizes = sizes.Add(share, StoreEntries.SizeOf(after));
            cached = share == ShareKind.Cache ? cached.Add(new EntryIndexKey(after.Version, after.Key)) : cached;
        }

        return new ShareIndex(sizes, cached);
    }
}
