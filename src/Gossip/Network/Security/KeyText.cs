using System.Buffers;
using System.Security.Cryptography;

namespace Gossip.Security;

/// <summary>
/// Reads and writes keys as text: 16, 24 or 32 bytes in base64 or hexadecimal digits. A key for a cipher other than AES-256-GCM begins with the name
/// of the cipher and a colon.
/// </summary>
internal static class KeyText
{
    private const char Separator = ':';
    private const string AesName = "aes-256-gcm";
    private const string ChaChaName = "chacha20-poly1305";
    private const int DigitsPerByte = 2;

    /// <summary>
    /// The white space and quotation marks that are trimmed from a key, because values from files and environment variables often include them.
    /// </summary>
    private const string TrimChars = " \t\r\n\"'";
    private static readonly SearchValues<char> HexadecimalDigits = SearchValues.Create("0123456789abcdefABCDEF");

    /// <summary>
    /// The prefix that is hashed before the bytes of a key, for its id and fingerprint. It is empty for AES-256-GCM. For other ciphers, the prefix plus the
    /// key is longer than any key alone. Two ciphers therefore never have the same hash input.
    /// </summary>
    public static ReadOnlySpan<byte> Label(GossipCipher cipher) => cipher == GossipCipher.Aes256Gcm ? [] : "gossip-key-chacha20-poly1305\0"u8;

    public static string Format(GossipCipher cipher, ReadOnlySpan<byte> bytes) =>
        (cipher == GossipCipher.Aes256Gcm ? "" : ChaChaName + Separator) + Convert.ToBase64String(bytes);

    /// <exception cref="GossipKeyException">The text is malformed, or the platform does not support the cipher. The message never contains the key.</exception>
    public static RingKey Parse(string? text)
    {
        var encoded = text.AsSpan().Trim(TrimChars);
        if (encoded.IsEmpty)
        {
            throw new GossipKeyException(
                "A key is empty, but needs 16, 24 or 32 bytes. If it comes from a variable or a file, check that the variable is set or the file has content.");
        }

        var cipher = GossipCipher.Aes256Gcm;
        if (encoded.IndexOf(Separator) is >= 0 and var end)
        {
            cipher = ReadCipher(encoded[..end].Trim());
            encoded = encoded[(end + 1)..].Trim();
        }

        if (SealCipher.FindProblem(cipher) is { } problem)
        {
            throw new GossipKeyException(problem);
        }

        Span<byte> bytes = stackalloc byte[RingKey.Size];
        try
        {
            return TryDecode(encoded, bytes, out var size)
                ? new RingKey(bytes[..size], cipher)
                : throw new GossipKeyException(
                    "A key is malformed. It must have 16, 24 or 32 bytes, in base64 (24, 32 or 44 characters) or hexadecimal (32, 48 or 64 digits). "
                    + "Generate one with GossipKeys.Generate() or 'openssl rand -base64 32'.");
        }
        finally
        {
            CryptographicOperations.ZeroMemory(bytes);
        }
    }

    private static GossipCipher ReadCipher(ReadOnlySpan<char> name)
    {
        if (name.Equals(AesName, StringComparison.OrdinalIgnoreCase))
        {
            return GossipCipher.Aes256Gcm;
        }

        if (name.Equals(ChaChaName, StringComparison.OrdinalIgnoreCase))
        {
            return GossipCipher.ChaCha20Poly1305;
        }

        throw new GossipKeyException(
            $"A key has an unknown cipher before its colon. Use '{ChaChaName}{Separator}' or '{AesName}{Separator}', or the key alone for AES-256-GCM.");
    }

    /// <summary>
    /// Decodes base64 without its trailing '=' padding, which some tools strip. Text that has only hexadecimal digits is refused, because it is probably a
    /// truncated hexadecimal key.
    /// </summary>
    private static bool TryDecodeUnpadded(ReadOnlySpan<char> text, Span<byte> bytes, out int size)
    {
        size = 0;
        Span<char> padded = stackalloc char[(RingKey.Size + 2) / 3 * 4];
        if (text.Length >= padded.Length || !text.ContainsAnyExcept(HexadecimalDigits))
        {
            return false;
        }

        padded.Fill('=');
        text.CopyTo(padded);
        var isKey = Convert.TryFromBase64Chars(padded[..((text.Length + 3) / 4 * 4)], bytes, out size) && RingKey.IsValidSize(size);
        padded.Clear();
        return isKey;
    }

    /// <summary>
    /// Decodes hexadecimal digits or base64. Text that is valid in both formats is read as hexadecimal. Only one in 10^15 random 24-byte keys has a base64
    /// text that looks hexadecimal.
    /// </summary>
    private static bool TryDecode(ReadOnlySpan<char> text, Span<byte> bytes, out int size)
    {
        if (RingKey.IsValidSize(text.Length / DigitsPerByte) && text.Length % DigitsPerByte == 0
            && Convert.FromHexString(text, bytes, out _, out size) == OperationStatus.Done)
        {
            return true;
        }

        return Convert.TryFromBase64Chars(text, bytes, out size) ? RingKey.IsValidSize(size) : TryDecodeUnpadded(text, bytes, out size);
    }
}
