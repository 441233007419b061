using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Gossip.Wire;

namespace Gossip.Security;

/// <summary>
/// Binds encrypted packets to one cluster. The cluster name and the service id go into each derived key, and are authenticated with each packet. The packet
/// header alone would not be enough, because it holds only a 64-bit hash of these two names.
/// </summary>
internal sealed class SealScope
{
    private const int MaxLabelSize = 32;

    private readonly byte[] _names;
    private readonly byte[] _salt;

    public SealScope(string clusterName, string serviceId)
    {
        _names = Encoding.UTF8.GetBytes($"{clusterName}\0{serviceId}");
        _salt = SHA256.HashData(_names);
    }

    /// <summary>The size of the associated data in bytes. The cluster name and the service id are short, so callers allocate the data on the stack.</summary>
    public int AssociatedDataSize => PacketHeader.Size + _names.Length;

    /// <summary>
    /// Writes the data that a packet's authentication tag covers in addition to the body. That is the header as sent, the cluster name and the service id.
    /// </summary>
    public void WriteAssociatedData(ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        packet[..PacketHeader.Size].CopyTo(destination);
        _names.CopyTo(destination[PacketHeader.Size..]);
    }

    /// <summary>
    /// Derives the cipher for the packets that one sender sends on one path (datagrams or connections), with HKDF-SHA256 (RFC 5869). Each combination of
    /// node, generation, boot number (a random number per start) and path gets its own key. A simple counter therefore gives unique nonces, without any
    /// coordination between nodes.
    /// </summary>
    public SealCipher Derive(RingKey key, SealPath path, in NodeInstance sender, uint bootNumber)
    {
        var label = Label(key.Cipher);
        Span<byte> info = stackalloc byte[MaxLabelSize + sizeof(SealPath) + NodeId.Size + sizeof(ulong) + SealFormat.BootNumberSize];
        info = info[..^(MaxLabelSize - label.Length)];
        label.CopyTo(info);
        var rest = info[label.Length..];
        rest[0] = (byte)path;
        rest = rest[sizeof(SealPath)..];
        sender.Id.Write(rest);
        rest = rest[NodeId.Size..];
        BinaryPrimitives.WriteUInt64BigEndian(rest, sender.Generation);
        BinaryPrimitives.WriteUInt32BigEndian(rest[sizeof(ulong)..], bootNumber);

        Span<byte> derived = stackalloc byte[SealCipher.KeySize];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key.Bytes, derived, _salt, info);
        try
        {
            return SealCipher.Create(key.Cipher, derived);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(derived);
        }
    }

    /// <summary>Gets the label that binds the cipher into each derived key, so that no key is used with two ciphers.</summary>
    private static ReadOnlySpan<byte> Label(GossipCipher cipher) => cipher == GossipCipher.Aes256Gcm ? "gossip-seal-1"u8 : "gossip-seal-1-chacha20-poly1305"u8;
}
