using System.IO.Compression;

namespace Gossip;

/// <summary>The compression of a stream. The numeric values are part of the wire format.</summary>
public enum StreamCompression
{
    /// <summary>No compression.</summary>
    None = 0,

    /// <summary>Brotli (RFC 7932). It compresses better than Deflate.</summary>
    Brotli = 1,

    /// <summary>Deflate (RFC 1951), without a header. It is faster than Brotli.</summary>
    Deflate = 2,
}

internal static class StreamCompressionExtensions
{
    public static bool IsKnown(this StreamCompression compression) => compression is >= StreamCompression.None and <= StreamCompression.Deflate;

    /// <summary>Returns a stream that compresses everything written to it. It uses the fastest level, which is meant for data in transit.</summary>
    public static Stream Compress(this StreamCompression compression, Stream destination) => compression == StreamCompression.Brotli
        ? new BrotliStream(destination, CompressionLevel.Fastest, leaveOpen: true)
        : new DeflateStream(destination, CompressionLevel.Fastest, leaveOpen: true);

    /// <summary>Returns a stream that decompresses what is read from it. It decompresses no more than its reader asks for.</summary>
    public static Stream Decompress(this StreamCompression compression, Stream source) => compression == StreamCompression.Brotli
        ? new BrotliStream(source, CompressionMode.Decompress, leaveOpen: true)
        : new DeflateStream(source, CompressionMode.Decompress, leaveOpen: true);
}
