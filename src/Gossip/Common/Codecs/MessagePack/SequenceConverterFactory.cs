using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>Creates converters for collections with a given element type.</summary>
internal abstract class SequenceConverterFactory
{
    /// <summary>
    /// The element types whose generic code is precompiled. Native AOT cannot generate code for other value types at run time. All reference types share the
    /// code that is compiled for strings.
    /// </summary>
    private static readonly FrozenSet<Type> PrecompiledTypes =
    [
        Precompile<string>(), Precompile<bool>(), Precompile<byte>(), Precompile<short>(), Precompile<ushort>(), Precompile<int>(), Precompile<uint>(),
        Precompile<long>(), Precompile<ulong>(), Precompile<float>(), Precompile<double>(), Precompile<decimal>(),
        Precompile<Guid>(), Precompile<DateTime>(), Precompile<DateTimeOffset>(), Precompile<TimeSpan>(), Precompile<int?>(), Precompile<long?>(),
        Precompile<double?>(),
    ];

    public static SequenceConverterFactory For(Type element) =>
        RuntimeFeature.IsDynamicCodeSupported || PrecompiledTypes.Contains(GetCanonicalType(element))
            ? CreateGenericFactory(element)
            : new BoxedSequenceConverterFactory();

    public abstract MessagePackConverter CreateConverter(JsonTypeInfo info, MessagePackSlot element);

    /// <summary>Gets the type whose precompiled code serves the given type: the type itself for a value type, otherwise <see cref="string"/>.</summary>
    public static Type GetCanonicalType(Type type) => type.IsValueType ? type : typeof(string);

    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only called where code can be generated at run time, or is precompiled.")]
    private static SequenceConverterFactory CreateGenericFactory(Type element) =>
        (SequenceConverterFactory)Activator.CreateInstance(typeof(SequenceConverterFactory<>).MakeGenericType(element))!;

    private static Type Precompile<T>()
    {
        _ = new SequenceConverterFactory<T>();
        return typeof(T);
    }
}

/// <summary>Creates converters that box their elements.</summary>
internal sealed class BoxedSequenceConverterFactory : SequenceConverterFactory
{
    public override MessagePackConverter CreateConverter(JsonTypeInfo info, MessagePackSlot element) =>
        new BoxedSequenceConverter(info.Type, element, info.CreateObject);
}

/// <summary>Creates generic converters for all collections that can be built from a <see cref="List{T}"/>.</summary>
internal sealed class SequenceConverterFactory<T> : SequenceConverterFactory
{
    public override MessagePackConverter CreateConverter(JsonTypeInfo info, MessagePackSlot element) =>
        new SequenceConverter<T>(info.Type, element, Builder(info, element));

    private static Func<List<T>, EncodingOptions, object> Builder(JsonTypeInfo info, MessagePackSlot element)
    {
        var type = info.Type;
        return info switch
        {
            _ when type == typeof(T[]) => static (values, _) => values.ToArray(),
            _ when type.IsAssignableFrom(typeof(List<T>)) => static (values, _) => values,
            _ when type.IsAssignableFrom(typeof(HashSet<T>)) => (values, options) => new HashSet<T>(values, element.Comparer<T>(options)),
            _ when type == typeof(ImmutableArray<T>) => static (values, _) => ImmutableArray.CreateRange(values),
            _ when type.IsAssignableFrom(typeof(ImmutableList<T>)) => static (values, _) => ImmutableList.CreateRange(values),
            _ when type.IsAssignableFrom(typeof(ImmutableHashSet<T>)) => (values, options) =>
                ImmutableHashSet.CreateRange(element.Comparer<T>(options), values),
            _ when type == typeof(Queue<T>) => static (values, _) => new Queue<T>(values),
            { CreateObject: { } create } => (values, _) => Fill(type, create(), values),
            _ => (_, _) => throw MessagePackContracts.Unsupported(type, "it is not a known collection type, and has no public constructor without parameters"),
        };
    }

    private static ICollection<T> Fill(Type type, object instance, List<T> values)
    {
        if (instance is not ICollection<T> collection)
        {
            throw MessagePackContracts.Unsupported(type, "it does not implement ICollection");
        }

        foreach (var value in values)
        {
            collection.Add(value);
        }

        return collection;
    }
}
