using Gossip.Messaging;
using Gossip.Wire;

namespace Gossip.Tests;

/// <summary>A cancellation without a lane, as 0.12 sends it.</summary>
internal static class CancelPacket
{
    public static int Write(Span<byte> packet, in PacketHeader header, in DeliveryAddress address)
    {
        var start = DataPacket.Begin(packet, header);
        return start + DataPacket.AppendCancel(packet[start..], address);
    }
}
