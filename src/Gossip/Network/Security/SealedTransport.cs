using System.Collections.Concurrent;
using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Security;

/// <summary>
/// Wraps a transport. It seals (encrypts and authenticates) all outgoing packets, and opens (verifies and decrypts) all incoming ones. The layers above see
/// plaintext, and receive packets only from nodes that have a key. If this node has no keys, plaintext packets pass unchanged and sealed packets are refused.
/// </summary>
internal sealed class SealedTransport : ITransport, ITransportSink, IFrameSeal
{
    /// <summary>Limits the replies to frames that could not be decrypted. Any host can send such frames, and must not trigger unlimited replies.</summary>
    private const int MaxRefusalsPerSecond = 32;

    private readonly ITransport _inner;
    private readonly GossipKeys _keys;
    private readonly ISealedTransportOwner _owner;
    private readonly Throttle _refusals;
    private readonly PacketSealer _datagramSealer;
    private readonly PacketSealer _streamSealer;
    private readonly PacketOpener _datagramOpener;
    private readonly PacketOpener _streamOpener;
    private readonly ConcurrentDictionary<long, SealedConnection> _connections = new();
    private ITransportSink? _sink;

    public SealedTransport(ITransport inner, GossipKeys keys, SealScope scope, SealCapacity capacity, ISealedTransportOwner owner, TimeProvider time)
    {
        _inner = inner;
        _keys = keys;
        _owner = owner;
        _refusals = new Throttle(time, TimeSpan.FromSeconds(1), MaxRefusalsPerSecond);
        var bootNumber = SealFormat.NewBootNumber();
        _datagramSealer = new PacketSealer(scope, SealPath.Datagram, bootNumber);
        _streamSealer = new PacketSealer(scope, SealPath.Stream, bootNumber);
        _datagramOpener = new PacketOpener(scope, SealPath.Datagram, capacity.Datagram);
        _streamOpener = new PacketOpener(scope, SealPath.Stream, capacity.Stream);
    }

    public SealCounters Counters { get; } = new();

    /// <summary>Learns of each datagram before it is sealed.</summary>
    public DatagramTargets? Targets { get; set; }

    /// <summary>Explains refused joins. The transport disposes it.</summary>
    public KeyMismatchProbe? Inquiry { get; init; }

    /// <summary>The number of replay windows for frames.</summary>
    public int WindowCount => _streamOpener.WindowCount;

    public NodeEndpoint LocalEndpoint => _inner.LocalEndpoint;

    public bool StreamOnly => _inner.StreamOnly;

    /// <summary>Null if the node has no keys. A node that has some always keeps a primary one.</summary>
    public IFrameSeal? FrameSeal => _keys.Ring.Primary is null ? null : this;

    int IFrameSeal.Overhead => SealFormat.Overhead;

    private ITransportSink Sink => _sink ?? throw new InvalidOperationException("Call Start first.");

    public void Start(ITransportSink sink)
    {
        _sink = sink;
        _inner.Start(this);
    }

    public bool TrySendDatagram(in NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
        Targets?.OnSending(to, packet);
        if (_keys.Ring.Primary is not { } key)
        {
            return _inner.TrySendDatagram(to, packet);
        }

        using var buffer = new RentedBuffer(packet.Length + SealFormat.Overhead);
        return _inner.TrySendDatagram(to, Seal(GetDatagramSealer(to), key, packet, buffer.Bytes).Span);
    }

    public bool TrySendDatagrams(in NodeEndpoint to, ReadOnlySpan<byte> packets, int size)
    {
        Targets?.OnSending(to, packets);
        if (_keys.Ring.Primary is not { } key)
        {
            return _inner.TrySendDatagrams(to, packets, size);
        }

        using var buffer = new RentedBuffer(packets.Length + (((packets.Length / size) + 1) * SealFormat.Overhead));
        var length = 0;
        for (var start = 0; start < packets.Length; start += size)
        {
            Counters.Sealed.Add();
            length += GetDatagramSealer(to).Seal(key, packets[start..Math.Min(start + size, packets.Length)], buffer.Bytes.AsSpan(length));
        }

        return _inner.TrySendDatagrams(to, buffer.Bytes.AsSpan(0, length), size + SealFormat.Overhead);
    }

