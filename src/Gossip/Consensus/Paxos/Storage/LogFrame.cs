using System.Buffers.Binary;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// The format of one write to the log: length, sequence number and checksum, followed by the records. Each write starts only after the previous one is
/// durable, so a crash can damage only the last frame.
/// </summary>
internal static class LogFrame
{
    public const int HeaderSize = sizeof(int) + sizeof(long) + sizeof(uint);

    private const int SequenceOffset = sizeof(int);
    private const int ChecksumOffset = SequenceOffset + sizeof(long);

    public static byte[] Encode(long sequence, ReadOnlySpan<byte> payload)
    {
        var frame = new byte[HeaderSize + payload.Length];
        WriteHeader(frame, sequence, payload);
        payload.CopyTo(frame.AsSpan(HeaderSize));
        return frame;
    }

    public static void WriteHeader(Span<byte> header, long sequence, ReadOnlySpan<byte> payload)
    {
        BinaryPrimitives.WriteInt32LittleEndian(header, payload.Length);
        BinaryPrimitives.WriteInt64LittleEndian(header[SequenceOffset..], sequence);
        BinaryPrimitives.WriteUInt32LittleEndian(header[ChecksumOffset..], Checksum(header, payload));
    }

    /// <summary>Gets the size, with the header, of a frame at the start of the bytes, without validating the frame.</summary>
    public static long PeekSize(ReadOnlySpan<byte> bytes) => HeaderSize + (long)BinaryPrimitives.ReadUInt32LittleEndian(bytes);

    /// <summary>Gets the sequence number of a frame at the start of the bytes, without validating the frame.</summary>
    public static long PeekSequence(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64LittleEndian(bytes[SequenceOffset..]);

    /// <summary>Reads the frame at the start of the bytes. Returns false when it is incomplete or damaged.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out long sequence, out ReadOnlySpan<byte> payload)
    {
        sequence = 0;
        payload = default;
        if (bytes.Length < HeaderSize)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes);
        if (length < 0 || length > bytes.Length - HeaderSize)
        {
            return false;
        }

        var frame = bytes[..(HeaderSize + length)];
        if (BinaryPrimitives.ReadUInt32LittleEndian(frame[ChecksumOffset..]) != Checksum(frame, frame[HeaderSize..]))
        {
            return false;
        }

        sequence = BinaryPrimitives.ReadInt64LittleEndian(frame[SequenceOffset..]);
        payload = frame[HeaderSize..];
        return true;
    }

    /// <summary>Computes CRC-32C (Castagnoli 1993) over the frame, excluding the checksum field.</summary>
    private static uint Checksum(ReadOnlySpan<byte> header, ReadOnlySpan<byte> payload) => Crc32C.Append(Crc32C.Append(0, header[..ChecksumOffset]), payload);
}
