using System.Buffers.Binary;
using Gossip.Primitives;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Hosting;

/// <summary>A distributed cache backed by the cluster's key-value store. The synchronous methods block the calling thread.</summary>
internal sealed class StoreCache(GossipStore store, TimeProvider time) : IDistributedCache
{
    /// <summary>The prefix of all cache keys, which keeps them from colliding with other keys in the store.</summary>
    private const string Prefix = "cache/";

    /// <summary>
    /// The size of the header that precedes a cached value. The header holds the sliding expiration, the absolute expiration and the time of the last
    /// write. Each is in ticks, or 0 if it is not set.
    /// </summary>
    private const int HeaderSize = 3 * sizeof(long);

    /// <summary>The lifetime of an entry for which no expiration is set. The store is small, so entries that never expire would fill it.</summary>
    private static readonly TimeSpan DefaultLifetime = TimeSpan.FromHours(1);

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await GetAndRefreshAsync(key, token).ConfigureAwait(false))?.ToArray();

    public Task RefreshAsync(string key, CancellationToken token = default) => GetAndRefreshAsync(key, token);

    public Task RemoveAsync(string key, CancellationToken token = default) => store.DeleteAsync(GetStoreKey(key), cancellationToken: token);

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        var now = time.GetUtcNow();
        var absoluteExpiration = options.AbsoluteExpirationRelativeToNow is { } relativeExpiration
            ? now + (relativeExpiration < GossipStore.MaxTimeToLive ? relativeExpiration : GossipStore.MaxTimeToLive)
            : options.AbsoluteExpiration ?? (options.SlidingExpiration is null ? now + DefaultLifetime : default);
        return absoluteExpiration != default && absoluteExpiration <= now
            ? throw new ArgumentOutOfRangeException(nameof(options), absoluteExpiration, "The absolute expiration must be in the future.")
            : WriteAsync(key, value, options.SlidingExpiration ?? default, absoluteExpiration.UtcTicks, ifVersion: null, token);
    }

    public byte[]? Get(string key) => BlockingCall.Run(() => GetAsync(key));

    public void Refresh(string key) => BlockingCall.Run(() => RefreshAsync(key));

    public void Remove(string key) => BlockingCall.Run(() => RemoveAsync(key));

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => BlockingCall.Run(() => SetAsync(key, value, options));

    private static string GetStoreKey(string key) => Prefix + (key ?? throw new ArgumentNullException(nameof(key)));

    /// <summary>Reads an entry and renews its sliding expiration, if it has one.</summary>
    private async Task<ReadOnlyMemory<byte>?> GetAndRefreshAsync(string key, CancellationToken token)
    {
        if (await store.GetAsync(GetStoreKey(key), token).ConfigureAwait(false) is not { Value.Size: >= HeaderSize } entry)
        {
            return null;
        }

        var (header, value) = (entry.Value.Encoded[..HeaderSize], entry.Value.Encoded[HeaderSize..]);
        var sliding = TimeSpan.FromTicks(BinaryPrimitives.ReadInt64LittleEndian(header.Span));
        var absoluteExpiration = BinaryPrimitives.ReadInt64LittleEndian(header.Span[sizeof(long)..]);
        var now = time.GetUtcNow().Ticks;
        var age = now - BinaryPrimitives.ReadInt64LittleEndian(header.Span[(2 * sizeof(long))..]);
        if ((absoluteExpiration > 0 && now >= absoluteExpiration) || (sliding > TimeSpan.Zero && age >= sliding.Ticks))
        {
            return null; // the store may still hold an expired entry, because its clock stops while it has no majority
        }

        // The entry is renewed only after a tenth of its sliding expiration has passed, so that most reads cause no write.
        if (sliding > TimeSpan.Zero && Math.Abs(age) > sliding.Ticks / 10)
        {
            await WriteAsync(key, value, sliding, absoluteExpiration, entry.Version, token).ConfigureAwait(false);
        }

        return value;
    }

    private Task<StoreEntry?> WriteAsync(
        string key, ReadOnlyMemory<byte> value, TimeSpan sliding, long absoluteExpiration, long? ifVersion, CancellationToken token)
    {
        var now = time.GetUtcNow().Ticks;
        var remainingTicks = absoluteExpiration == 0 ? sliding.Ticks : absoluteExpiration - now;
        var lifetime = Math.Clamp(sliding > TimeSpan.Zero ? Math.Min(sliding.Ticks, remainingTicks) : remainingTicks, 1, GossipStore.MaxTimeToLive.Ticks);
        var entry = new byte[HeaderSize + value.Length];
        BinaryPrimitives.WriteInt64LittleEndian(entry, sliding.Ticks);
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(sizeof(long)), absoluteExpiration);
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(2 * sizeof(long)), now);
        value.CopyTo(entry.AsMemory(HeaderSize));
        return store.SetAsync(GetStoreKey(key), entry, new SetOptions { IfVersion = ifVersion, TimeToLive = TimeSpan.FromTicks(lifetime) }, token);
    }
}
