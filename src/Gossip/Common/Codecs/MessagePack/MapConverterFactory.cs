using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>Creates converters for dictionaries with a given key type and value type.</summary>
internal abstract class MapConverterFactory
{
    /// <summary>The pairs of key and value types whose generic code is precompiled for native AOT; see <see cref="SequenceConverterFactory"/>.</summary>
    private static readonly FrozenSet<(Type, Type)> PrecompiledTypes =
    [
        Precompile<string, string>(), Precompile<string, bool>(), Precompile<string, int>(), Precompile<string, long>(),
        Precompile<string, double>(), Precompile<string, decimal>(), Precompile<string, Guid>(), Precompile<string, DateTime>(),
        Precompile<string, DateTimeOffset>(), Precompile<int, string>(), Precompile<int, int>(),
        Precompile<long, string>(), Precompile<long, long>(), Precompile<Guid, string>(),
    ];

    public static MapConverterFactory For(Type key, Type value) =>
        RuntimeFeature.IsDynamicCodeSupported
            || PrecompiledTypes.Contains((SequenceConverterFactory.GetCanonicalType(key), SequenceConverterFactory.GetCanonicalType(value)))
            ? CreateGenericFactory(key, value)
            : new BoxedMapConverterFactory();

    public abstract MessagePackConverter CreateConverter(JsonTypeInfo info, MessagePackSlot key, MessagePackSlot value);

    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only called where code can be generated at run time, or is precompiled.")]
    private static MapConverterFactory CreateGenericFactory(Type key, Type value) =>
        (MapConverterFactory)Activator.CreateInstance(typeof(MapConverterFactory<,>).MakeGenericType(key, value))!;

    private static (Type Key, Type Value) Precompile<TKey, TValue>()
        where TKey : notnull
    {
        _ = new MapConverterFactory<TKey, TValue>();
        return (typeof(TKey), typeof(TValue));
    }
}

/// <summary>Creates converters that box their keys and values.</summary>
internal sealed class BoxedMapConverterFactory : MapConverterFactory
{
    public override MessagePackConverter CreateConverter(JsonTypeInfo info, MessagePackSlot key, MessagePackSlot value) =>
        new BoxedMapConverter(info.Type, key, value, info.CreateObject);
}

/// <summary>Creates generic converters for all dictionaries that can be built from a <see cref="Dictionary{TKey, TValue}"/>.</summary>
internal sealed class MapConverterFactory<TKey, TValue> : MapConverterFactory
    where TKey : notnull
{
    public override MessagePackConverter CreateConverter(JsonTypeInfo info, MessagePackSlot key, MessagePackSlot value) =>
        new MapConverter<TKey, TValue>(info.Type, key, value, Builder(info));

    private static Func<Dictionary<TKey, TValue>, object> Builder(JsonTypeInfo info)
    {
        var type = info.Type;
        return info switch
        {
            _ when type.IsAssignableFrom(typeof(Dictionary<TKey, TValue>)) => static pairs => pairs,
            _ when type.IsAssignableFrom(typeof(ImmutableDictionary<TKey, TValue>)) => static pairs => pairs.ToImmutableDictionary(pairs.Comparer),
            _ when type == typeof(FrozenDictionary<TKey, TValue>) => static pairs => pairs.ToFrozenDictionary(pairs.Comparer),
            { CreateObject: { } create } => pairs => Fill(type, create(), pairs),
            _ => _ => throw MessagePackContracts.Unsupported(type, "it is not a known dictionary type, and has no public constructor without parameters"),
        };
    }

    private static IDictionary<TKey, TValue> Fill(Type type, object instance, Dictionary<TKey, TValue> pairs)
    {
        if (instance is not IDictionary<TKey, TValue> dictionary)
        {
            throw MessagePackContracts.Unsupported(type, "it does not implement IDictionary");
        }

        foreach (var (key, value) in pairs)
        {
            dictionary[key] = value;
        }

        return dictionary;
    }
}
