using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Wraps a complete packet that one member sends to another through a third member, the relay. The relay reads only the header of the inner packet.
/// </summary>
[WireMessage(IsDescribed = true)]
internal ref partial struct RelayFrame
{
    /// <summary>The maximum number of bytes that wrapping adds to a packet.</summary>
    public const int Overhead = DataPacket.MaxFraming + DeliveryAddress.MaxSize;

    /// <summary>The node id and generation of the final recipient.</summary>
    [Field(1, Generation = 2)]
    public NodeInstance Target { get; init; }

    [Field(3, SkipsOtherTypes = true)]
    public ReadOnlySpan<byte> Packet { get; init; }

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

        if (!TryRead(outer.Bytes, out frame) || !PacketHeader.TryRead(frame.Packet, out var header) || header.Kind != PacketKind.Data)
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
        Write(ref writer, (int)kind, new RelayFrame { Target = target, Packet = packet });
        return PacketHeader.Size + writer.Position;
    }
}
