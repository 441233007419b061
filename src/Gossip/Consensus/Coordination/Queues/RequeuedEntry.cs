using System.Buffers.Binary;

namespace Gossip.Coordination;

/// <summary>
/// An entry of a queue that stands for an earlier one, with only what is still undelivered. It is appended like any value, so the voters need no new
/// operation. Its last bytes name the place and the time of the original.
/// </summary>
/// <param name="Place">The version of the original, which orders the entry.</param>
/// <param name="QueuedAt">The <see cref="StoredEntry.QueuedAt"/> of the original.</param>
/// <param name="Value">The value without those bytes.</param>
internal readonly record struct RequeuedEntry(long Place, long QueuedAt, ReadOnlyMemory<byte> Value)
{
    public const int TrailerSize = (2 * sizeof(long)) + 4;

    /// <summary>No value in Orleans' format ends with it.</summary>
    private static ReadOnlySpan<byte> Mark => "GQC1"u8;

    /// <summary>Reads any entry of a queue. An original is its own copy.</summary>
    public static RequeuedEntry Of(StoredEntry entry)
    {
        var bytes = entry.Value.Span;
        if (bytes.Length < TrailerSize || !bytes.EndsWith(Mark))
        {
            return new(entry.Version, entry.QueuedAt, entry.Value);
        }

        var trailer = bytes[^TrailerSize..];
        var queuedAt = Math.Clamp(BinaryPrimitives.ReadInt64LittleEndian(trailer[sizeof(long)..]), 1, CoordinationLimits.MaxNumber);
        return new(BinaryPrimitives.ReadInt64LittleEndian(trailer), queuedAt, entry.Value[..^TrailerSize]);
    }

    public byte[] Encode()
    {
        byte[] bytes = [.. Value.Span, .. new byte[2 * sizeof(long)], .. Mark];
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(Value.Length), Place);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(Value.Length + sizeof(long)), QueuedAt);
        return bytes;
    }
}
