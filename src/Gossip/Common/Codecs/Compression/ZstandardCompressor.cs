using System.IO.Compression;

namespace Gossip;

/// <summary>Compresses payloads with Zstandard (RFC 8878), which is faster than Brotli. Add it on the sender and on the receiver.</summary>
public sealed class ZstandardCompressor : IPayloadCompressor
{
    /// <summary>This level suits compression on the fly.</summary>
    private const int Quality = 1;

    /// <summary>The base-2 logarithm of the window size, which then covers the largest frame.</summary>
    private const int Window = 22;

    private ZstandardCompressor()
    {
    }

    /// <summary>Gets the compressor.</summary>
    public static ZstandardCompressor Default { get; } = new();

    /// <inheritdoc/>
    public int Id => 3;

    /// <inheritdoc/>
    public string Name => "zstandard";

    /// <inheritdoc/>
    public bool TryCompress(ReadOnlySpan<byte> source, Span<byte> destination, out int written) =>
        ZstandardEncoder.TryCompress(source, destination, out written, Quality, Window);

    /// <inheritdoc/>
    public bool TryDecompress(ReadOnlySpan<byte> source, Span<byte> destination) =>
        ZstandardDecoder.TryDecompress(source, destination, out var written) && written == destination.Length;
}
