namespace Gossip;

/// <summary>
/// The cipher that a key uses to encrypt and authenticate packets. The cipher is part of the key: the same bytes with another cipher are a different key.
/// </summary>
public enum GossipCipher
{
    /// <summary>AES-256-GCM (NIST SP 800-38D), the default. It is fast on processors with AES instructions.</summary>
    Aes256Gcm = 0,

    /// <summary>
    /// ChaCha20-Poly1305 (RFC 8439), for processors without AES instructions. The text of such a key begins with <c>chacha20-poly1305:</c>. The cipher needs
    /// Windows build 20142 or later, or OpenSSL 1.1 or later on Linux.
    /// </summary>
    ChaCha20Poly1305 = 1,
}
