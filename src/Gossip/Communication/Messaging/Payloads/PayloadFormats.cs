using System.Diagnostics.CodeAnalysis;

namespace Gossip.Messaging;

/// <summary>The codecs and compressors that this node supports. A payload that needs any other is refused, and the refusal gives the missing id.</summary>
internal sealed class PayloadFormats(MessageTypeRegistry types, PayloadCompression compression)
{
    public PayloadCompression Compression => compression;

    /// <summary>Gets the reason to refuse an encoding, or null if it is known.</summary>
    public string? FindRefusal(int codec, int compressionId)
    {
        if (!types.IsKnownCodec(codec))
        {
            return Refusal.UnknownCodec(codec);
        }

        return compression.IsKnown(compressionId) ? null : Refusal.UnknownCompression(compressionId);
    }

    /// <summary>Decodes a payload into new memory.</summary>
    /// <param name="codec">The codec.</param>
    /// <param name="compressionId">The compression.</param>
    /// <param name="source">The payload in the packet.</param>
    /// <param name="reassembled">The reassembled payload if the message was sent in parts, otherwise null. This method takes ownership of the array.</param>
    /// <param name="payload">The payload.</param>
    /// <param name="refusal">The reason for a failure.</param>
    public bool TryDecode(
        int codec, int compressionId, ReadOnlySpan<byte> source, byte[]? reassembled, out MessagePayload payload, [NotNullWhen(false)] out string? refusal)
    {
        payload = default;
        refusal = FindRefusal(codec, compressionId);
        if (refusal is not null)
        {
            return false;
        }

        var decoded = compressionId == PayloadCompression.None ? reassembled : null;
        if (decoded is null && !compression.TryDecode(compressionId, reassembled is null ? source : reassembled, out decoded, out refusal))
        {
            return false;
        }

        payload = BundleFormat.Open((PayloadKind)codec, decoded);
        return true;
    }
}
