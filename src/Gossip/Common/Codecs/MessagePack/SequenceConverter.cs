using System.Collections;
using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Gossip.Codecs;

/// <summary>Converts collections to and from arrays. Memory is allocated as elements are read, because the count in the header is untrusted.</summary>
internal sealed class SequenceConverter<T>(Type type, MessagePackSlot element, Func<List<T>, EncodingOptions, object> build) : MessagePackConverter
{
    internal override Type Type => type;

    internal override void WriteObject(ref MessagePackWriter writer, object value)
    {
        ReadOnlySpan<T> values = value switch
        {
            T[] array => array,
            List<T> list => CollectionsMarshal.AsSpan(list),
            ImmutableArray<T> array => array.AsSpan(),
            IEnumerable<T> sequence => (T[])[.. sequence],
            _ => (T[])[.. ((IEnumerable)value).Cast<T>()],
        };
        writer.Enter();
        writer.WriteHeaderOf(value, type, values.Length, isMap: false);
        foreach (var each in values)
        {
            element.Write(ref writer, each);
        }

        writer.Leave();
    }

    internal override object ReadObject(ref MessagePackReader reader)
    {
        reader.Enter();
        List<T> values = [];
        for (var left = reader.ReadArrayHeader(); left > 0; left--)
        {
            values.Add(element.Read<T>(ref reader)!);
        }

        reader.Leave();
        return build(values, reader.Options);
    }
}

/// <summary>Converts collections with boxed elements. Used with native AOT for element types that have no precompiled generic code.</summary>
internal sealed class BoxedSequenceConverter(Type type, MessagePackSlot element, Func<object>? create) : MessagePackConverter
{
    internal override Type Type => type;

    internal override void WriteObject(ref MessagePackWriter writer, object value)
    {
        object?[] values = [.. ((IEnumerable)value).Cast<object?>()];
        writer.Enter();
        writer.WriteArrayHeader(values.Length);
        foreach (var each in values)
        {
            element.WriteObject(ref writer, each);
        }

        writer.Leave();
    }

    internal override object ReadObject(ref MessagePackReader reader)
    {
        reader.Enter();
        List<object?> values = [];
        for (var left = reader.ReadArrayHeader(); left > 0; left--)
        {
            values.Add(element.ReadObject(ref reader));
        }

        reader.Leave();
        if (type.IsArray)
        {
            var array = Array.CreateInstanceFromArrayType(type, values.Count);
            for (var i = 0; i < values.Count; i++)
            {
                array.SetValue(values[i], i);
            }

            return array;
        }

        if (create?.Invoke() is not IList collection)
        {
            throw MessagePackContracts.Unsupported(type, "native AOT supports only arrays and lists for this element type");
        }

        foreach (var each in values)
        {
            collection.Add(each);
        }

        return collection;
    }
}
