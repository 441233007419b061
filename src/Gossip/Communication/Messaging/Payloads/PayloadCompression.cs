using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// Compresses outgoing payloads and decompresses received ones. A payload is compressed only if its targets support the compressor and the saving is
/// large enough. The uncompressed size precedes the compressed bytes, and is checked before memory is allocated.
/// </summary>
internal sealed class PayloadCompression
{
    /// <summary>
    /// The key of the system metadata entry in which a node announces its compressors other than Brotli. The value has one id byte per compressor.
    /// </summary>
    public const string MetadataKey = "compressions";

    public const int None = 0;

    private const int SizePrefixLength = sizeof(int);

    /// <summary>Compression must save at least one eighth of the payload. A smaller saving is not worth the cost of decompression.</summary>
    private const int MinSavingDivisor = 8;

    private readonly ImmutableArray<IPayloadCompressor> _preferred;
    private readonly FrozenDictionary<int, IPayloadCompressor> _known;
    private readonly int _threshold;
    private readonly SizeLimit _maxInflated;

    public PayloadCompression(MessagingOptions options)
    {
        _preferred = [.. options.Compressors];
        _known = _preferred.Append(BrotliCompressor.Default)
            .DistinctBy(static compressor => compressor.Id)
            .ToFrozenDictionary(static compressor => compressor.Id);
        _threshold = options.CompressAbove;
        _maxInflated = options.MaxInflatedSize is { } size ? new SizeLimit(size, nameof(options.MaxInflatedSize)) : options.MessageSizeLimit;
        AnnouncedIds = [.. _known.Keys.Where(static id => id != BrotliCompressor.BrotliId).Order().Select(static id => (byte)id)];
    }

    /// <summary>The ids of the compressors to announce. Brotli is left out, because every node supports it.</summary>
    public ImmutableArray<byte> AnnouncedIds { get; }

    /// <summary>Compresses a payload for one node. <paramref name="to"/> is null for a client, whose compressors are unknown.</summary>
    public MessagePayload CompressFor(ClusterMember? to, in MessagePayload payload) =>
        ShouldCompress(payload) ? Compress(SelectCompressor(to), payload) : payload;

    /// <summary>Compresses a payload once for several nodes.</summary>
    public MessagePayload CompressFor(ReadOnlySpan<Target.Recipient> to, in MessagePayload payload) =>
        ShouldCompress(payload) ? Compress(SelectCompressor([.. to]), payload) : payload;

    /// <summary>Compresses a payload so that any member can read it, including members that join later. Only Brotli qualifies.</summary>
    public MessagePayload CompressForAll(in MessagePayload payload) =>
        ShouldCompress(payload) ? Compress(_preferred.FirstOrDefault(static compressor => compressor.Id == BrotliCompressor.BrotliId), payload) : payload;

    /// <summary>Whether this node tries to compress a payload.</summary>
    public bool ShouldCompress(in MessagePayload payload) => !_preferred.IsEmpty && payload.Size > _threshold;

    public bool IsKnown(int compression) => compression == None || _known.ContainsKey(compression);

    /// <summary>Gets the uncompressed size of a payload from its size prefix. The result is negative if the prefix is malformed.</summary>
    public static int GetUncompressedSize(int compression, ReadOnlySpan<byte> source)
    {
        if (compression == None)
        {
            return source.Length;
        }

        return BinaryPrimitives.TryReadInt32LittleEndian(source, out var size) ? size : -1;
    }

    /// <summary>
    /// Gets the number of bytes that a payload needs after decompression. The result is capped at the largest allowed decompressed size, because
    /// <see cref="TryDecode"/> refuses a larger payload.
    /// </summary>
    public int GetRequiredSize(int compression, ReadOnlySpan<byte> source) =>
        compression == None ? source.Length : Math.Clamp(GetUncompressedSize(compression, source), 0, _maxInflated.Bytes);

    /// <summary>Copies or decompresses a payload into new memory.</summary>
    public bool TryDecode(int compression, ReadOnlySpan<byte> source, [NotNullWhen(true)] out byte[]? payload, [NotNullWhen(false)] out string? refusal)
    {
        payload = null;
        refusal = null;
        if (compression == None)
        {
            payload = ByteCopy.Of(source);
            return true;
        }

        var size = GetUncompressedSize(compression, source);
        if (size < 0 || size > _maxInflated.Bytes)
        {
            refusal = size < 0 ? Refusal.Malformed : $"{Refusal.DecompressedTooLargePrefix} {size} bytes, but the receiver's {_maxInflated}";
            return false;
        }

        // Decompress into a pooled buffer, so that small malformed payloads that claim a large size do not each allocate that much memory.
        using var buffer = new RentedBuffer(size);
        if (TryDecompress(_known[compression], source[SizePrefixLength..], buffer.Bytes.AsSpan(0, size)))
        {
            payload = buffer.Bytes.AsSpan(0, size).ToArray();
            return true;
        }

        refusal = Refusal.Malformed;
        return false;
    }

    private static bool TryDecompress(IPayloadCompressor compressor, ReadOnlySpan<byte> source, Span<byte> payload)
    {
        try
        {
            return compressor.TryDecompress(source, payload);
        }
        catch (Exception)
        {
            return false; // a custom compressor may throw on malformed input, which must not end the read loop
        }
    }

    private static bool IsSupportedBy(ClusterMember? member, int compression) =>
        compression == BrotliCompressor.BrotliId
        || (member?.SystemMetadata.TryGetValue(MetadataKey, out MetadataValue reported) == true && reported.TryGet(out byte[]? ids)
            && ids?.Contains((byte)compression) == true);

    private static MessagePayload Compress(IPayloadCompressor? compressor, in MessagePayload payload)
    {
        if (compressor is null)
        {
            return payload;
        }

        var limit = payload.Size - (payload.Size / MinSavingDivisor);
        using var buffer = new RentedBuffer(limit);
        try
        {
            BinaryPrimitives.WriteInt32LittleEndian(buffer.Bytes, payload.Size);
            return compressor.TryCompress(payload.Encoded.Span, buffer.Bytes.AsSpan(SizePrefixLength, limit - SizePrefixLength), out var written)
                ? payload.WithBytes(compressor.Id, buffer.Bytes.AsSpan(0, SizePrefixLength + written).ToArray())
                : payload;
        }
        catch (Exception)
        {
            return payload; // send it uncompressed; for a reply, there would be no caller to handle the exception
        }
    }

    // The lambdas have their own methods. Inside CompressFor, their closures would be allocated on every call, even without compression.
    private IPayloadCompressor? SelectCompressor(ClusterMember? to) => _preferred.FirstOrDefault(compressor => IsSupportedBy(to, compressor.Id));

    private IPayloadCompressor? SelectCompressor(ImmutableArray<Target.Recipient> to) =>
        _preferred.FirstOrDefault(compressor => to.All(recipient => recipient.IsLocal || IsSupportedBy(recipient.Member, compressor.Id)));
}