    public bool TrySendFrame(in NodeEndpoint to, ReadOnlySpan<byte> packet) => TryQueueFrame(to, new(packet));

    public bool TryQueueFrame(in NodeEndpoint to, in OutgoingFrame frame) => _inner.TryQueueFrame(to, frame with { Seal = FrameSeal });

    public void Flush(in NodeEndpoint to) => _inner.Flush(to);

    public async ValueTask SendFrameAsync(NodeEndpoint to, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        if (_keys.Ring.Primary is not { } key)
        {
            await _inner.SendFrameAsync(to, packet, cancellationToken).ConfigureAwait(false);
            return;
        }

        using var buffer = new RentedBuffer(packet.Length + SealFormat.Overhead);
        await _inner.SendFrameAsync(to, Seal(_streamSealer, key, packet.Span, buffer.Bytes), cancellationToken).ConfigureAwait(false);
    }

    void IFrameSeal.Seal(ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        Counters.Sealed.Add();
        var sealer = PacketHeader.Overtakes(packet) ? _datagramSealer : _streamSealer;
        sealer.Seal(_keys.Ring.Primary!, packet, destination);
    }

    /// <summary>
    /// Binds a connection to a peer, so that frames for the peer use it. Does so only if the connection comes from the peer's own IP address. Sealing does not
    /// tie a frame to a connection, so an attacker could replay a recorded frame on its own connection. Without this check, the attacker would then receive all
    /// frames for the original sender. A peer with only a web address has no IP address to compare. Its connection stays unbound, and this node dials the peer
    /// itself.
    /// </summary>
    public void BindConnection(ITransportConnection connection, in NodeEndpoint peer)
    {
        if (peer.HasSocket && connection.RemoteEndpoint.Address == peer.Address)
        {
            _inner.BindConnection(((SealedConnection)connection).Inner, peer);
        }
    }

    public Task CheckConnectionAsync(in NodeEndpoint peer) => _inner.CheckConnectionAsync(peer);

    public bool ResetsAtExit => _inner.ResetsAtExit;

    public bool IsReceivingFrom(in NodeEndpoint peer) => _inner.IsReceivingFrom(peer);

    // Wrap would keep an entry for ever if the dial fails.
    public ITransportConnection? GetBypass(in NodeEndpoint peer, bool isStalled = false) =>
        _inner.GetBypass(peer, isStalled) is { } bypass ? new SealedConnection(this, bypass) : null;

    public ITransportConnection? DialPrivate(in NodeEndpoint peer) => _inner.DialPrivate(peer) is { } dialled ? new SealedConnection(this, dialled) : null;

    public void Disconnect(in NodeEndpoint peer, Func<ITransportConnection, bool> keep, Exception reason) =>
        _inner.Disconnect(peer, keep, reason);

    /// <inheritdoc cref="SealSession.Shrink"/>
    public void Shrink(IReadOnlySet<NodeInstance> senders)
    {
        _datagramOpener.Shrink(senders);
        _streamOpener.Shrink(senders);
    }

    public void OnDatagram(in NodeEndpoint from, ReadOnlySpan<byte> packet)
    {
        if (!PacketHeader.TryRead(packet, out var header) || header.Kind == PacketKind.Refusal)
        {
            return;
        }

        var ring = _keys.Ring;
        if (IsAcceptedPlaintext(ring, header))
        {
            Sink.OnDatagram(from, packet);
            return;
        }

        using var buffer = new RentedBuffer(packet.Length);
        var verdict = Open(_datagramOpener, ring, header, packet, buffer.Bytes);
        if (verdict == DecryptResult.Opened)
        {
            Sink.OnDatagram(from, buffer.Bytes.AsSpan(0, packet.Length - SealFormat.Overhead));
        }
        else if (verdict != DecryptResult.Replay)
        {
            _owner.OnRefused(from, verdict, header.KeyId);
        }
    }

