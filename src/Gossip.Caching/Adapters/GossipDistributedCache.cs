using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching;

/// <summary>The cache for sessions and other users of <see cref="IDistributedCache"/>. The synchronous methods block the calling thread.</summary>
internal sealed class GossipDistributedCache(ClusterCache cache, TimeProvider time) : IBufferDistributedCache
{
    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await cache.ReadAsync(Key(key), token).ConfigureAwait(false))?.Value?.ToArray();

    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        var value = (await cache.ReadAsync(Key(key), token).ConfigureAwait(false))?.Value;
        destination.Write(value.GetValueOrDefault().Span);
        return value is not null;
    }

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    public ValueTask SetAsync(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var lifetime = options.AbsoluteExpirationRelativeToNow ?? options.AbsoluteExpiration - time.GetUtcNow() ?? TimeSpan.MaxValue;
        var item = new CacheItem(Key(key), value.IsSingleSegment ? value.First : value.ToArray())
        {
            Lifetime = lifetime > TimeSpan.Zero
                ? lifetime
                : throw new ArgumentOutOfRangeException(nameof(options), options.AbsoluteExpiration, "The absolute expiration must be in the future."),
            Sliding = options.SlidingExpiration ?? TimeSpan.MaxValue,
        };
        return cache.WriteAsync(item, hasLocalCopies: false, token);
    }

    public Task RefreshAsync(string key, CancellationToken token = default) => cache.ReadAsync(Key(key), token).AsTask();

    public Task RemoveAsync(string key, CancellationToken token = default) =>
        cache.WriteAsync(CacheItem.Removal(Key(key)), hasLocalCopies: false, token).AsTask();

    public byte[]? Get(string key) => GetAsync(key).GetAwaiter().GetResult();

    public bool TryGet(string key, IBufferWriter<byte> destination) => TryGetAsync(key, destination).AsTask().GetAwaiter().GetResult();

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => SetAsync(key, value, options).GetAwaiter().GetResult();

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        SetAsync(key, value, options).AsTask().GetAwaiter().GetResult();

    public void Refresh(string key) => RefreshAsync(key).GetAwaiter().GetResult();

    public void Remove(string key) => RemoveAsync(key).GetAwaiter().GetResult();

    private static string Key(string key) => CacheKeyPrefixes.Key(CacheKeyPrefixes.Distributed, key);
}
