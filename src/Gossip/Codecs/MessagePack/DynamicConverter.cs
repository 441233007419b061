namespace Gossip.Codecs;

/// <summary>
/// Converts values that are declared as <see cref="object"/>. Each value is written according to its runtime type, but the payload does not record that type. A
/// reader therefore gets integers as <see cref="long"/> (or <see cref="ulong"/> when they are larger), other numbers as <see cref="double"/>, and times as
/// <see cref="DateTime"/>. Arrays and maps are read as arrays and dictionaries of objects.
/// </summary>
internal sealed class DynamicConverter(MessagePackContracts contracts) : MessagePackConverter
{
    internal override Type Type => typeof(object);

    internal override void WriteObject(ref MessagePackWriter writer, object value)
    {
        if (value.GetType() == typeof(object))
        {
            writer.WriteMapHeader(0);
        }
        else
        {
            contracts.GetConverter(value.GetType()).WriteObject(ref writer, value);
        }
    }

    internal override object ReadObject(ref MessagePackReader reader) => reader.NextType switch
    {
        MessagePackType.Array => ReadArray(ref reader),
        MessagePackType.Map => ReadMap(ref reader),
        _ => ReadScalar(ref reader),
    };

    /// <summary>Reads a value that is not nil, an array or a map.</summary>
    internal static object ReadScalar(ref MessagePackReader reader)
    {
        switch (reader.NextType)
        {
            case MessagePackType.Boolean:
                return reader.ReadBoolean();
            case MessagePackType.Integer:
                var number = reader.ReadInteger<Int128>();
                return number <= long.MaxValue ? (long)number : (ulong)number;
            case MessagePackType.Float:
                return reader.ReadDouble();
            case MessagePackType.Binary:
                return reader.ReadBinary().ToArray();
            case MessagePackType.Extension:
                return reader.ReadDateTime();
            default:
                return reader.ReadString();
        }
    }

    private object?[] ReadArray(ref MessagePackReader reader)
    {
        reader.Enter();
        List<object?> values = [];
        for (var left = reader.ReadArrayHeader(); left > 0; left--)
        {
            values.Add(reader.TryReadNil() ? null : ReadObject(ref reader));
        }

        reader.Leave();
        return [.. values];
    }

    private Dictionary<object, object?> ReadMap(ref MessagePackReader reader)
    {
        reader.Enter();
        Dictionary<object, object?> pairs = new(contracts.KeyComparer<object>());
        for (var left = reader.ReadMapHeader(); left > 0; left--)
        {
            if (reader.TryReadNil())
            {
                throw reader.Error("a key is nil");
            }

            var key = ReadObject(ref reader);
            pairs[key] = reader.TryReadNil() ? null : ReadObject(ref reader);
        }

        reader.Leave();
        return pairs;
    }
}
