using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Writes whole packets of messages: the packet header, then one or more messages.</summary>
internal static class DataPacket
{
    /// <summary>The largest overhead of a packet with one message, in bytes: the packet header, plus the message's field key and length.</summary>
    public const int MaxFraming = PacketHeader.Size + 16;

    public static int WriteEnvelope(Span<byte> packet, in PacketHeader header, in DeliveryAddress address, ReadOnlySpan<byte> body)
    {
        // The length is known before the body is written, so a large body need not be moved to make room for its length.
        Span<byte> prefix = stackalloc byte[DeliveryAddress.MaxSize];
        var prefixWriter = new WireWriter(prefix);
        DeliveryAddress.Write(ref prefixWriter, address);

        var writer = new WireWriter(packet[Begin(packet, header)..]);
        writer.Key((int)MessageKind.Envelope, WireType.Bytes);
        writer.Varint((ulong)(prefixWriter.Position + body.Length));
        writer.Raw(prefixWriter.Written);
        writer.Raw(body);
        return PacketHeader.Size + writer.Position;
    }

    /// <summary>Writes the packet header. Returns the position of the first message.</summary>
    public static int Begin(Span<byte> packet, in PacketHeader header)
    {
        header.Write(packet);
        return PacketHeader.Size;
    }

    /// <summary>
    /// Appends a receipt (the acknowledgement of a reliable message) or a reply to a packet. Returns the number of bytes written. A receipt can cover
    /// <paramref name="count"/> consecutive messages, starting at the sequence number in <paramref name="address"/>.
    /// </summary>
    public static int AppendAnswer(Span<byte> destination, MessageKind kind, in DeliveryAddress address, in Answer answer, int count = 1)
    {
        var writer = new WireWriter(destination);
        AnswerFields.Write(ref writer, (int)kind, AnswerFields.Of(kind, address, answer, count));
        return writer.Position;
    }

    /// <summary>Appends the cancellation of a request to a packet. Returns the number of bytes written.</summary>
    public static int AppendCancel(Span<byte> destination, in DeliveryAddress address)
    {
        var writer = new WireWriter(destination);
        DeliveryAddress.Write(ref writer, (int)MessageKind.Cancel, address);
        return writer.Position;
    }
}
