using System.Globalization;
using System.Security.Cryptography;
using Gossip.Primitives;

namespace Gossip.Security;

/// <summary>A secret key with its cipher, and the id that identifies it in packets.</summary>
internal sealed class RingKey
{
    /// <summary>The size of generated keys in bytes, which is also the maximum key size.</summary>
    public const int Size = 32;

    public const int FingerprintSize = 16;

    private readonly byte[] _bytes;

    public RingKey(ReadOnlySpan<byte> bytes, GossipCipher cipher = GossipCipher.Aes256Gcm)
    {
        if (!IsValidSize(bytes.Length))
        {
            throw new ArgumentOutOfRangeException(nameof(bytes), bytes.Length, "A key has 16, 24 or 32 bytes.");
        }

        _bytes = bytes.ToArray();
        Cipher = cipher;
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        Hash(hash);
        Fingerprint = Bits128.Read(hash);
        Id = IdOf(Fingerprint);
    }

    public GossipCipher Cipher { get; }

    /// <summary>The id of the key in packet headers, which are not encrypted. Never 0, which marks plaintext packets.</summary>
    public byte Id { get; }

    /// <summary>
    /// A hash that identifies the key. Members exchange fingerprints in encrypted packets to compare their keys. The fingerprint of a random key reveals
    /// nothing about the key.
    /// </summary>
    public Bits128 Fingerprint { get; }

    public ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>
    /// Whether a size in bytes is valid for a key. The valid sizes are those of AES. Packets are always encrypted with 32-byte keys that are derived from
    /// this key.
    /// </summary>
    public static bool IsValidSize(int size) => size is 16 or 24 or Size;

    /// <summary>Gets a key's id, which is the first nonzero byte of its fingerprint.</summary>
    public static byte IdOf(Bits128 fingerprint)
    {
        Span<byte> bytes = stackalloc byte[FingerprintSize];
        fingerprint.Write(bytes);
        var firstNonZero = bytes.IndexOfAnyExcept((byte)0);
        return firstNonZero < 0 ? (byte)1 : bytes[firstNonZero];
    }

    /// <summary>Formats an id for users: two hexadecimal digits.</summary>
    public static string FormatId(byte id) => id.ToString("x2", CultureInfo.InvariantCulture);

    /// <summary>Reads a key in the format of <see cref="KeyText"/>.</summary>
    /// <exception cref="GossipKeyException">The text is malformed, or the platform does not support the cipher. The message never contains the key.</exception>
    public static RingKey Parse(string? text) => KeyText.Parse(text);

    /// <summary>Returns the id only, so that a key never gets into a log.</summary>
    public override string ToString() => FormatId(Id);

    /// <summary>Hashes the cipher's label together with the key bytes, so that the same bytes with different ciphers are different keys.</summary>
    private void Hash(Span<byte> hash)
    {
        var label = KeyText.Label(Cipher);
        Span<byte> input = stackalloc byte[label.Length + Size];
        label.CopyTo(input);
        _bytes.CopyTo(input[label.Length..]);
        input = input[..(label.Length + _bytes.Length)];
        SHA256.HashData(input, hash);
        CryptographicOperations.ZeroMemory(input);
    }
}
