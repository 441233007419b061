using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Testing;

/// <summary>The transport of one node on an <see cref="InMemoryNetwork"/>.</summary>
internal sealed class InMemoryTransport(InMemoryNetwork network, NodeEndpoint endpoint, bool streamOnly) : ITransport
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeEndpoint, InMemoryConnection> _selected = [];
    private readonly Dictionary<InMemoryConnection, Task> _running = [];
    private readonly CancellationTokenSource _stop = new();
    private ITransportSink? _sink;

    public NodeEndpoint LocalEndpoint => endpoint;

    public bool StreamOnly => streamOnly;

    public void Start(ITransportSink sink) => Volatile.Write(ref _sink, sink);

    public bool TrySendDatagram(in NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
        if (streamOnly)
        {
            return TrySendFrame(to, packet);
        }

        if (!_stop.IsCancellationRequested && !network.ShouldDropDatagram() && network.Route(this, to)?._sink is { } sink)
        {
            network.CountSent();
            ThreadPool.UnsafeQueueUserWorkItem(
                static work => work.Item1.Deliver(work.sink, work.copy), (this, sink, copy: packet.ToArray()), preferLocal: false);
        }

        return true; // a sender does not learn that the network dropped its datagram
    }

    public bool TrySendFrame(in NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
        if (GetOrDial(to) is { } connection)
        {
            return connection.TrySend(packet);
        }

        ReportUndeliverable(to, packet.ToArray());
        return true;
    }

    public async ValueTask SendFrameAsync(NodeEndpoint to, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        if (GetOrDial(to) is not { } connection)
        {
            ReportUndeliverable(to, packet.ToArray());
            return;
        }

        try
        {
            await connection.SendAsync(packet, cancellationToken).ConfigureAwait(false);
        }
        catch (ChannelClosedException error)
        {
            throw new IOException("The connection ended before the frame was queued.", error);
        }
    }

    public void BindConnection(ITransportConnection connection, in NodeEndpoint peer)
    {
        var bound = (InMemoryConnection)connection;
        lock (_gate)
        {
            bound.Peer = peer;
            if (_running.ContainsKey(bound))
            {
                _selected.TryAdd(peer, bound);
            }
        }
    }

    public void Disconnect(in NodeEndpoint peer, Func<ITransportConnection, bool> keep, Exception reason)
    {
        foreach (var connection in Snapshot())
        {
            if (connection.Peer == peer && !keep(connection))
            {
                connection.Close(reason);
            }
        }
    }

    /// <summary>Breaks the connections to another node.</summary>
    public void Break(NodeEndpoint other) => Break(connection => connection.RemoteEndpoint == other);

    public void BreakAll() => Break(static _ => true);

    public void Remove(InMemoryConnection connection)
    {
        lock (_gate)
        {
            _running.Remove(connection);
            if (_selected.GetValueOrDefault(connection.Peer) == connection)
            {
                _selected.Remove(connection.Peer);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        network.Remove(this);
        Task running;
        lock (_gate)
        {
            running = Task.WhenAll(_running.Values);
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
    }

    private InMemoryConnection? GetOrDial(in NodeEndpoint to)
    {
        InMemoryConnection dialled, accepted;
        var target = network.Route(this, to);
        lock (_gate)
        {
            if (_selected.TryGetValue(to, out var connection))
            {
                return connection;
            }

            if (target?._sink is null || _stop.IsCancellationRequested)
            {
                return null;
            }

            dialled = new InMemoryConnection(network, this, to) { Peer = to };
            accepted = new InMemoryConnection(network, target, endpoint);
            InMemoryConnection.Pair(dialled, accepted);
            _selected.Add(to, dialled);
        }

        target.Run(accepted);
        Run(dialled);
        return dialled;
    }

    private void Run(InMemoryConnection connection)
    {
        lock (_gate)
        {
            _running.Add(connection, Task.Run(() => connection.RunAsync(_sink!, _stop.Token)));
        }
    }

    private void Break(Func<InMemoryConnection, bool> condition)
    {
        foreach (var connection in Snapshot().Where(condition))
        {
            connection.Close(new SocketException((int)SocketError.ConnectionReset));
        }
    }

    private void Deliver(ITransportSink sink, byte[] packet)
    {
        sink.OnDatagram(endpoint, packet);
        network.CountHandled();
    }

    /// <summary>
    /// Reports a frame that cannot be sent. The error is "host unreachable" if the link is cut, and otherwise "connection refused", as from a host on
    /// which the node is not running.
    /// </summary>
    private void ReportUndeliverable(NodeEndpoint to, byte[] packet)
    {
        var error = network.IsCut(endpoint, to) ? SocketError.HostUnreachable : SocketError.ConnectionRefused;
        ThreadPool.UnsafeQueueUserWorkItem(
            static work => work._sink?.OnFrameUndeliverable(work.to, work.packet, new SocketException((int)work.error)),
            (_sink, to, packet, error),
            preferLocal: false);
    }

    private InMemoryConnection[] Snapshot()
    {
        lock (_gate)
        {
            return [.. _running.Keys];
        }
    }
}
