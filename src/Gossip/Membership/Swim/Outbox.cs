using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>Specifies how a packet is sent.</summary>
internal enum TransmitPath
{
    /// <summary>As a datagram.</summary>
    Datagram,

    /// <summary>As a frame on the connection to an endpoint. If there is no such connection, one is opened.</summary>
    Stream,

    /// <summary>As a frame on the connection on which a request arrived.</summary>
    Connection,
}

/// <summary>A packet to send. Its bytes are in the outbox.</summary>
internal readonly record struct Transmit(TransmitPath Path, NodeEndpoint To, long ConnectionId, int Offset, int Length)
{
    /// <summary>Whether a copy of the packet may overtake earlier frames on a second connection.</summary>
    public bool MayBypass { get; init; }
}

/// <summary>
/// The output of the gossip engine: packets to send, events, and whether the view changed. The engine's caller owns the outbox, and clears it after each
/// call. The packet buffer is reused, so the steady state allocates no memory.
/// </summary>
internal sealed class Outbox
{
    private const int InitialCapacity = 16 * 1024;

    /// <summary>
    /// The largest buffer that <see cref="Clear"/> keeps for reuse, in bytes. Only rare operations, such as exchanging whole views, need a larger buffer.
    /// </summary>
    private const int MaxRetainedCapacity = 512 * 1024;

    private readonly List<Transmit> _transmits = [];
    private byte[] _arena = new byte[InitialCapacity];
    private int _used;

    /// <summary>The packets to send. The type is a list, not an interface, so that enumerating it allocates nothing.</summary>
    public List<Transmit> Transmits => _transmits;

    public List<EngineEvent> Events { get; } = [];

    /// <summary>The size of all packets to send, in bytes.</summary>
    public int Size => _used;

    /// <summary>Whether a member changed in a way that is visible in the cluster view.</summary>
    public bool ViewChanged { get; set; }

    public ReadOnlySpan<byte> Bytes(in Transmit transmit) => _arena.AsSpan(transmit.Offset, transmit.Length);

    /// <summary>Gets a buffer for one packet of at most <paramref name="size"/> bytes. The buffer is valid until the next call to this method.</summary>
    public Span<byte> Rent(int size)
    {
        if (_arena.Length - _used < size)
        {
            Array.Resize(ref _arena, Math.Max(checked(_arena.Length * 2), checked(_used + size)));
        }

        return _arena.AsSpan(_used, size);
    }

    /// <summary>Adds the first <paramref name="length"/> bytes of the span from <c>Rent</c> as a packet.</summary>
    public void Commit(TransmitPath path, in NodeEndpoint to, long connectionId, int length)
    {
        _transmits.Add(new Transmit(path, to, connectionId, _used, length));
        _used += length;
    }

    /// <summary>Empties the outbox. Call it after the packets and events have been processed.</summary>
    public void Clear()
    {
        _transmits.Clear();
        Events.Clear();
        ViewChanged = false;
        _used = 0;
        if (_arena.Length > MaxRetainedCapacity)
        {
            _arena = new byte[InitialCapacity];
        }
    }
}
