using Gossip.Messaging;
using Gossip.Wire;

namespace Gossip.Tests;

/// <summary>Writes a packet with one of the messages that a lane carries, to test its bytes.</summary>
internal static class SinglePacket
{
    public static int WriteCancel(Span<byte> packet, in PacketHeader header, in DeliveryAddress address)
    {
        var start = DataPacket.Begin(packet, header);
        return start + DataPacket.AppendCancel(packet[start..], address);
    }

    public static int WriteAnswer(Span<byte> packet, in PacketHeader header, MessageKind kind, in DeliveryAddress address, in Answer answer)
    {
        var start = DataPacket.Begin(packet, header);
        return start + DataPacket.AppendAnswer(packet[start..], kind, address, answer);
    }
}
