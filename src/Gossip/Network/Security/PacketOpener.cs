using Gossip.Wire;

namespace Gossip.Security;

/// <summary>The result of opening (authenticating and decrypting) a received packet.</summary>
internal enum DecryptResult
{
    Opened = 0,

    /// <summary>The packet is plaintext, but this node has keys.</summary>
    Unsealed,

    /// <summary>The key ring has no key with the packet's key id.</summary>
    UnknownKey,

    /// <summary>The packet was modified or truncated, or it was encrypted with another key or for another cluster.</summary>
    BadTag,

    /// <summary>The packet was seen before, or is too old for the replay window.</summary>
    Replay,

    /// <summary>The sender's session was evicted while the packet was being opened. Used only inside <see cref="PacketOpener"/>.</summary>
    Evicted,
}

/// <summary>
/// Opens (authenticates and decrypts) the packets that arrive on one path: datagrams or connections. It keeps a session for each sender, with the sender's
/// derived key and replay window. A forged packet costs at most one key derivation and one decryption. It does not create a session or move a replay window.
/// </summary>
internal sealed class PacketOpener(SealScope scope, SealPath path, int maxSessions) : IDisposable
{
    /// <summary>
    /// The size of the replay window for datagrams. A datagram is dropped if its counter is at least this far behind the sender's highest one.
    /// </summary>
    private const int DatagramWindow = 1024;

    /// <summary>
    /// The size of the replay window for frames. Each connection keeps its frames in order, but two nodes can have several connections. The window is large
    /// because a sender uses one counter for all receivers. That counter keeps rising while a frame waits in the queue of a slow connection.
    /// </summary>
    private const int StreamWindow = 64 * 1024;

    private readonly SealSessions _sessions = new(maxSessions);
    private volatile KeyRing _ring = KeyRing.Empty;

    public int SessionCount => _sessions.Count;

    public int CipherCount => _sessions.CipherCount;

    public int WindowCount => _sessions.WindowCount;

    /// <summary>Opens a packet. <paramref name="destination"/> may be <see cref="SealFormat.Overhead"/> bytes shorter than the packet.</summary>
    public DecryptResult Open(KeyRing ring, in PacketHeader header, ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        if (ring != _ring)
        {
            // The keys changed. A thread that still has the previous ring may overwrite this field. That is harmless, because the next packet sets it again.
            _ring = ring;
            _sessions.DropCiphers(ring);
        }

        if (header.KeyId == 0)
        {
            return DecryptResult.Unsealed;
        }

        if (ring.Find(header.KeyId) is not { } key)
        {
            return DecryptResult.UnknownKey;
        }

        if (packet.Length < SealFormat.MinSize)
        {
            return DecryptResult.BadTag;
        }

        var id = new SealSessionId(key.Fingerprint, header.Sender, SealFormat.ReadBootNumber(packet));
        var verdict = _sessions.Find(id)?.Open(scope, path, key, packet, destination) ?? DecryptResult.Evicted;
        return verdict == DecryptResult.Evicted ? OpenWithoutSession(key, id, packet, destination) : verdict;
    }

    /// <inheritdoc cref="SealSession.Shrink"/>
    public void Shrink(IReadOnlySet<NodeInstance> senders) => _sessions.Shrink(senders);

    public void Dispose() => _sessions.Dispose();

    /// <summary>
    /// Opens a packet from a sender that has no session yet. The session is created only after the packet is authenticated, which proves that the sender has
    /// the key.
    /// </summary>
    private DecryptResult OpenWithoutSession(RingKey key, in SealSessionId id, ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        var cipher = scope.Derive(key, path, id.Sender, id.BootNumber);
        if (!cipher.TryOpen(scope, packet, destination))
        {
            cipher.Dispose();
            return DecryptResult.BadTag;
        }

        var session = new SealSession(id, cipher, path == SealPath.Datagram ? DatagramWindow : StreamWindow);
        return _sessions.GetOrAdd(session).Mark(packet);
    }
}
