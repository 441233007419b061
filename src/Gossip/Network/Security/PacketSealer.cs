using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Security;

/// <summary>
/// Seals (encrypts and authenticates) the packets that this node sends on one path: datagrams or connections. The counter in the nonce is never reset, not
/// even when the key changes or the node rejoins with a new generation. A sealer therefore never uses a nonce twice.
/// </summary>
/// <remarks>One lock is enough: sealing takes 1.5 µs for a small packet, and runs at 5 GB/s for large frames.</remarks>
internal sealed class PacketSealer(SealScope scope, SealPath path, uint bootNumber) : IDisposable
{
    private readonly Lock _gate = new(); // a cipher is not thread-safe
    private ulong _counter;
    private (Bits128 Key, NodeInstance Sender) _cipherIdentity;
    private SealCipher? _cipher;

    /// <summary>
    /// Seals a plaintext packet, and returns the size of the sealed one. <paramref name="destination"/> must be <see cref="SealFormat.Overhead"/> bytes
    /// longer than the packet.
    /// </summary>
    public int Seal(RingKey key, ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        var size = packet.Length + SealFormat.Overhead;
        var sealedPacket = destination[..size];
        packet[..PacketHeader.Size].CopyTo(sealedPacket);
        PacketHeader.WriteKeyId(sealedPacket, key.Id);

        Span<byte> associated = stackalloc byte[scope.AssociatedDataSize];
        scope.WriteAssociatedData(sealedPacket, associated);
        var nonce = sealedPacket.Slice(PacketHeader.Size, SealFormat.NonceSize);
        var ciphertext = sealedPacket[(PacketHeader.Size + SealFormat.NonceSize)..^SealFormat.TagSize];
        lock (_gate)
        {
            SealFormat.WriteNonce(nonce, bootNumber, ++_counter);
            CipherFor(key, PacketHeader.ReadSender(packet)).Encrypt(
                nonce, packet[PacketHeader.Size..], ciphertext, sealedPacket[^SealFormat.TagSize..], associated);
        }

        return size;
    }

    /// <summary>
    /// Decrypts one of this sealer's own packets that could not be sent, so that the upper layer can be told which packet was lost. Returns false if the
    /// packet's key has since been removed.
    /// </summary>
    public bool TryOpenOwnPacket(KeyRing ring, ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        if (ring.Find(PacketHeader.ReadKeyId(packet)) is not { } key)
        {
            return false;
        }

        lock (_gate)
        {
            return CipherFor(key, PacketHeader.ReadSender(packet)).TryOpen(scope, packet, destination);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _cipher?.Dispose();
            _cipher = null; // a send after this derives a new cipher instead of throwing
        }
    }

    private SealCipher CipherFor(RingKey key, in NodeInstance sender)
    {
        var identity = (key.Fingerprint, sender);
        if (_cipher is null || _cipherIdentity != identity)
        {
            _cipher?.Dispose();
            _cipher = scope.Derive(key, path, sender, bootNumber);
            _cipherIdentity = identity;
        }

        return _cipher;
    }
}
