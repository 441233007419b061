using Gossip.Wire;

namespace Gossip.Registers;

/// <summary>
/// Encodes and decodes the packets of the agreement (consensus) protocol. A packet has the common header, followed by one message and the generation of the
/// node that made the request. The generation lets a restarted node ignore answers to requests from before its restart.
/// </summary>
internal static class AgreementPacket
{
    private const int GenerationField = 1;
    private const int BodyField = 2;

    /// <summary>The maximum overhead in bytes: the packet header, the generation, and the fields' keys and lengths.</summary>
    private const int Framing = PacketHeader.Size + 64;

    public static byte[] Write(in PacketHeader header, MessageKind kind, ulong generation, ReadOnlySpan<byte> body)
    {
        var packet = new byte[Framing + body.Length];
        header.Write(packet);
        var writer = new WireWriter(packet.AsSpan(PacketHeader.Size));
        Span<byte> prefix = stackalloc byte[Framing - PacketHeader.Size];
        var inner = new WireWriter(prefix);
        inner.Number(GenerationField, generation);
        inner.Key(BodyField, WireType.Bytes);
        inner.Varint((ulong)body.Length);
        writer.Key((int)kind, WireType.Bytes);
        writer.Varint((ulong)(inner.Position + body.Length));
        writer.Raw(inner.Written);
        writer.Raw(body);
        return packet[..(PacketHeader.Size + writer.Position)];
    }

    /// <summary>Gets the kind of the message without reading the rest.</summary>
    public static MessageKind KindOf(ReadOnlySpan<byte> packet)
    {
        var reader = new WireReader(packet[PacketHeader.Size..]);
        return reader.Next() ? (MessageKind)reader.Field : MessageKind.None;
    }

    /// <summary>Reads the message of a packet. Returns false unless the packet holds exactly one well-formed message.</summary>
    public static bool TryRead(ReadOnlySpan<byte> packet, out MessageKind kind, out ulong generation, out ReadOnlySpan<byte> body)
    {
        kind = MessageKind.None;
        generation = 0;
        body = default;
        var reader = new WireReader(packet[PacketHeader.Size..]);
        if (!reader.Next())
        {
            return false;
        }

        kind = (MessageKind)reader.Field;
        var inner = new WireReader(reader.Bytes);
        while (inner.Next())
        {
            switch (inner.Field)
            {
                case GenerationField:
                    inner.Read(ref generation);
                    break;
                case BodyField:
                    body = inner.Bytes;
                    break;
            }
        }

        return !inner.Malformed && !reader.Next() && !reader.Malformed;
    }
}
