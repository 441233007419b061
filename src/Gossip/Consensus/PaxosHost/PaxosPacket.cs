using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.PaxosHost;

/// <summary>
/// Encodes and decodes the packets of the Paxos protocol. A packet has the common header, followed by one message and the generation of the
/// node that made the request. The generation lets a restarted node ignore answers to requests from before its restart.
/// </summary>
internal static class PaxosPacket
{
    private const int GenerationField = 1;
    private const int BodyField = 2;

    /// <summary>Further messages of the same kind and generation.</summary>
    private const int FurtherBodyField = 3;

    /// <summary>The id of a packet that may also take the <see cref="PaxosBypass"/>.</summary>
    private const int IdField = 4;

    /// <summary>The maximum overhead of a further message in bytes.</summary>
    private const int FurtherFraming = 6;

    /// <summary>The maximum overhead in bytes: the packet header, the generation, and the fields' keys and lengths.</summary>
    private const int Framing = PacketHeader.Size + 64;

    public static byte[] Write(in PacketHeader header, MessageKind kind, ulong generation, params ReadOnlySpan<ArraySegment<byte>> bodies)
    {
        using var buffer = new RentedBuffer(SizeBound(bodies));
        return Write(buffer.Bytes, header, kind, generation, id: 0, bodies).ToArray();
    }

    public static int SizeBound(ReadOnlySpan<ArraySegment<byte>> bodies)
    {
        var size = Framing;
        foreach (var body in bodies)
        {
            size += body.Count + FurtherFraming;
        }

        return size;
    }

    /// <summary>Writes a packet into a buffer of at least <see cref="SizeBound"/> bytes.</summary>
    public static ReadOnlySpan<byte> Write(
        Span<byte> buffer, in PacketHeader header, MessageKind kind, ulong generation, ulong id, ReadOnlySpan<ArraySegment<byte>> bodies)
    {
        header.Write(buffer);
        var writer = new WireWriter(buffer);
        writer.Skip(PacketHeader.Size);
        var mark = writer.Begin((int)kind);
        writer.Number(GenerationField, generation);
        for (var i = 0; i < bodies.Length; i++)
        {
            writer.Bytes(i == 0 ? BodyField : FurtherBodyField, bodies[i]);
        }

        writer.Number(IdField, id);
        writer.End(mark);
        return buffer[..writer.Position];
    }

    /// <summary>Reads the further messages of a packet that <see cref="TryRead"/> has accepted. Returns null if there are none.</summary>
    public static List<T>? ReadFurther<T>(ReadOnlySpan<byte> packet, Func<ReadOnlySpan<byte>, T?> read)
        where T : class
    {
        var reader = new WireReader(packet[PacketHeader.Size..]);
        var inner = new WireReader(reader.Next() ? reader.Bytes : default);
        List<T>? messages = null;
        while (inner.Next())
        {
            if (inner.Field == FurtherBodyField && read(inner.Bytes) is { } message)
            {
                messages ??= [];
                messages.Add(message);
            }
        }

        return messages;
    }

    /// <summary>Gets the kind of the message without reading the rest.</summary>
    public static MessageKind KindOf(ReadOnlySpan<byte> packet)
    {
        var reader = new WireReader(packet[PacketHeader.Size..]);
        return reader.Next() ? (MessageKind)reader.Field : MessageKind.None;
    }

    /// <summary>Reads the message of a packet. Returns false unless the packet holds exactly one well-formed message.</summary>
    public static bool TryRead(ReadOnlySpan<byte> packet, out MessageKind kind, out ulong generation, out ReadOnlySpan<byte> body, out ulong id)
    {
        id = 0;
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
                case IdField:
                    inner.Read(ref id);
                    break;
                case BodyField:
                    body = inner.Bytes;
                    break;
            }
        }

        return !inner.Malformed && !reader.Next() && !reader.Malformed;
    }
}
