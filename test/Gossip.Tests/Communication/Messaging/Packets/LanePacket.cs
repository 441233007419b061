using Gossip.Messaging;
using Gossip.Wire;

namespace Gossip.Tests;

/// <summary>Writes the first frame of a lane by hand. Its receiver reads it if the sender has had no lane with that number or a higher one.</summary>
internal static class LanePacket
{
    private const int Room = 1000;

    public static byte[] Of(in PacketHeader header, NodeInstance target, ReadOnlySpan<byte> messages, ulong lane = 1)
    {
        var packet = new byte[LaneFrame.HeaderRoom];
        var writer = new WireWriter(packet.AsSpan(DataPacket.Begin(packet, header)));
        new LaneHeader { Target = target, Lane = lane, Number = 1, Stamp = 1, FirstCall = 1 }.Write(ref writer);
        return [.. packet.AsSpan(0, PacketHeader.Size + writer.Position), .. messages];
    }

    public static byte[] Call(ReadOnlyMemory<byte> envelope)
    {
        var message = new LaneMessage(envelope);
        var bytes = new byte[message.SizeBound];
        return bytes[..message.Write(bytes, created: 0)];
    }

    public static byte[] Receipt(ulong sequence, in Answer answer)
    {
        var bytes = new byte[Room];
        return bytes[..DataPacket.AppendAnswer(bytes, MessageKind.Receipt, new DeliveryAddress(default, sequence), answer)];
    }

    public static byte[] Cancel(ulong sequence)
    {
        var bytes = new byte[Room];
        return bytes[..DataPacket.AppendCancel(bytes, new DeliveryAddress(default, sequence))];
    }

    public static bool Has(ReadOnlySpan<byte> packet, MessageKind kind)
    {
        for (var reader = new WireReader(packet[PacketHeader.Size..]); reader.Next();)
        {
            if (reader.Field == (int)kind)
            {
                return true;
            }
        }

        return false;
    }
}
