using Code = MessagePack.MessagePackCode;

namespace Gossip.Codecs;

/// <summary>
/// Converts values that are declared as <see cref="object"/>. Each value is written according to its runtime type, but the payload does not record that type. A
/// reader gets numbers, text, bytes and times, and arrays and dictionaries of objects. An integer of fewer than 64 bits is written with twice its width. No
/// other writer chooses that form, so it tells the type.
/// </summary>
internal sealed class DynamicConverter(MessagePackContracts contracts) : MessagePackConverter
{
    internal override Type Type => typeof(object);

    internal override ConverterKind ConverterKind => ConverterKind.Untyped;

    internal override void WriteObject(ref MessagePackWriter writer, object value)
    {
        switch (value)
        {
            case int number:
                writer.Inner.WriteInt64(number);
                break;
            case uint number:
                writer.Inner.WriteUInt64(number);
                break;
            case short number:
                writer.Inner.WriteInt32(number);
                break;
            case ushort number:
                writer.Inner.WriteUInt32(number);
                break;
            case sbyte number:
                writer.Inner.WriteInt16(number);
                break;
            case byte number:
                writer.Inner.WriteUInt16(number);
                break;
            case var _ when value.GetType() == typeof(object):
                writer.WriteMapHeader(0);
                break;
            default:
                contracts.GetConverter(value.GetType()).WriteObject(ref writer, value);
                break;
        }
    }

    internal override object ReadObject(ref MessagePackReader reader) => reader.NextType switch
    {
        MessagePackType.Array => ReadArray(ref reader),
        MessagePackType.Map => ReadMap(ref reader),
        _ => (reader.Inner.NextCode, ReadScalar(ref reader)) switch
        {
            (Code.Int64, long number and >= int.MinValue and <= int.MaxValue) => (int)number,
            (Code.UInt64, long number and <= uint.MaxValue) => (uint)number,
            (Code.Int32, long number and >= short.MinValue and <= short.MaxValue) => (short)number,
            (Code.UInt32, long number and <= ushort.MaxValue) => (ushort)number,
            (Code.Int16, long number and >= sbyte.MinValue and <= sbyte.MaxValue) => (sbyte)number,
            (Code.UInt16, long number and <= byte.MaxValue) => (byte)number,
            (Code.Float32, double number) => (float)number,
            (_, var scalar) => scalar,
        },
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
