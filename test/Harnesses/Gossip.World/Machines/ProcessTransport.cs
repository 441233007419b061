using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.World;

/// <summary>The port of a process. Connections run through the library's own framing, queues and timeouts, on simulated links.</summary>
internal sealed class ProcessTransport : ITransport, IVirtualNetwork, ILoopback
{
    private readonly NodeNetwork _network;
    private readonly SocketTransport _connections;
    private ITransportSink? _sink;

    public ProcessTransport(NodeNetwork network, int machine, ProcessTime time)
    {
        (_network, Machine, Time) = (network, machine, time);
        _connections = SocketTransport.Bind(
            new TransportOptions { BindEndpoint = LocalEndpoint, DialOnly = true, TimeProvider = time, Dialer = peer => new Dial(this, peer) });
    }

    public int Machine { get; }

    public ProcessTime Time { get; }

    public NodeEndpoint LocalEndpoint => _network.AddressOf(Machine);

    public bool StreamOnly { get; set; }

    public bool ResetsAtExit => _network.Windows.Contains(Machine);

    public bool Listens { get; set; }

    public bool IsUnplugged { get; private set; }

    Guid ILoopback.Id => new(_network.Forwarded.Contains(Machine) ? Machine : -1, 0, 0, new byte[8]);

    bool ILoopback.IsFree(NodeEndpoint address) => _network.IsFree(address);

    public ITransport Bind(NodeEndpoint endpoint, bool streamOnly) => this;

    public void Start(ITransportSink sink)
    {
        _connections.Start(_sink = sink);
        if (Listens && !IsUnplugged)
        {
            _network.Listen(this);
        }
    }

    /// <summary>Closes the port and the connections, as the system does when a process ends.</summary>
    public void Unplug()
    {
        IsUnplugged = true;
        _network.Remove(this);
    }

    public void Receive(NodeEndpoint from, byte[] datagram) => Time.Run(() => _sink!.OnDatagram(from, datagram));

    public void Accept(IByteLink link) => Time.Run(() => _ = _connections.Accept(link));

    public bool TrySendDatagram(in NodeEndpoint to, ReadOnlySpan<byte> packet) =>
        StreamOnly ? TrySendFrame(to, packet) : IsUnplugged || _network.Send(Machine, to, packet.ToArray());

    public bool TrySendFrame(in NodeEndpoint to, ReadOnlySpan<byte> packet) => _connections.TrySendFrame(to, packet);

    public bool TryQueueFrame(in NodeEndpoint to, in OutgoingFrame frame) => _connections.TryQueueFrame(to, frame);

    public void Flush(in NodeEndpoint to) => _connections.Flush(to);

    public Task CheckConnectionAsync(in NodeEndpoint peer) => _connections.CheckConnectionAsync(peer);

    public bool IsReceivingFrom(in NodeEndpoint peer) => _connections.IsReceivingFrom(peer);

    public ValueTask SendFrameAsync(NodeEndpoint to, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken) =>
        _connections.SendFrameAsync(to, packet, cancellationToken);

    public ITransportConnection? GetBypass(in NodeEndpoint peer, bool isStalled = false) => _connections.GetBypass(peer, isStalled);

    public ITransportConnection? DialPrivate(in NodeEndpoint peer) => _connections.DialPrivate(peer);

    public void BindConnection(ITransportConnection connection, in NodeEndpoint peer) => _connections.BindConnection(connection, peer);

    public void Disconnect(in NodeEndpoint peer, Func<ITransportConnection, bool> keep, Exception reason) => _connections.Disconnect(peer, keep, reason);

    public async ValueTask DisposeAsync()
    {
        _network.StopListening(this);
        await _connections.DisposeAsync();
    }

    private sealed class Dial(ProcessTransport from, NodeEndpoint to) : ILinkOpening
    {
        private bool _isMarked;

        public void Mark() => _isMarked = true;

        public ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken) => from._network.DialAsync(from, to, _isMarked, cancellationToken);

        public void Dispose()
        {
            // The caller owns the link.
        }
    }
}
