using System.Collections;

namespace Gossip.Codecs;

/// <summary>Converts dictionaries to and from maps. If a map contains a key twice, the last value wins.</summary>
internal sealed class MapConverter<TKey, TValue>(Type type, MessagePackSlot key, MessagePackSlot value, Func<Dictionary<TKey, TValue>, object> build)
    : MessagePackConverter
    where TKey : notnull
{
    internal override Type Type => type;

    internal override void WriteObject(ref MessagePackWriter writer, object map)
    {
        KeyValuePair<TKey, TValue>[] pairs = [.. (IEnumerable<KeyValuePair<TKey, TValue>>)map];
        writer.Enter();
        writer.WriteHeaderOf(map, type, pairs.Length, isMap: true);
        foreach (var pair in pairs)
        {
            key.Write(ref writer, pair.Key);
            value.Write(ref writer, pair.Value);
        }

        writer.Leave();
    }

    internal override object ReadObject(ref MessagePackReader reader)
    {
        reader.Enter();
        Dictionary<TKey, TValue> pairs = new(key.Comparer<TKey>(reader.Options));
        for (var left = reader.ReadMapHeader(); left > 0; left--)
        {
            var entryKey = key.Read<TKey>(ref reader) ?? throw reader.Error("the key of a map is nil");
            pairs[entryKey] = value.Read<TValue>(ref reader)!;
        }

        reader.Leave();
        return build(pairs);
    }
}

/// <summary>Converts dictionaries with boxed keys and values. Used with native AOT for key and value types that have no precompiled generic code.</summary>
internal sealed class BoxedMapConverter(Type type, MessagePackSlot key, MessagePackSlot value, Func<object>? create) : MessagePackConverter
{
    internal override Type Type => type;

    internal override void WriteObject(ref MessagePackWriter writer, object map)
    {
        var pairs = map as IDictionary ?? throw CreateUnsupportedException();
        writer.Enter();
        writer.WriteMapHeader(pairs.Count);
        foreach (DictionaryEntry pair in pairs)
        {
            key.WriteObject(ref writer, pair.Key);
            value.WriteObject(ref writer, pair.Value);
        }

        writer.Leave();
    }

    internal override object ReadObject(ref MessagePackReader reader)
    {
        var pairs = create?.Invoke() as IDictionary ?? throw CreateUnsupportedException();
        reader.Enter();
        for (var left = reader.ReadMapHeader(); left > 0; left--)
        {
            var entryKey = key.ReadObject(ref reader) ?? throw reader.Error("the key of a map is nil");
            pairs[entryKey] = value.ReadObject(ref reader);
        }

        reader.Leave();
        return pairs;
    }

    private PayloadException CreateUnsupportedException() =>
        MessagePackContracts.Unsupported(type, "native AOT supports only Dictionary and types that implement IDictionary for these keys and values");
}
