using System.IO.Compression;

namespace Gossip;

/// <summary>Compresses payloads with Brotli (RFC 7932). Every node can decompress them.</summary>
public sealed class BrotliCompressor : IPayloadCompressor
{
    /// <summary>The number that identifies this compressor in messages.</summary>
    internal const int BrotliId = 1;

    /// <summary>The Brotli quality. This level suits compression on the fly; higher levels are many times slower.</summary>
    private const int Quality = 1;

    /// <summary>The base-2 logarithm of the window size. This is Brotli's default, and gives a window larger than most payloads.</summary>
    private const int Window = 22;

    private BrotliCompressor()
    {
    }

    /// <summary>Gets the compressor.</summary>
    public static BrotliCompressor Default { get; } = new();

    /// <inheritdoc/>
    public int Id => BrotliId;

    /// <inheritdoc/>
    public string Name => "brotli";

    /// <inheritdoc/>
    public bool TryCompress(ReadOnlySpan<byte> source, Span<byte> destination, out int written) =>
        BrotliEncoder.TryCompress(source, destination, out written, Quality, Window);

    /// <inheritdoc/>
    public bool TryDecompress(ReadOnlySpan<byte> source, Span<byte> destination) =>
        BrotliDecoder.TryDecompress(source, destination, out var written) && written == destination.Length;
}
