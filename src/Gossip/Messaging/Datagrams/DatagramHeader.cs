using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>The fields that all best-effort messages in one datagram have in common. The messages follow it.</summary>
/// <param name="Target">The node that the messages are for, with its generation.</param>
/// <param name="Number">The sequence number of the datagram. The target uses it to drop duplicates.</param>
/// <param name="FirstMessage">The sequence number of the first message. Each later message has the next number.</param>
/// <param name="Created">The time at which the first message was sent, in UTC ticks.</param>
internal readonly record struct DatagramHeader(NodeInstance Target, ulong Number, ulong FirstMessage, ulong Created)
{
    // Fields 1 to 3 are those of DeliveryAddress.
    private const int FirstMessageField = 4;
    private const int CreatedField = 5;

    public static bool TryRead(ReadOnlySpan<byte> source, out DatagramHeader header)
    {
        DeliveryAddress address = default;
        ulong first = 0, created = 0;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            if (!address.TryReadField(ref reader) && reader.Field is FirstMessageField or CreatedField)
            {
                reader.Read(ref reader.Field == CreatedField ? ref created : ref first);
            }
        }

        header = new DatagramHeader(address.Target, address.Sequence, first, created);
        return !reader.Malformed && header.Number != 0;
    }

    public void Write(ref WireWriter writer)
    {
        var mark = writer.Begin((int)MessageKind.Datagram);
        new DeliveryAddress(Target, Number).Write(ref writer);
        writer.Number(FirstMessageField, FirstMessage);
        writer.Fixed64(CreatedField, Created);
        writer.End(mark);
    }
}
