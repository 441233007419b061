using System.Runtime.CompilerServices;
using System.Text;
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
[WireMessage(IsDescribed = true, Order = [1, 3, 12, ModeField, TypeField, NameField])]
internal ref partial struct Envelope
{
    private const int ModeField = 4;
    private const int TypeField = 5;
    private const int CodecField = 6;
    private const int CompressionField = 7;
    private const int CreatedField = 8;
    private const int PayloadField = 10;
    private const int TimeoutField = 11;
    private const int NameField = 15;
    private const int ImpatientField = 21;
    private const int HopsField = 22;

    private const int MaxFixedSize = 80; // all fields except headers and payload bytes, with their keys and lengths
    private const int MaxOriginSize = 40;
    private const int MaxElectionFraming = 4;

    [Inline]
    public DeliveryAddress Address { get; private set; }

    [Field(ModeField)]
    public MessageMode Mode { get; private set; }

    [Field(CodecField)]
    public int Codec { get; private set; }

    [Field(CompressionField)]
    public int Compression { get; private init; }

    [Field(9)]
    public MessageHeaders Headers { get; private init; }

    [Field(PayloadField, SkipsOtherTypes = true, Max = MessageLimits.MaxPayloadSize)]
    public ReadOnlySpan<byte> Payload { get; private set; }

    /// <summary>
    /// Whether the sender prefers a refusal to a wait beyond <see cref="MessagingOptions.HandlerQueue"/>: it can try another node, or its caller says so.
    /// </summary>
    [Field(ImpatientField)]
    public bool IsImpatient { get; private init; }

    /// <inheritdoc cref="Arrival.Hops"/>
    [Field(HopsField)]
    public int Hops { get; private init; }

    /// <inheritdoc cref="SendOptions.Origin"/>
    [Field(23)]
    public ForwardedOrigin? Origin { get; private init; }

    /// <summary>The name of the election that the receiver must lead, in UTF-8. Empty for most messages.</summary>
    [Field(24, IsOptional = true, Max = LeaderTarget.MaxNameBytes)]
    public ReadOnlySpan<byte> Election { get; private init; }

    [Field(TypeField)]
    private int Number { get; set; }

    [Field(NameField)]
    private int Name { get; set; }

    [Field(CreatedField, IsFixed = true)]
    private ulong CreatedTicks { get; set; }

    [Field(TimeoutField)]
    private int Milliseconds { get; init; }

    [Field(13)]
    private ulong PartsId { get; init; }

    [Field(14)]
    private int PartsCount { get; init; }

    /// <summary>The bytes that set <see cref="IsImpatient"/> at the end of an encoded message: a key of two bytes, and the value.</summary>
    public static ReadOnlySpan<byte> ImpatientMark => [ImpatientField << WireWriter.WireTypeBits, 1, 1];

    public readonly int Type => Name >= MessageTypeNames.First ? Name : Number;

    public readonly DateTimeOffset Created => new((long)CreatedTicks, TimeSpan.Zero);

    /// <summary>Identifies the parts of the payload that were sent before this message. Empty unless the payload is too large for one frame.</summary>
    public readonly PartList Parts => new(PartsId, PartsCount);

    /// <summary>The time for which the sender waits for an answer, capped at <see cref="MessageLimits.MaxTimeout"/>.</summary>
    public readonly TimeSpan Timeout =>
        Milliseconds == 0 ? MessageLimits.DefaultTimeout : TimeSpan.FromMilliseconds(Math.Min(Milliseconds, MessageLimits.MaxTimeout.TotalMilliseconds));

    /// <summary>Encodes the fields that are the same for all targets.</summary>
    public static ReadOnlyMemory<byte> EncodeBody(
        MessageMode mode,
        int type,
        in MessagePayload payload,
        DateTimeOffset created,
        IReadOnlyDictionary<string, string>? headers,
        TimeSpan timeout,
        PartList parts = default,
        int hops = 0,
        ForwardedOrigin? origin = null,
        string? election = null)
    {
        var name = election is null ? null : Encoding.UTF8.GetBytes(election);
        var body = new byte[BodySizeBound(payload, headers, origin) + (name is null ? 0 : name.Length + MaxElectionFraming)];
        var writer = new WireWriter(body);
        WriteBody(ref writer, mode, type, payload, created, headers, timeout, parts, hops, origin, name);
        return body.AsMemory(0, writer.Position);
    }

    /// <summary>Encodes a broadcast. The result has no target and no packet header, because the gossip engine carries it in its own messages.</summary>
    public static ReadOnlyMemory<byte> EncodeBroadcast(
        ulong sequence, int type, in MessagePayload payload, DateTimeOffset created, IReadOnlyDictionary<string, string>? headers)
    {
        var envelope = new byte[DeliveryAddress.MaxSize + BodySizeBound(payload, headers)];
        var writer = new WireWriter(envelope);
        DeliveryAddress.Write(ref writer, new(default, sequence));
        WriteBody(ref writer, MessageMode.BestEffort, type, payload, created, headers, timeout: default);
        return envelope.AsMemory(0, writer.Position);
    }

    /// <summary>An upper bound for the size of <see cref="WriteBody"/>'s output, in bytes.</summary>
    public static int BodySizeBound(in MessagePayload payload, IReadOnlyDictionary<string, string>? headers) =>
        MaxFixedSize + payload.Size + MessageHeaders.SizeBound(headers);

    public static int BodySizeBound(in MessagePayload payload, IReadOnlyDictionary<string, string>? headers, ForwardedOrigin? origin) =>
        BodySizeBound(payload, headers) + (origin is null ? 0 : MaxOriginSize);

    /// <summary>Writes the fields that are the same for all targets.</summary>
    public static void WriteBody(
        ref WireWriter writer,
        MessageMode mode,
        int type,
        in MessagePayload payload,
        DateTimeOffset created,
        IReadOnlyDictionary<string, string>? headers,
        TimeSpan timeout,
        PartList parts = default,
        int hops = 0,
        ForwardedOrigin? origin = null,
        byte[]? election = null)
    {
        var envelope = new Envelope
        {
            Mode = mode,
            Codec = (int)payload.Kind,
            Compression = payload.CompressorId,
            CreatedTicks = (ulong)created.UtcTicks,
            Headers = new(headers),
            Payload = payload.Encoded.Span,
            Milliseconds = mode == MessageMode.BestEffort ? 0 : (int)Math.Max(1, timeout.TotalMilliseconds),
            PartsId = parts.Id,
            PartsCount = parts.Count,
            Hops = hops,
            Origin = origin,
            Election = election,
        };
        (envelope.Number, envelope.Name) = MessageTypeNames.Split(type);
        Write(ref writer, envelope);
    }

    /// <summary>
    /// Writes a message in the short form, prefixed with its length. The short form is for messages that share a frame or a datagram. It omits default
    /// values, and values that the header of the frame or datagram already contains. The length includes the bytes that the caller appends.
    /// </summary>
    public static void WriteShort(
        ref WireWriter writer, MessageMode mode, int type, in MessagePayload payload, ulong created, TimeSpan timeout, int appendedBytes = 0, int hops = 0)
    {
        var milliseconds = timeout == MessageLimits.DefaultTimeout ? 0 : (int)Math.Max(1, timeout.TotalMilliseconds);
        var (number, name) = MessageTypeNames.Split(type);
        var sizeOfHops = hops == 0 ? 0 : SizeOf(hops) + 1; // its key has two bytes
        writer.Varint(
            (ulong)(SizeOf(mode == MessageMode.Request ? (int)mode : 0) + SizeOf(number) + SizeOf((int)payload.Kind) + SizeOf(payload.CompressorId)
                + SizeOf(milliseconds) + SizeOf(name) + sizeOfHops + appendedBytes
            + (created == 0 ? 0 : 1 + sizeof(ulong)) + 1 + WireWriter.SizeOfVarint((ulong)payload.Size) + payload.Size));
        writer.Number(ModeField, mode == MessageMode.Request ? (int)mode : 0);
        writer.Number(TypeField, number);
        writer.Number(NameField, name);
        writer.Number(CodecField, (int)payload.Kind);
        writer.Number(CompressionField, payload.CompressorId);
        writer.Number(TimeoutField, milliseconds);
        writer.Number(HopsField, hops);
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
        var isRead = TryParseSimple(source, ref envelope)
            || (TryRead(source, out envelope) && Agrees(envelope.Address.Sequence, sequence));
        envelope.Address = new DeliveryAddress(default, sequence);
        if (envelope.Mode == default)
        {
            envelope.Mode = mode;
        }

        if (envelope.CreatedTicks == 0)
        {
            envelope.CreatedTicks = created;
        }

        return isRead && envelope.IsValid;

        static bool Agrees(ulong written, ulong implied) => written == 0 || written == implied;
    }

    /// <summary>Whether a message begins with the given type. Only names, and numbers below 16 384, are recognised.</summary>
    public static bool StartsWithType(ReadOnlySpan<byte> source, int type) => TryReadSmallField(ref source, TypeField, WireType.Varint, out var found)
        && (found == MessageTypeNames.Placeholder ? ReadName(ref source) : found) == type;

    /// <summary>Reads a message that has its own address.</summary>
    public static bool TryReadLong(ReadOnlySpan<byte> source, out Envelope envelope) => TryRead(source, out envelope) && envelope.IsValid;

    /// <summary>
    /// The fast path for the most common message, which has only a type, a codec and a payload. It takes a third of the time of <see cref="TryRead"/>.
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

        envelope.Number = type;
        envelope.Name = name;
        envelope.Codec = codec;
        envelope.Payload = source;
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

    private readonly bool IsValid =>
        Address.Sequence != 0
        && Mode <= MessageMode.Request
        && Number <= MessageTypeNumber.Max
        && CreatedTicks <= (ulong)DateTime.MaxValue.Ticks
        && (PartsCount == 0 || Mode != MessageMode.BestEffort);
}
