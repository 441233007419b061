using System.Runtime.CompilerServices;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>The delivery mode of a message. The numeric values are part of the wire format.</summary>
internal enum MessageMode
{
    BestEffort = 0,
    Reliable = 1,
    Request = 2,
}

/// <summary>The wire format of a message or request. Reading it allocates nothing, because headers are decoded only after the message is accepted.</summary>
internal ref struct Envelope
{
    // Fields 1 to 3 belong to DeliveryAddress.
    private const int ModeField = 4;
    private const int TypeField = 5;
    private const int CodecField = 6;
    private const int CompressionField = 7;
    private const int CreatedField = 8;
    private const int HeaderField = 9;
    private const int PayloadField = 10;
    private const int TimeoutField = 11;

    // Field 12 belongs to DeliveryAddress.
    private const int PartsIdField = 13;
    private const int PartsCountField = 14;
    private const int NameField = 15;

    private const int MaxFixedSize = 80; // all fields except headers and payload bytes, with their keys and lengths

    private ReadOnlySpan<byte> _source;
    private ReadOnlySpan<byte> _payload;
    private MessageHeaders _headers;
    private int _mode;
    private int _type;
    private int _name;
    private int _codec;
    private int _compression;
    private ulong _created;
    private int _timeout;
    private ulong _partsId;
    private int _partsCount;
    private DeliveryAddress _address;

    public readonly DeliveryAddress Address => _address;

    public readonly MessageMode Mode => (MessageMode)_mode;

    public readonly int Type => _name >= MessageTypeNames.First ? _name : _type;

    public readonly int Codec => _codec;

    public readonly int Compression => _compression;

    public readonly DateTimeOffset Created => new((long)_created, TimeSpan.Zero);

    public readonly ReadOnlySpan<byte> Payload => _payload;

    /// <summary>Identifies the parts of the payload that were sent before this message. Empty unless the payload is too large for one frame.</summary>
    public readonly PartList Parts => new(_partsId, _partsCount);

    /// <summary>The time for which the sender waits for an answer, capped at <see cref="MessageLimits.MaxTimeout"/>.</summary>
    public readonly TimeSpan Timeout =>
        _timeout == 0 ? MessageLimits.DefaultTimeout : TimeSpan.FromMilliseconds(Math.Min(_timeout, MessageLimits.MaxTimeout.TotalMilliseconds));

    /// <summary>Encodes the fields that are the same for all targets.</summary>
    public static ReadOnlyMemory<byte> EncodeBody(
        MessageMode mode,
        int type,
        in MessagePayload payload,
        DateTimeOffset created,
        IReadOnlyDictionary<string, string>? headers,
        TimeSpan timeout,
        PartList parts = default)
    {
        var body = new byte[BodySizeBound(payload, headers)];
        var writer = new WireWriter(body);
        WriteBody(ref writer, mode, type, payload, created, headers, timeout);
        writer.Number(PartsIdField, parts.Id);
        writer.Number(PartsCountField, parts.Count);
        return body.AsMemory(0, writer.Position);
    }

    /// <summary>Encodes a broadcast. The result has no target and no packet header, because the gossip engine carries it in its own messages.</summary>
    public static ReadOnlyMemory<byte> EncodeBroadcast(
        ulong sequence, int type, in MessagePayload payload, DateTimeOffset created, IReadOnlyDictionary<string, string>? headers)
    {
        var envelope = new byte[DeliveryAddress.MaxSize + BodySizeBound(payload, headers)];
        var writer = new WireWriter(envelope);
        new DeliveryAddress(default, sequence).Write(ref writer);
        WriteBody(ref writer, MessageMode.BestEffort, type, payload, created, headers, timeout: default);
        return envelope.AsMemory(0, writer.Position);
    }

    /// <summary>An upper bound for the size of <see cref="WriteBody"/>'s output, in bytes.</summary>
    public static int BodySizeBound(in MessagePayload payload, IReadOnlyDictionary<string, string>? headers) =>
        MaxFixedSize + payload.Size + MessageHeaders.SizeBound(headers);

    /// <summary>Writes the fields that are the same for all targets.</summary>
    public static void WriteBody(
        ref WireWriter writer,
        MessageMode mode,
        int type,
        in MessagePayload payload,
        DateTimeOffset created,
        IReadOnlyDictionary<string, string>? headers,
        TimeSpan timeout)
    {
        writer.Number(ModeField, (int)mode);
        MessageTypeNames.Write(ref writer, TypeField, NameField, type);
        writer.Number(CodecField, (int)payload.Kind);
        writer.Number(CompressionField, payload.CompressorId);
        writer.Fixed64(CreatedField, (ulong)created.UtcTicks);
        MessageHeaders.Write(ref writer, HeaderField, headers);
        writer.Bytes(PayloadField, payload.Encoded.Span);
        if (mode != MessageMode.BestEffort)
        {
            writer.Number(TimeoutField, (int)Math.Max(1, timeout.TotalMilliseconds));
        }
    }

    /// <summary>
    /// Writes a message in the short form, prefixed with its length. The short form is for messages that share a frame or a datagram. It omits default
    /// values, and values that the header of the frame or datagram already contains.
    /// </summary>
    public static void WriteShort(ref WireWriter writer, MessageMode mode, int type, in MessagePayload payload, ulong created, TimeSpan timeout)
    {
        var milliseconds = timeout == MessageLimits.DefaultTimeout ? 0 : (int)Math.Max(1, timeout.TotalMilliseconds);
        writer.Varint(
            (ulong)(SizeOf(mode == MessageMode.Request ? (int)mode : 0) + SizeOf(type) + SizeOf((int)payload.Kind) + SizeOf(payload.CompressorId)
                + SizeOf(milliseconds) + (type < MessageTypeNames.First ? 0 : SizeOf(MessageTypeNames.Placeholder))
            + (created == 0 ? 0 : 1 + sizeof(ulong)) + 1 + WireWriter.SizeOfVarint((ulong)payload.Size) + payload.Size));
        writer.Number(ModeField, mode == MessageMode.Request ? (int)mode : 0);
        MessageTypeNames.Write(ref writer, TypeField, NameField, type);
        writer.Number(CodecField, (int)payload.Kind);
        writer.Number(CompressionField, payload.CompressorId);
        writer.Number(TimeoutField, milliseconds);
        if (created != 0)
        {
            writer.Fixed64(CreatedField, created);
        }

        writer.Bytes(PayloadField, payload.Encoded.Span);

        static int SizeOf(int number) => number == 0 ? 0 : 1 + WireWriter.SizeOfVarint((ulong)number);
    }

    /// <summary>
    /// Reads a message in the short form. The enclosing frame or datagram supplies the sequence number (<paramref name="sequence"/>), and the defaults for the
    /// mode and the creation time.
    /// </summary>
    public static bool TryReadShort(ReadOnlySpan<byte> source, MessageMode mode, ulong sequence, ulong created, out Envelope envelope)
    {
        envelope = default;
        envelope._mode = (int)mode;
        envelope._created = created;
        envelope._address = new DeliveryAddress(default, sequence);
        return TryParseSimple(source, ref envelope) ? envelope.IsValid : TryParse(source, ref envelope) && envelope.Address.Sequence == sequence;
    }

    /// <summary>Whether a message begins with the given type. Only names, and numbers below 16 384, are recognised.</summary>
    public static bool StartsWithType(ReadOnlySpan<byte> source, int type) => TryReadSmallField(ref source, TypeField, WireType.Varint, out var found)
        && (found == MessageTypeNames.Placeholder ? ReadName(ref source) : found) == type;

    public static bool TryRead(ReadOnlySpan<byte> source, out Envelope envelope)
    {
        envelope = default;
        return TryParse(source, ref envelope);
    }

    /// <summary>
    /// The fast path for the most common message, which has only a type, a codec and a payload. It takes a third of the time of <see cref="TryParse"/>.
    /// </summary>
    private static bool TryParseSimple(ReadOnlySpan<byte> source, ref Envelope envelope)
    {
        if (!TryReadSmallField(ref source, TypeField, WireType.Varint, out var type))
        {
            return false;
        }

        var name = type == MessageTypeNames.Placeholder ? ReadName(ref source) : 0;
        if (!TryReadSmallField(ref source, CodecField, WireType.Varint, out var codec)
            || !TryReadSmallField(ref source, PayloadField, WireType.Bytes, out var length)
            || length != source.Length)
        {
            return false;
        }

        (envelope._type, envelope._name, envelope._codec) = (type, name, codec);
        envelope._payload = source;
        return true;
    }

    /// <summary>Consumes the field with the number of a name, a varint of five bytes. Returns 0 if the source begins with anything else.</summary>
    private static int ReadName(scoped ref ReadOnlySpan<byte> source)
    {
        const byte Key = (NameField << WireWriter.WireTypeBits) | (int)WireType.Varint, Low = 0x7F;
        if (source is not [Key, > Low and var a, > Low and var b, > Low and var c, > Low and var d, > 0 and < 8 and var e, .. var rest])
        {
            return 0;
        }

        source = rest;
        return (a & Low) | ((b & Low) << 7) | ((c & Low) << 14) | ((d & Low) << 21) | (e << 28);
    }

    /// <summary>Consumes a field's key, and the varint of one or two bytes after it, from the start of <paramref name="source"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReadSmallField(scoped ref ReadOnlySpan<byte> source, int field, WireType type, out int value)
    {
        const int ContinuationBit = 0x80; // the continuation bit of a varint
        value = 0;
        if (source.Length < 3 || source[0] != ((field << WireWriter.WireTypeBits) | (int)type) || (source[1] & source[2] & ContinuationBit) != 0)
        {
            return false;
        }

        value = source[1] < ContinuationBit ? source[1] : (source[1] - ContinuationBit) + (source[2] * ContinuationBit);
        source = source[(source[1] < ContinuationBit ? 2 : 3)..];
        return true;
    }

    private static bool TryParse(ReadOnlySpan<byte> source, ref Envelope envelope)
    {
        envelope._source = source;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            if (envelope._address.TryReadField(ref reader))
            {
                continue;
            }

            switch (reader.Field)
            {
                case ModeField:
                    reader.Read(ref envelope._mode);
                    break;
                case TypeField:
                    reader.Read(ref envelope._type);
                    break;
                case NameField:
                    reader.Read(ref envelope._name);
                    break;
                case CodecField:
                    reader.Read(ref envelope._codec);
                    break;
                case CompressionField:
                    reader.Read(ref envelope._compression);
                    break;
                case CreatedField:
                    reader.Read(ref envelope._created);
                    break;
                case HeaderField:
                    envelope._headers.ValidateAndCount(reader.Bytes);
                    break;
                case PayloadField when reader.Type == WireType.Bytes:
                    envelope._payload = reader.Bytes;
                    break;
                case TimeoutField:
                    reader.Read(ref envelope._timeout);
                    break;
                case PartsIdField:
                    reader.Read(ref envelope._partsId);
                    break;
                case PartsCountField:
                    reader.Read(ref envelope._partsCount);
                    break;
            }
        }

        return !reader.Malformed && envelope.IsValid;
    }

    private readonly bool IsValid =>
        _address.Sequence != 0
        && _mode is >= (int)MessageMode.BestEffort and <= (int)MessageMode.Request
        && _type <= MessageTypeNumber.Max
        && _created <= (ulong)DateTime.MaxValue.Ticks
        && _payload.Length <= MessageLimits.MaxPayloadSize
        && (_partsCount == 0 || _mode != (int)MessageMode.BestEffort)
        && _headers.IsValid;

    public readonly IReadOnlyDictionary<string, string> ReadHeaders() => _headers.Read(_source, HeaderField);
}
