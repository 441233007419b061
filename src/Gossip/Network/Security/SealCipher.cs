using System.Security.Cryptography;
using Gossip.Wire;

namespace Gossip.Security;

/// <summary>Encrypts and decrypts packets with one derived key. Not thread-safe.</summary>
internal abstract class SealCipher : IDisposable
{
    /// <summary>
    /// The key size in bytes. All ciphers have a 256-bit key, a 96-bit nonce and a 128-bit tag, so encrypted packets always have the same layout.
    /// </summary>
    public const int KeySize = 32;

    public static SealCipher Create(GossipCipher cipher, ReadOnlySpan<byte> key) => cipher switch
    {
        GossipCipher.ChaCha20Poly1305 => new ChaCha(key),
        _ => new Aes(key),
    };

    /// <summary>Gets the reason why this platform cannot use a cipher, or null if it can.</summary>
    public static string? FindProblem(GossipCipher cipher) => cipher switch
    {
        GossipCipher.Aes256Gcm => FindProblem(cipher, AesGcm.IsSupported),
        GossipCipher.ChaCha20Poly1305 => FindProblem(cipher, ChaCha20Poly1305.IsSupported),
        _ => $"The key is for cipher number {(int)cipher}, which this version of the library does not know. "
            + "Use a key for another cipher until all nodes have the new version.",
    };

    internal static string? FindProblem(GossipCipher cipher, bool isSupported) => isSupported ? null : cipher == GossipCipher.Aes256Gcm
        ? "This platform has no AES-GCM. Install OpenSSL, or use another platform."
        : "This platform has no ChaCha20-Poly1305, which needs Windows build 20142 or later, or OpenSSL 1.1 or later on Linux. Use AES-256-GCM instead: "
            + "give every node a key without the prefix 'chacha20-poly1305:'.";

    public abstract void Encrypt(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> plaintext, Span<byte> ciphertext, Span<byte> tag, ReadOnlySpan<byte> associated);

    public abstract void Dispose();

    /// <summary>
    /// Decrypts a packet, and writes the original packet to <paramref name="destination"/>. Returns false when the authentication tag does not match.
    /// </summary>
    public bool TryOpen(SealScope scope, ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        Span<byte> associated = stackalloc byte[scope.AssociatedDataSize];
        scope.WriteAssociatedData(packet, associated);
        var ciphertext = SealFormat.Ciphertext(packet);
        try
        {
            Decrypt(SealFormat.Nonce(packet), ciphertext, SealFormat.Tag(packet), destination.Slice(PacketHeader.Size, ciphertext.Length), associated);
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }

        packet[..PacketHeader.Size].CopyTo(destination);
        PacketHeader.WriteKeyId(destination, 0);
        return true;
    }

    protected abstract void Decrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> ciphertext, ReadOnlySpan<byte> tag, Span<byte> plaintext, ReadOnlySpan<byte> associated);

    private sealed class Aes(ReadOnlySpan<byte> key) : SealCipher
    {
        private readonly AesGcm _cipher = new(key, SealFormat.TagSize);

        public override void Encrypt(
            ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> plaintext, Span<byte> ciphertext, Span<byte> tag, ReadOnlySpan<byte> associated) =>
            _cipher.Encrypt(nonce, plaintext, ciphertext, tag, associated);

        public override void Dispose() => _cipher.Dispose();

        protected override void Decrypt(
            ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> ciphertext, ReadOnlySpan<byte> tag, Span<byte> plaintext, ReadOnlySpan<byte> associated) =>
            _cipher.Decrypt(nonce, ciphertext, tag, plaintext, associated);
    }

    private sealed class ChaCha(ReadOnlySpan<byte> key) : SealCipher
    {
        private readonly ChaCha20Poly1305 _cipher = new(key);

        public override void Encrypt(
            ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> plaintext, Span<byte> ciphertext, Span<byte> tag, ReadOnlySpan<byte> associated) =>
            _cipher.Encrypt(nonce, plaintext, ciphertext, tag, associated);

        public override void Dispose() => _cipher.Dispose();

        protected override void Decrypt(
            ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> ciphertext, ReadOnlySpan<byte> tag, Span<byte> plaintext, ReadOnlySpan<byte> associated) =>
            _cipher.Decrypt(nonce, ciphertext, tag, plaintext, associated);
    }
}
