using Gossip.Wire;

namespace Gossip.Silos;

/// <summary>The body of a packet of the kind <see cref="PacketKind.Liveness"/>. A receiver ignores a message without a field that it knows.</summary>
/// <param name="To">The process that the message is for. Another process at the same address ignores it.</param>
/// <param name="IsQuestion">Whether the sender wants an answer on this connection.</param>
/// <param name="SeenPort">In an answer: the TCP port from which the question has come.</param>
/// <param name="ResetsAtExit">In an answer: whether the sender's system resets the connections of an ended process, as Windows does.</param>
/// <param name="IsDeathNotice">Whether Orleans' table, as the sender knows it, lists the receiver's silo as dead.</param>
/// <param name="SeesMark">In an answer: whether the connection has arrived with the <see cref="Transport.MssMarker"/>.</param>
[WireMessage]
internal sealed partial record LivenessMessage(
    [Field(1)] NodeInstance To,
    [Field(2)] bool IsQuestion = false,
    [Field(3)] int SeenPort = 0,
    [Field(4)] bool ResetsAtExit = false,
    [Field(5)] bool IsDeathNotice = false,
    [Field(6)] bool SeesMark = false)
{
    public byte[] ToPacket(PacketHeader header)
    {
        var body = WireEncoding.Encode(this, Write);
        var packet = new byte[PacketHeader.Size + body.Length];
        (header with { Kind = PacketKind.Liveness }).Write(packet);
        body.CopyTo(packet.AsMemory(PacketHeader.Size));
        return packet;
    }
}
