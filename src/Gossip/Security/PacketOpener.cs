using Gossip.Wire;

namespace Gossip.Security;

/// <summary>The result of opening a received packet.</summary>
internal enum SealVerdict
{
    Opened = 0,

    /// <summary>The packet is plaintext, but this node has keys.</summary>
    Unsealed,

    /// <summary>The key ring has no key with the packet's key id.</summary>
    UnknownKey,

    /// <summary>The packet was changed or truncated, or it was sealed with another key or for another cluster.</summary>
    BadTag,

    /// <summary>The packet was seen before, or is too old for the replay window.</summary>
    Replay,

    /// <summary>The sender's session was evicted while the packet was opened. Used inside <see cref="PacketOpener"/> only.</summary>
    Evicted,
}

/// <summary>
/// Opens the packets of one path. A forged packet costs one key derivation and one decryption, and changes no session.
/// </summary>
internal sealed class PacketOpener(SealScope scope, SealPath path, int maxSessions) : IDisposable
{
    /// <summary>The replay window of datagrams: a datagram is dropped when it is this many packets behind the newest one from its sender.</summary>
    private const int DatagramWindow = 1024;

    /// <summary>
    /// The replay window of streams. A stream keeps its order, but two nodes can have several streams. While a sealed frame waits in the queue of a
    /// slow one, the sender's counter rises with the packets to all other nodes.
    /// </summary>
    private const int StreamWindow = 64 * 1024;

    private readonly SealSessions _sessions = new(maxSessions);
    private volatile KeyRing _ring = KeyRing.Empty;

    public int SessionCount => _sessions.Count;

    public int CipherCount => _sessions.CipherCount;

    /// <summary>Opens a packet. The buffer may be <see cref="SealFormat.Overhead"/> bytes shorter than the packet.</summary>
    public SealVerdict Open(KeyRing ring, in PacketHeader header, ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        if (ring != _ring)
        {
            // The keys changed. A thread that still has the previous ring may undo this; the next packet repeats it.
            _ring = ring;
            _sessions.DropCiphers(ring);
        }

        if (header.KeyId == 0)
        {
            return SealVerdict.Unsealed;
        }

        if (ring.Find(header.KeyId) is not { } key)
        {
            return SealVerdict.UnknownKey;
        }

        if (packet.Length < SealFormat.MinSize)
        {
            return SealVerdict.BadTag;
        }

        var id = new SealSessionId(key.Fingerprint, header.Sender, SealFormat.Boot(packet));
        var verdict = _sessions.Find(id)?.Open(scope, path, key, packet, destination) ?? SealVerdict.Evicted;
        return verdict == SealVerdict.Evicted ? OpenFirst(key, id, packet, destination) : verdict;
    }

    public void Dispose() => _sessions.Dispose();

    /// <summary>
    /// Opens a packet of a sender without a session. The session is created only after the packet has opened, which proves that the sender has the
    /// key.
    /// </summary>
    private SealVerdict OpenFirst(RingKey key, in SealSessionId id, ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        var cipher = scope.Derive(key, path, id.Sender, id.Boot);
        if (!cipher.TryOpen(scope, packet, destination))
        {
            cipher.Dispose();
            return SealVerdict.BadTag;
        }

        var session = new SealSession(id, cipher, path == SealPath.Datagram ? DatagramWindow : StreamWindow);
        return _sessions.Keep(session).Mark(packet);
    }
}
