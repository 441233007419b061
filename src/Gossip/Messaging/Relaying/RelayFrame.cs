using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Wraps a complete packet that one member sends to another through a third member, the relay. The relay reads only the header of the inner packet.
/// </summary>
internal ref struct RelayFrame
{
    /// <summary>The maximum number of bytes that wrapping adds to a packet.</summary>
    public const int Overhead = DataPacket.MaxFraming + DeliveryAddress.MaxSize;

    private const int TargetField = 1;
    private const int GenerationField = 2;
    private const int PacketField = 3;

    private NodeId _id;
    private ulong _generation;

    /// <summary>The node id and generation of the final recipient.</summary>
    public readonly NodeInstance Target => new(_id, _generation);

    public ReadOnlySpan<byte> Packet { get; private set; }

    /// <summary>The header of the inner packet, which names its original sender.</summary>
    public PacketHeader Header { get; private set; }

    /// <summary>Whether a packet is a relay packet, judging by the kind of its first message.</summary>
    public static bool IsRelayPacket(ReadOnlySpan<byte> packet)
    {
        var reader = new WireReader(packet[PacketHeader.Size..]);
        return reader.Next() && (MessageKind)reader.Field is MessageKind.Relay or MessageKind.Relayed or MessageKind.Returned;
    }

    public static bool TryRead(ReadOnlySpan<byte> packet, out MessageKind kind, out RelayFrame frame)
    {
        frame = default;
        var outer = new WireReader(packet[PacketHeader.Size..]);
        kind = outer.Next() ? (MessageKind)outer.Field : MessageKind.None;
        if (kind == MessageKind.None || outer.Type != WireType.Bytes)
        {
            return false;
        }

        var reader = new WireReader(outer.Bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case TargetField:
                    reader.Read(ref frame._id);
                    break;
                case GenerationField:
                    reader.Read(ref frame._generation);
                    break;
                case PacketField when reader.Type == WireType.Bytes:
                    frame.Packet = reader.Bytes;
                    break;
            }
        }

        if (reader.Malformed || !PacketHeader.TryRead(frame.Packet, out var header) || header.Kind != PacketKind.Data)
        {
            return false;
        }

        frame.Header = header;
        return true;
    }

    public static int Write(Span<byte> destination, in PacketHeader header, MessageKind kind, NodeInstance target, ReadOnlySpan<byte> packet)
    {
        header.Write(destination);
        var writer = new WireWriter(destination[PacketHeader.Size..]);
        var mark = writer.Begin((int)kind);
        writer.Id(TargetField, target.Id);
        writer.Number(GenerationField, target.Generation);
        writer.Bytes(PacketField, packet);
        writer.End(mark);
        return PacketHeader.Size + writer.Position;
    }
}
