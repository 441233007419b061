using System.Buffers.Binary;
using System.IO.Compression;
using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Compresses the subscriptions of a stream with DEFLATE (RFC 1951) and a preset dictionary. Most streams have one subscriber, so their state repeats little
/// within itself. It does repeat the stream's name, which is in the key, and bytes that all states have.
/// </summary>
/// <remarks>
/// .NET has no call for a preset dictionary. So the dictionary is compressed first, and that output is dropped. The reader puts it back as a stored block.
/// </remarks>
internal static class SubscriptionPacker
{
    /// <summary>The largest state before compression, which bounds what a damaged value can make a reader allocate.</summary>
    public const int MaxUnpackedBytes = 32 * 1024 * 1024;

    /// <summary>A stored block begins with a byte of flags, its length, and the complement of its length.</summary>
    private const int StoredHeaderBytes = 5;

    /// <summary>Each subscription rewrites the whole state, so a state above this size is compressed with less effort.</summary>
    private const int SmallBytes = 4096;

    private static readonly ZLibCompressionOptions Thorough = new() { CompressionLevel = 9 };
    private static readonly ZLibCompressionOptions Quick = new() { CompressionLevel = 2 };

    /// <summary>What Orleans writes around the names and ids of a producer and a subscriber. Stored values refer to it, so it never changes.</summary>
    private static readonly byte[] Common =
    [
        .. "sys.client127.0.0.1:11111@0000000"u8,
        .. Convert.FromHexString("E0E0210001E0E0E021010321204021" + "E0E0C101090301E0E0E0" + "E021204049" + "E0212020602028605E4129"),
        .. "sys.svc.stream.agent"u8,
        .. Convert.FromHexString("E0E02160" + "2020010321202040"),
    ];

    /// <exception cref="CoordinationLimitException">The state is larger than <see cref="MaxUnpackedBytes"/>.</exception>
    public static ReadOnlySpan<byte> Pack(GrainId grain, ReadOnlySpan<byte> state)
    {
        if (state.Length > MaxUnpackedBytes)
        {
            throw new CoordinationLimitException(
                $"The size in bytes of the subscriptions in {grain}", state.Length, MaxUnpackedBytes, "Use shorter filter data, or several streams.");
        }

        using var output = new MemoryStream();
        using (var deflate = new DeflateStream(output, state.Length <= SmallBytes ? Thorough : Quick, leaveOpen: true))
        {
            deflate.Write(DictionaryOf(grain));
            deflate.Flush(); // ends the block at a byte boundary, and keeps the window
            output.SetLength(0);
            deflate.Write(state);
        }

        return output.GetBuffer().AsSpan(0, (int)output.Length);
    }

    /// <exception cref="PayloadException">The value is damaged.</exception>
    public static ReadOnlyMemory<byte> Unpack(GrainId grain, ReadOnlySpan<byte> packed)
    {
        var dictionary = DictionaryOf(grain);
        byte[] input = [.. new byte[StoredHeaderBytes], .. dictionary, .. packed];
        BinaryPrimitives.WriteUInt16LittleEndian(input.AsSpan(1), (ushort)dictionary.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(input.AsSpan(3), (ushort)~dictionary.Length);

        using var deflate = new DeflateStream(new MemoryStream(input), CompressionMode.Decompress);
        using var output = new MemoryStream();
        Span<byte> part = stackalloc byte[SmallBytes];
        try
        {
            for (int count; (count = deflate.Read(part)) > 0;)
            {
                output.Write(part[..count]);
                if (output.Length - dictionary.Length > MaxUnpackedBytes)
                {
                    throw new InvalidDataException($"The value holds more than {MaxUnpackedBytes} bytes.");
                }
            }
        }
        catch (InvalidDataException e)
        {
            throw new PayloadException($"The stored subscriptions in {grain} are damaged. Restore the entry from a backup.", e);
        }

        return output.GetBuffer().AsMemory(dictionary.Length..(int)output.Length);
    }

    /// <summary>The grain's key is the name of the stream. A longer one than the store accepts is cut, so that it fits a stored block.</summary>
    private static byte[] DictionaryOf(GrainId grain)
    {
        var key = grain.Key.AsSpan();
        return [.. Common, .. key[..Math.Min(key.Length, SmallBytes)]];
    }
}
