using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>
/// Passes each received packet to the services that take its <see cref="PacketKind"/>, on the thread that read it. Only the remaining packets, those of the
/// membership protocol, wait in the queue of the <see cref="Pump"/>.
/// </summary>
internal sealed class PacketDispatcher(
    Pump pump, ITransport transport, NodeIdentity identity, ObservableValue<ClusterView> views, RuntimeReport report, IReadOnlyList<INodeService> services)
    : ITransportSink
{
    private readonly ConnectionPings _pings = new(pump.Links, identity, views);
    private readonly INodeService[] _services = [.. services];
    private readonly INodeService[][] _byKind = [.. Enum.GetValues<PacketKind>().Select(kind => services.Where(service => service.Packets == kind).ToArray())];

    public TimeSpan GetReceiveTimeout(TimeSpan longest) => pump.GetReceiveTimeout(longest);

    public void OnReceiveTimeout() => pump.OnReceiveTimeout();

    public void OnDatagram(in NodeEndpoint from, ReadOnlySpan<byte> packet)
    {
        pump.OnReaderBusy();
        if (!PacketHeader.TryRead(packet, out var header))
        {
            return;
        }

        if (IsForPump(header.Kind))
        {
            pump.OnDatagram(from, packet);
        }
        else if (header.Kind == PacketKind.Data) // the other kinds are sent on connections only
        {
            Dispatch(header, packet, connection: null);
        }
    }

    public ValueTask OnFrameAsync(ITransportConnection connection, ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        if (!PacketHeader.TryRead(packet.Span, out var header))
        {
            connection.Close(new InvalidDataException("Received a frame that is not a gossip packet."));
        }
        else if (connection.RemoteNode is { IsNone: false } authenticated && authenticated != header.Sender.Id)
        {
            report.OnImpostor(authenticated, header.Sender.Id, connection);
            connection.Close(new InvalidDataException($"Node {authenticated} sent a packet as node {header.Sender.Id}."));
        }
        else if (IsForPump(header.Kind))
        {
            if (header.Kind == PacketKind.Bypass && IsReadable(header))
            {
                _pings.OnBypassFrame(header, packet.Span);
            }

            return pump.OnFrameAsync(connection, packet, cancellationToken);
        }
        else if (header.Kind == PacketKind.Liveness)
        {
            Dispatch(header, packet.Span, connection); // the connection is not registered, so no other traffic uses it
        }
        else if (header.Kind == PacketKind.PaxosBypass)
        {
            Dispatch(header with { Kind = PacketKind.Paxos }, packet.Span, connection); // nor is this one
        }
        else
        {
            var isFirstPacket = pump.Links.Add(connection, header.Sender);
            if (isFirstPacket && MayBeClient(header, connection))
            {
                connection.TrySend(ClientDirectory.CreateQuery(header with { Sender = identity.Instance }, header.Sender));
            }

            Bind(header, connection);
            Dispatch(header, packet.Span, connection);
        }

        return ValueTask.CompletedTask;
    }

    public void OnDisconnected(ITransportConnection connection, Exception? error)
    {
        if (error is ReceiveBudgetException)
        {
            report.OnNoReceiveRoom(connection.RemoteEndpoint, error);
        }

        var node = pump.Links.FindNode(connection);
        pump.Links.Remove(connection); // first, so that no service finds a client that is gone
        Notify(new LinkEvent(LinkEventKind.Closed, connection.IsReplaced ? default : connection.Peer, connection) { Node = node });
        if (!connection.IsReplaced)
        {
            pump.OnDisconnected(connection, error);
        }
    }

    public SilentPeer? FindSilentPeer(ITransportConnection connection) => _pings.FindPeer(connection);

    public void OnReplaced(SilentPeer peer)
    {
        report.OnReplaced(peer);
        _ = transport.TrySendFrame(peer.Endpoint, peer.Question); // dials at once, because the peer may be unable to
        foreach (var service in _services)
        {
            service.OnConnectionReplaced(peer.Node, peer.Endpoint);
        }
    }

    public void OnFrameUndeliverable(in NodeEndpoint to, ReadOnlySpan<byte> packet, Exception error)
    {
        var kind = PacketHeader.TryRead(packet, out var header) ? header.Kind : PacketKind.Control;
        foreach (var service in IsForPump(kind) ? [] : _byKind[(int)kind])
        {
            service.OnUndeliverable(to, packet);
        }

        if (kind is PacketKind.Data or PacketKind.Stream)
        {
            pump.OnDataUndeliverable(to, error);
        }
        else
        {
            pump.OnFrameUndeliverable(to, packet, error);
        }
    }

    public void OnDatagramSendFailed(in NodeEndpoint to, Exception error) => pump.OnDatagramSendFailed(to, error);

    public void OnSendSpaceAvailable(ITransportConnection connection) => Notify(new LinkEvent(LinkEventKind.HasRoom, connection.Peer, connection));

    public void OnTlsRefused(in NodeEndpoint dialled, TlsRefusedException reason) => report.OnTlsRefused(dialled, reason);

    public void OnAcceptFailed(Exception error) => report.OnAcceptFailed(transport.LocalEndpoint, error);

    private static bool IsForPump(PacketKind kind) =>
        kind is not (PacketKind.Data or PacketKind.Paxos or PacketKind.PaxosBypass or PacketKind.Stream or PacketKind.Liveness);

    private bool MayBeClient(in PacketHeader header, ITransportConnection connection) =>
        connection.Peer.IsNone && IsReadable(header) && views.Current.Find(header.Sender.Id) is null;

    private bool IsReadable(in PacketHeader header) =>
        header.ClusterHash == identity.ClusterHash && header.KeyId == 0 && header.Version == PacketHeader.CurrentVersion;

    /// <summary>Gives a connection whose peer is still unknown to the member that sent a packet on it. Frames to that member then use the connection.</summary>
    private void Bind(in PacketHeader header, ITransportConnection connection)
    {
        if (!connection.Peer.IsNone || !IsReadable(header))
        {
            return;
        }

        if (views.Current.Find(header.Sender.Id) is { } member && member.Instance == header.Sender)
        {
            transport.BindConnection(connection, member.Endpoint);
        }
    }

    private void Dispatch(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
        if (!IsReadable(header))
        {
            return;
        }

        foreach (var service in _byKind[(int)header.Kind])
        {
            service.OnPacket(header, packet, connection);
        }
    }

    private void Notify(LinkEvent linkEvent)
    {
        foreach (var service in _services)
        {
            service.OnLinkEvent(linkEvent);
        }
    }
}
