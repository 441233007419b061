using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Logging;
using static Microsoft.Extensions.Caching.Hybrid.HybridCacheEntryFlags;

namespace Gossip.Caching;

/// <summary>
/// A <see cref="HybridCache"/> whose local copies are entries of the cluster's cache, so that each write and removal reaches them. .NET's own
/// implementation offers no way to drop a copy that is just being loaded, and its removals by tag depend on the nodes' clocks.
/// </summary>
internal sealed class GossipHybridCache(ClusterCache cache, HybridValues values, HybridCacheOptions defaults, ILogger logger) : HybridCache
{
    /// <summary>As in .NET's own implementation.</summary>
    private static readonly TimeSpan DefaultExpiration = TimeSpan.FromMinutes(5);

    /// <summary>The tag that stands for all entries.</summary>
    private static readonly string Wildcard = Tag("*");

    private readonly SharedLoads<(string Key, HybridCacheEntryFlags Flags)> _loads = new();

    public override ValueTask<T> GetOrCreateAsync<TState, T>(
        string key,
        TState state,
        Func<TState, CancellationToken, ValueTask<T>> factory,
        HybridCacheEntryOptions? options = null,
        IEnumerable<string>? tags = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(factory);
        cancellationToken.ThrowIfCancellationRequested();
        return !FlagsOf(options).HasFlag(DisableLocalCacheRead) && cache.ReadHere(Key(key)) is { } item
            ? new(values.Read<T>(item))
            : LoadSharedAsync(Describe(key, options, tags), state, factory, options, cancellationToken);
    }

    public override async ValueTask SetAsync<T>(
        string key, T value, HybridCacheEntryOptions? options = null, IEnumerable<string>? tags = null, CancellationToken cancellationToken = default)
    {
        var item = values.Write(Describe(key, options, tags), value);
        var isLocalOnly = FlagsOf(options).HasFlag(DisableDistributedCacheWrite);
        await cache.WriteAsync(isLocalOnly ? CacheItem.Removal(item.Key) : item, isEverywhere: true, cancellationToken).ConfigureAwait(false);
        if (isLocalOnly)
        {
            var now = cache.Now;
            KeepLocalCopy(item with { Stamp = now.Stamp }, now, options);
        }
    }

    public override ValueTask RemoveAsync(string key, CancellationToken cancellationToken = default) =>
        cache.WriteAsync(CacheItem.Removal(Key(key)), isEverywhere: true, cancellationToken);

    public override ValueTask RemoveByTagAsync(string tag, CancellationToken cancellationToken = default) =>
        cache.WriteAsync(CacheItem.Removal(Tag(tag)), isEverywhere: true, cancellationToken);

    private static string Key(string key) => KeySpace.Key(KeySpace.Hybrid, key);

    private static string Tag(string tag) => KeySpace.Key(KeySpace.HybridTag, tag);

    private HybridCacheEntryFlags FlagsOf(HybridCacheEntryOptions? options) => options?.Flags ?? defaults.DefaultEntryOptions?.Flags ?? None;

    private CacheItem Describe(string key, HybridCacheEntryOptions? options, IEnumerable<string>? tags) => CacheItem.Removal(Key(key)) with
    {
        Tags = [Wildcard, .. tags?.Select(Tag) ?? []],
        Lifetime = (options?.Expiration ?? defaults.DefaultEntryOptions?.Expiration ?? DefaultExpiration) is { Ticks: > 0 } time ? time : TimeSpan.Zero,
    };

    private async ValueTask<T> LoadSharedAsync<TState, T>(
        CacheItem wanted, TState state, Func<TState, CancellationToken, ValueTask<T>> factory, HybridCacheEntryOptions? options, CancellationToken token)
    {
        while (true)
        {
            var now = cache.Now;
            var (loaded, began) = await _loads.RunAsync(
                (wanted.Key, FlagsOf(options)),
                now,
                earlier => earlier.Round != now.Round || cache.IsWritten([wanted.Key, .. wanted.Tags], earlier),
                shared => LoadAsync(wanted, now, async () => values.Write(wanted, await factory(state, shared).ConfigureAwait(false)), options, shared),
                token).ConfigureAwait(false);

            // Another caller's load may have brought a value with other tags than this caller's.
            if (loaded is not { } item || began == now || !cache.IsWritten(item.Tags, began))
            {
                return loaded is { } current ? values.Read<T>(current) : default!;
            }
        }
    }

    /// <summary>Reads the value from its owners, or else computes it. A failure of the cache does not fail the call.</summary>
    private async Task<CacheItem?> LoadAsync(
        CacheItem wanted, Mark began, Func<Task<CacheItem>> compute, HybridCacheEntryOptions? options, CancellationToken cancellationToken)
    {
        var (flags, isMissing) = (FlagsOf(options), false);
        try
        {
            if (!flags.HasFlag(DisableDistributedCacheRead) && await cache.ReadAsync(wanted.Key, cancellationToken).ConfigureAwait(false) is { } found)
            {
                KeepLocalCopy(found, began, options);
                return found;
            }

            isMissing = !flags.HasFlag(DisableDistributedCacheRead);
        }
        catch (GossipCacheException e)
        {
            logger.NotCached(e);
        }

        if (flags.HasFlag(DisableUnderlyingData))
        {
            return null;
        }

        began = cache.Now;
        var item = await compute().ConfigureAwait(false);
        try
        {
            // A value that may replace another one must also reach the local copies.
            if (flags.HasFlag(DisableDistributedCacheWrite) || await cache.TryFillAsync(item, began, !isMissing, cancellationToken).ConfigureAwait(false))
            {
                KeepLocalCopy(item with { Stamp = began.Stamp }, began, options);
            }
        }
        catch (ArgumentException e)
        {
            logger.NotCached(e);
        }

        return item;
    }

    private void KeepLocalCopy(in CacheItem item, Mark since, HybridCacheEntryOptions? options)
    {
        var lifetime = options?.LocalCacheExpiration ?? defaults.DefaultEntryOptions?.LocalCacheExpiration ?? item.Lifetime;
        if (!FlagsOf(options).HasFlag(DisableLocalCacheWrite) && item.Value?.Length <= GossipCacheOptions.MaxValueBytes)
        {
            cache.KeepLocalCopy(item with { Lifetime = lifetime < item.Lifetime ? lifetime : item.Lifetime }, since);
        }
    }
}
