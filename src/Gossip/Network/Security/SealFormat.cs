using System.Buffers.Binary;
using System.Security.Cryptography;
using Gossip.Wire;

namespace Gossip.Security;

/// <summary>
/// How a packet travels: as a datagram, or as a frame on a connection. The two paths lose and reorder packets differently, so each has its own derived keys,
/// counters and replay windows.
/// </summary>
internal enum SealPath : byte
{
    Datagram = 0,
    Stream = 1,
}

/// <summary>
/// The layout of a sealed (encrypted and authenticated) packet: the header with a key id, the nonce, the encrypted body, and the authentication tag. The
/// nonce consists of a boot number and a counter. The boot number is chosen at random when the node starts. Each sender has its own derived key, so a nonce
/// never repeats with one key. No random number is needed per packet (NIST SP 800-38D §8.2.1, the deterministic construction).
/// </summary>
internal static class SealFormat
{
    public const int NonceSize = BootNumberSize + sizeof(ulong);
    public const int TagSize = 16;

    /// <summary>The number of bytes that sealing adds to a packet.</summary>
    public const int Overhead = NonceSize + TagSize;

    /// <summary>The size of the shortest sealed packet, which has no body.</summary>
    public const int MinSize = PacketHeader.Size + Overhead;

    public const int BootNumberSize = sizeof(uint);

    /// <summary>Generates a boot number. It distinguishes this process from any other process with the same node id and generation.</summary>
    public static uint NewBootNumber() => BinaryPrimitives.ReadUInt32BigEndian(RandomNumberGenerator.GetBytes(BootNumberSize));

    public static void WriteNonce(Span<byte> nonce, uint bootNumber, ulong counter)
    {
        BinaryPrimitives.WriteUInt32BigEndian(nonce, bootNumber);
        BinaryPrimitives.WriteUInt64BigEndian(nonce[BootNumberSize..], counter);
    }

    public static ReadOnlySpan<byte> Nonce(ReadOnlySpan<byte> packet) => packet.Slice(PacketHeader.Size, NonceSize);

    public static uint ReadBootNumber(ReadOnlySpan<byte> packet) => BinaryPrimitives.ReadUInt32BigEndian(packet[PacketHeader.Size..]);

    public static ulong Counter(ReadOnlySpan<byte> packet) => BinaryPrimitives.ReadUInt64BigEndian(packet[(PacketHeader.Size + BootNumberSize)..]);

    public static ReadOnlySpan<byte> Ciphertext(ReadOnlySpan<byte> packet) => packet[(PacketHeader.Size + NonceSize)..^TagSize];

    public static ReadOnlySpan<byte> Tag(ReadOnlySpan<byte> packet) => packet[^TagSize..];
}
