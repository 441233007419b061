using System.Buffers;
using System.Collections.Concurrent;
using System.ComponentModel;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>Converts the values of <see cref="HybridCache"/> with the serializers that the application has registered for it.</summary>
internal sealed class HybridValueSerializer(IServiceProvider services, TimeProvider time, ILogger logger)
{
    /// <summary>Marks a null value, because any bytes can be a real value. The application's tags have a prefix, so they never equal it.</summary>
    private const string NullTag = "null";

    /// <summary>Begins a tag with the expiry on a custom <see cref="TimeProvider"/>, which owners do not follow.</summary>
    /// <remarks>With the system clock there is no such tag, because the nodes' clocks need not agree.</remarks>
    private const char ExpiryTag = '@';

    private readonly ConcurrentDictionary<Type, object> _serializers = new();

    public (CacheItem Item, HybridValue<T> Value) Write<T>(CacheItem item, T value)
    {
        if (time != TimeProvider.System && item.Lifetime.Ticks < DateTimeOffset.MaxValue.UtcTicks)
        {
            var expiry = time.GetUtcNow().UtcTicks + item.Lifetime.Ticks;
            item = item with { Tags = [.. item.Tags, ExpiryTag + expiry.ToString(CultureInfo.InvariantCulture)] };
        }

        if (value is null)
        {
            return (item with { Value = ReadOnlyMemory<byte>.Empty, Tags = [.. item.Tags, NullTag] }, Reused(value, item.Tags, 0));
        }

        var bytes = Serialize(value);
        return (item with { Value = bytes }, HybridValue<T>.IsImmutable ? Reused(value, item.Tags, bytes.Length) : Copied<T>(bytes, item.Tags));
    }

    public HybridValue<T> Read<T>(in CacheItem item)
    {
        if (Array.IndexOf(item.Tags, NullTag) >= 0)
        {
            return Reused<T>(default!, item.Tags, 0);
        }

        var bytes = item.Value.GetValueOrDefault();
        return HybridValue<T>.IsImmutable ? Reused(Deserialize<T>(bytes), item.Tags, bytes.Length) : Copied<T>(bytes.ToArray(), item.Tags);
    }

    /// <summary>Gets the time that remains to an item from its owners.</summary>
    public TimeSpan LifetimeOf(in CacheItem item)
    {
        if (time == TimeProvider.System || Array.Find(item.Tags, static tag => tag is [ExpiryTag, ..]) is not { } expiry)
        {
            return item.Lifetime;
        }

        var remaining = long.Parse(expiry.AsSpan(1), CultureInfo.InvariantCulture) - time.GetUtcNow().UtcTicks;
        return TimeSpan.FromTicks(Math.Min(item.Lifetime.Ticks, remaining));
    }

    public static HybridValue<T> Reused<T>(T value, string[] tags, int size) => new(() => value, tags, size);

    private HybridValue<T> Copied<T>(byte[] bytes, string[] tags) => new(() => Deserialize<T>(bytes), tags, bytes.Length);

    private byte[] Serialize<T>(T value)
    {
        try
        {
            var bytes = new ArrayBufferWriter<byte>();
            SerializerOf<T>().Serialize(value, bytes);
            return bytes.WrittenSpan.ToArray();
        }
        catch (Exception e)
        {
            logger.NotSerialized(typeof(T), e);
            throw;
        }
    }

    private T Deserialize<T>(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return SerializerOf<T>().Deserialize(new(bytes));
        }
        catch (Exception e)
        {
            logger.NotDeserialized(typeof(T), e);
            throw;
        }
    }

    private IHybridCacheSerializer<T> SerializerOf<T>() => (IHybridCacheSerializer<T>)_serializers.GetOrAdd(
        typeof(T),
        static (_, services) => services.GetService<IHybridCacheSerializer<T>>()
            ?? services.GetServices<IHybridCacheSerializerFactory>().Reverse()
                .Select(static factory => factory.TryCreateSerializer<T>(out var serializer) ? serializer : null)
                .FirstOrDefault(static serializer => serializer is not null)
            ?? throw new InvalidOperationException($"HybridCache has no serializer for {typeof(T)}. Add one with AddHybridCache().AddSerializer."),
        services);
}

/// <summary>A value on this node, with its tags and its serialized size.</summary>
internal abstract record HybridValue(string[] Tags, int Size);

/// <summary>Gives all callers the same object if its type is immutable, and else each caller its own.</summary>
internal sealed record HybridValue<T>(Func<T> Get, string[] Tags, int Size) : HybridValue(Tags, Size)
{
    internal static readonly bool IsImmutable = typeof(T) == typeof(string)
        || !RuntimeHelpers.IsReferenceOrContainsReferences<T>()
        || (typeof(T).IsSealed && (Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T)).GetCustomAttribute<ImmutableObjectAttribute>()?.Immutable == true);
}