    public async ValueTask OnFrameAsync(ITransportConnection connection, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        var sealedConnection = Wrap(connection);
        if (!PacketHeader.TryRead(packet.Span, out var header))
        {
            await Sink.OnFrameAsync(sealedConnection, packet, cancellationToken).ConfigureAwait(false); // malformed, so the sink closes the connection
            return;
        }

        if (header.Kind == PacketKind.Refusal)
        {
            OnRefusal(sealedConnection, header);
            return;
        }

        var ring = _keys.Ring;
        if (IsAcceptedPlaintext(ring, header))
        {
            sealedConnection.IsTrusted = true;
            await Sink.OnFrameAsync(sealedConnection, packet, cancellationToken).ConfigureAwait(false);
            return;
        }

        using var buffer = new RentedBuffer(packet.Length);
        var overtakes = PacketHeader.Overtakes(packet.Span);
        var verdict = Open(overtakes ? _datagramOpener : _streamOpener, ring, header, packet.Span, buffer.Bytes);
        if (verdict == DecryptResult.Opened)
        {
            sealedConnection.IsTrusted = true;
            await Sink.OnFrameAsync(sealedConnection, buffer.Bytes.AsMemory(0, packet.Length - SealFormat.Overhead), cancellationToken).ConfigureAwait(false);
        }
        else if (Inquiry is not null && Inquiry.TryReceive(connection, header, packet.Span, out var explanation))
        {
            CloseUnauthenticated(sealedConnection);
            if (explanation is not null && TryReportMismatch(sealedConnection)) // further joins on this connection get no answer
            {
                Inquiry.Complete(sealedConnection.Peer, explanation);
            }
        }
        else
        {
            if (verdict != DecryptResult.Replay)
            {
                Refuse(sealedConnection, verdict, header);
            }

            CloseUnauthenticated(sealedConnection);
        }
    }

    public void OnDisconnected(ITransportConnection connection, Exception? error)
    {
        var sealedConnection = Wrap(connection);
        _connections.TryRemove(connection.Id, out _);
        Sink.OnDisconnected(sealedConnection, error);
        Inquiry?.OnLost(connection.Peer);
    }

    public void OnFrameUndeliverable(in NodeEndpoint to, ReadOnlySpan<byte> packet, Exception error)
    {
        if (!PacketHeader.TryRead(packet, out var header) || header.Kind == PacketKind.Refusal)
        {
            return; // refusals come from this layer, not from the layers above
        }

        if (header.ClusterHash == KeyMismatchProbe.ClusterHash)
        {
            Inquiry?.OnLost(to);
            return;
        }

        if (header.KeyId == 0)
        {
            Sink.OnFrameUndeliverable(to, packet, error);
            return;
        }

        using var buffer = new RentedBuffer(packet.Length);
        var size = packet.Length - SealFormat.Overhead;
        if (!_streamSealer.TryOpenOwnPacket(_keys.Ring, packet, buffer.Bytes))
        {
            // The key has since been removed. The header alone still tells the layers above which kind of packet was lost.
            size = PacketHeader.Size;
            packet[..size].CopyTo(buffer.Bytes);
            PacketHeader.WriteKeyId(buffer.Bytes, 0);
        }

        Sink.OnFrameUndeliverable(to, buffer.Bytes.AsSpan(0, size), error);
    }

    public void OnSendSpaceAvailable(ITransportConnection connection) => Sink.OnSendSpaceAvailable(Wrap(connection));

    public SilentPeer? FindSilentPeer(ITransportConnection connection) => Sink.FindSilentPeer(new SealedConnection(this, connection));

    public void Ask(ITransportConnection connection, ReadOnlySpan<byte> question) => connection.TryQueue(new(question) { Seal = FrameSeal });

    public void OnReplaced(SilentPeer peer) => Sink.OnReplaced(peer);

    public TimeSpan GetReceiveTimeout(TimeSpan longest) => Sink.GetReceiveTimeout(longest);

    public void OnReceiveTimeout() => Sink.OnReceiveTimeout();

    public void OnDatagramSendFailed(in NodeEndpoint to, Exception error) => Sink.OnDatagramSendFailed(to, error);

    public void OnTlsRefused(in NodeEndpoint dialled, TlsRefusedException reason) => Sink.OnTlsRefused(dialled, reason);

