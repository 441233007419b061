using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Caching;

/// <summary>Converts the values of <see cref="HybridCache"/> with the serializers that the application has registered for it.</summary>
internal sealed class HybridValues(IServiceProvider services)
{
    /// <summary>Marks a null value, because any bytes can be a real value. The application's tags have a prefix, so they never equal it.</summary>
    private const string NullTag = "null";

    private readonly ConcurrentDictionary<Type, object> _serializers = new();

    public CacheItem Write<T>(CacheItem item, T value)
    {
        if (value is null)
        {
            return item with { Value = ReadOnlyMemory<byte>.Empty, Tags = [.. item.Tags, NullTag] };
        }

        var bytes = new ArrayBufferWriter<byte>();
        SerializerOf<T>().Serialize(value, bytes);
        return item with { Value = bytes.WrittenSpan.ToArray() };
    }

    /// <summary>Each caller gets its own object, which it may change.</summary>
    public T Read<T>(in CacheItem item) => item.Tags is [.., NullTag] ? default! : SerializerOf<T>().Deserialize(new(item.Value.GetValueOrDefault()));

    private IHybridCacheSerializer<T> SerializerOf<T>() => (IHybridCacheSerializer<T>)_serializers.GetOrAdd(
        typeof(T),
        static (_, services) => services.GetService<IHybridCacheSerializer<T>>()
            ?? services.GetServices<IHybridCacheSerializerFactory>().Reverse()
                .Select(static factory => factory.TryCreateSerializer<T>(out var serializer) ? serializer : null)
                .FirstOrDefault(static serializer => serializer is not null)
            ?? throw new InvalidOperationException($"HybridCache has no serializer for {typeof(T)}. Add one with AddHybridCache().AddSerializer."),
        services);
}
