using Gossip.Wire;

namespace Gossip.Simulation;

/// <summary>Decides whether a message to a node is removed from its packet.</summary>
internal delegate bool MessageFilter(MessageKind kind, ReadOnlySpan<byte> body, int to);

/// <summary>Removes single messages from packets.</summary>
internal static class PacketFilter
{
    public static PacketTamper Discarding(MessageFilter discards) => (_, to, packet) =>
    {
        if (!Finds(packet, to, discards))
        {
            return packet;
        }

        var writer = new WireWriter(new byte[packet.Length]);
        writer.Raw(packet[..PacketHeader.Size]);
        var reader = new WireReader(packet[PacketHeader.Size..]);
        while (reader.Next())
        {
            if (!discards((MessageKind)reader.Field, reader.Bytes, to))
            {
                writer.Bytes(reader.Field, reader.Bytes);
            }
        }

        return writer.Written.ToArray();
    };

    private static bool Finds(ReadOnlySpan<byte> packet, int to, MessageFilter discards)
    {
        var reader = new WireReader(packet[PacketHeader.Size..]);
        while (reader.Next())
        {
            if (discards((MessageKind)reader.Field, reader.Bytes, to))
            {
                return true;
            }
        }

        return false;
    }
}
