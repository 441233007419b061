using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.OutputCaching;

namespace Gossip.Caching;

/// <summary>The cache for ASP.NET Core's output caching.</summary>
internal sealed class GossipOutputCacheStore(ClusterCache cache) : IOutputCacheBufferStore
{
    public async ValueTask<byte[]?> GetAsync(string key, CancellationToken cancellationToken) =>
        (await cache.ReadAsync(Key(key), cancellationToken).ConfigureAwait(false))?.Value?.ToArray();

    public async ValueTask<bool> TryGetAsync(string key, PipeWriter destination, CancellationToken cancellationToken)
    {
        if ((await cache.ReadAsync(Key(key), cancellationToken).ConfigureAwait(false))?.Value is not { } value)
        {
            return false;
        }

        await destination.WriteAsync(value, cancellationToken).ConfigureAwait(false);
        return true;
    }

    public ValueTask SetAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), tags, validFor, cancellationToken);
    }

    public ValueTask SetAsync(string key, ReadOnlySequence<byte> value, ReadOnlyMemory<string> tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        var item = new CacheItem(Key(key), value.IsSingleSegment ? value.First : value.ToArray())
        {
            Tags = Array.ConvertAll(tags.ToArray(), Tag),
            Lifetime = validFor > TimeSpan.Zero ? validFor : TimeSpan.Zero,
        };
        return cache.WriteAsync(item, hasLocalCopies: false, cancellationToken);
    }

    public ValueTask EvictByTagAsync(string tag, CancellationToken cancellationToken) =>
        cache.WriteAsync(CacheItem.Removal(Tag(tag)), hasLocalCopies: false, cancellationToken);

    private static string Key(string key) => CacheKeyPrefixes.Key(CacheKeyPrefixes.Output, key);

    private static string Tag(string tag) => CacheKeyPrefixes.Key(CacheKeyPrefixes.OutputTag, tag);
}
