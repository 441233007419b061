using System.Buffers.Binary;

namespace Gossip.World;

/// <summary>The payload of all messages, requests and publications of the simulated users.</summary>
/// <param name="Number">Identifies the message.</param>
/// <param name="Work">The time that its handler takes.</param>
/// <param name="Fails">Whether its handler throws after that time.</param>
internal readonly record struct SimulatedMessage(long Number, TimeSpan Work, bool Fails)
{
    private const int Size = (2 * sizeof(long)) + 1;

    public static SimulatedMessage Read(MessageContext context)
    {
        var bytes = context.ReadBytes().Span;
        return new(
            BinaryPrimitives.ReadInt64LittleEndian(bytes),
            TimeSpan.FromTicks(BinaryPrimitives.ReadInt64LittleEndian(bytes[sizeof(long)..])),
            bytes[Size - 1] != 0);
    }

    /// <param name="filling">The number of additional bytes.</param>
    public MessagePayload ToPayload(int filling = 0)
    {
        var bytes = new byte[Size + filling];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Number);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(sizeof(long)), Work.Ticks);
        bytes[Size - 1] = Fails ? (byte)1 : (byte)0;
        return MessagePayload.FromBytes(bytes);
    }
}