    public void OnAcceptFailed(Exception error) => Sink.OnAcceptFailed(error);

    public async ValueTask DisposeAsync()
    {
        await _inner.DisposeAsync().ConfigureAwait(false);
        Inquiry?.Dispose();
        _datagramSealer.Dispose();
        _streamSealer.Dispose();
        _datagramOpener.Dispose();
        _streamOpener.Dispose();
    }

    private static bool IsAcceptedPlaintext(KeyRing ring, in PacketHeader header) => ring.Primary is null && header.KeyId == 0;

    /// <summary>
    /// Gets the sealer for datagrams. If either node has no UDP address, datagrams are sent as frames, and the receiver opens them as frames.
    /// </summary>
    private PacketSealer GetDatagramSealer(in NodeEndpoint to) => StreamOnly || !to.HasSocket ? _streamSealer : _datagramSealer;

    private ReadOnlyMemory<byte> Seal(PacketSealer sealer, RingKey key, ReadOnlySpan<byte> packet, byte[] buffer)
    {
        Counters.Sealed.Add();
        return buffer.AsMemory(0, sealer.Seal(key, packet, buffer));
    }

    private DecryptResult Open(PacketOpener opener, KeyRing ring, in PacketHeader header, ReadOnlySpan<byte> packet, Span<byte> destination)
    {
        var verdict = opener.Open(ring, header, packet, destination);
        Counters.Count(verdict);
        return verdict;
    }

    /// <summary>Handles the peer's refusal of a frame of this node.</summary>
    private void OnRefusal(SealedConnection connection, in PacketHeader header)
    {
        if (connection.IsTrusted && _keys.Ring.Primary is { } primary)
        {
            _owner.OnRefusedByPeer(connection.RemoteEndpoint, primary.Id);
        }

        if (!TryReportMismatch(connection))
        {
            CloseUnauthenticated(connection); // a bogus refusal: this node has sent nothing here that the peer could refuse
        }
        else if (header.ClusterHash == KeyMismatchProbe.ClusterHash)
        {
            CloseUnauthenticated(connection); // first, so that the next join does not use a connection that the peer is closing
            Inquiry?.OnRefused(connection.Peer);
        }
    }

    /// <summary>
    /// Tells the peer that its frame was refused. The refusal is plaintext, because the two nodes share no key. It only echoes the refused frame's header, so
    /// an attacker learns nothing about this node, and receives no more bytes than it sent.
    /// </summary>
    private void Refuse(SealedConnection connection, DecryptResult verdict, in PacketHeader refused)
    {
        _owner.OnRefused(connection.RemoteEndpoint, verdict, refused.KeyId);
        TryReportMismatch(connection);
        if (_refusals.TryAcquire())
        {
            Span<byte> refusal = stackalloc byte[PacketHeader.Size];
            (refused with { Version = PacketHeader.CurrentVersion, Kind = PacketKind.Refusal, KeyId = 0 }).Write(refusal);
            connection.Inner.TrySend(refusal);
        }
    }

    /// <summary>
    /// Closes a connection that has never delivered a valid frame, so that outsiders cannot use up the limited number of connections. A connection that has
    /// delivered one is kept. Its peer has probably just rotated keys in the wrong order, which can still be corrected.
    /// </summary>
    private static void CloseUnauthenticated(SealedConnection connection)
    {
        if (!connection.IsTrusted)
        {
            connection.Close(null);
        }
    }

    /// <summary>
    /// Reports that this node and the peer have different keys. Returns false, without reporting, for an accepted connection whose peer is unknown. This node
    /// has sent nothing on such a connection that could be refused.
    /// </summary>
    private bool TryReportMismatch(SealedConnection connection)
    {
        if (connection.Peer is not { IsNone: false } dialled)
        {
            return false;
        }

        _owner.OnKeyMismatch(dialled);
        return true;
    }

    private SealedConnection Wrap(ITransportConnection connection) =>
        _connections.TryGetValue(connection.Id, out var known) ? known : _connections.GetOrAdd(connection.Id, new SealedConnection(this, connection));
}
