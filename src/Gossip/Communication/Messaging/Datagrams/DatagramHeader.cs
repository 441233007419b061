using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>The fields that all best-effort messages in one datagram have in common. The messages follow it.</summary>
/// <param name="Target">The node that the messages are for, with its generation.</param>
/// <param name="Number">The sequence number of the datagram. The target uses it to drop duplicates.</param>
/// <param name="FirstMessage">The sequence number of the first message. Each later message has the next number.</param>
/// <param name="Created">The time at which the first message was sent, in UTC ticks.</param>
/// <remarks>Fields 1 to 3 and 12 are those of <see cref="DeliveryAddress"/>.</remarks>
[WireMessage(IsDescribed = true)]
[IgnoredField(12, typeof(ulong))]
internal readonly partial record struct DatagramHeader(
    [Field(1, Generation = 2, IsOptional = true)] NodeInstance Target,
    [Field(3, IsRequired = true)] ulong Number,
    [Field(4)] ulong FirstMessage,
    [Field(5, IsFixed = true)] ulong Created)
{
    public void Write(ref WireWriter writer) => Write(ref writer, (int)MessageKind.Datagram, this);
}
