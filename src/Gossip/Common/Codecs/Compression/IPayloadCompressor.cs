namespace Gossip;

/// <summary>
/// Compresses and decompresses payloads. To use a compressor on a node, add it to <see cref="MessagingOptions.Compressors"/>. Nodes tell each other which
/// compressors they have, and use only those that the receiver has. Implementations must be thread-safe.
/// </summary>
public interface IPayloadCompressor
{
    /// <summary>
    /// Gets the number that identifies the compressor in messages. It must be the same on all nodes. 1 is Brotli, 2 is Snappy and 3 is Zstandard. For your own
    /// compressors, use numbers from 64 to 255.
    /// </summary>
    int Id { get; }

    /// <summary>Gets the name of the compressor, for errors and logs.</summary>
    string Name { get; }

    /// <summary>Compresses a payload.</summary>
    /// <param name="source">The payload.</param>
    /// <param name="destination">
    /// The buffer for the compressed payload. It is smaller than the original payload, because compression that saves no space is of no use.
    /// </param>
    /// <param name="written">The size of the compressed payload in bytes.</param>
    /// <returns>False if the result does not fit, in which case the payload is sent uncompressed. An exception is treated like false.</returns>
    bool TryCompress(ReadOnlySpan<byte> source, Span<byte> destination, out int written);

    /// <summary>Decompresses an untrusted payload. Do not allocate memory based on a size that is read from the payload.</summary>
    /// <param name="source">The compressed payload.</param>
    /// <param name="destination">The buffer for the payload. Its length is exactly the size of the original payload.</param>
    /// <returns>False if the bytes do not decompress to exactly the length of <paramref name="destination"/>. An exception is treated like false.</returns>
    bool TryDecompress(ReadOnlySpan<byte> source, Span<byte> destination);
}
