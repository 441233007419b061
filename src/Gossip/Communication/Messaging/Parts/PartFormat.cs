using System.Buffers.Binary;

namespace Gossip.Messaging;

/// <summary>
/// The payload of a request that carries one part of a large message: the id of the message's <see cref="PartList"/> (8 bytes), the part's index (4
/// bytes), then the part's bytes. Both numbers are little-endian.
/// </summary>
internal static class PartFormat
{
    /// <summary>The message type of a request that carries a part.</summary>
    public const int Type = 24;

    /// <summary>The size of a part in bytes. It is smaller than the largest frame, so that other messages on the connection are delayed less.</summary>
    public const int PartSize = 1 << 20;

    private const int IdSize = 8;
    private const int IndexSize = 4;

    public static MessagePayload Write(ulong id, int index, ReadOnlySpan<byte> part)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(IdSize + IndexSize + part.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, id);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(IdSize), index);
        part.CopyTo(bytes.AsSpan(IdSize + IndexSize));
        return MessagePayload.FromBytes(bytes);
    }

    /// <summary>
    /// Reads a part. Every part must be exactly <see cref="PartSize"/> bytes, because the remainder of a payload travels in the message itself.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> payload, out ulong id, out int index, out ReadOnlyMemory<byte> part)
    {
        id = 0;
        index = 0;
        part = default;
        if (payload.Length != IdSize + IndexSize + PartSize)
        {
            return false;
        }

        id = BinaryPrimitives.ReadUInt64LittleEndian(payload.Span);
        index = BinaryPrimitives.ReadInt32LittleEndian(payload.Span[IdSize..]);
        part = payload[(IdSize + IndexSize)..];
        return index >= 0;
    }
}
