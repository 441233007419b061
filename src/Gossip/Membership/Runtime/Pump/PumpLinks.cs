using System.Collections.Concurrent;
using System.Net;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>Sends the membership engine's packets, and tracks which node is at the other end of each connection.</summary>
internal sealed class PumpLinks(ITransport transport) : IClientLinks
{
    private readonly ConcurrentDictionary<long, (ITransportConnection Connection, NodeInstance Peer)> _connections = new();

    // The latest connection of each node. It never has more entries than _connections.
    private readonly ConcurrentDictionary<NodeId, (ITransportConnection Connection, NodeInstance Peer)> _latestByNode = new();

    private readonly Lock _gate = new(); // for changes of _latestByNode

    public ProbeBypasses Bypasses { get; } = new();

    /// <summary>Records the sender of a connection's first packet as the connection's peer. Returns false for later packets.</summary>
    public bool Add(ITransportConnection connection, NodeInstance peer)
    {
        if (!_connections.TryAdd(connection.Id, (connection, peer)))
        {
            return false;
        }

        lock (_gate)
        {
            _latestByNode[peer.Id] = (connection, peer);
            return true;
        }
    }

    /// <summary>Forgets a connection. If its node has another one, that takes its place.</summary>
    public void Remove(ITransportConnection connection)
    {
        Bypasses.Remove(connection);
        lock (_gate)
        {
            if (!_connections.TryRemove(connection.Id, out var known) || _latestByNode.GetValueOrDefault(known.Peer.Id).Connection != known.Connection)
            {
                return;
            }

            var others = _connections.Where(other => other.Value.Peer == known.Peer).OrderBy(static other => other.Key).ToList();
            if (others is [.., var latest])
            {
                _latestByNode[known.Peer.Id] = latest.Value;
            }
            else
            {
                _latestByNode.TryRemove(known.Peer.Id, out _);
            }
        }
    }

    /// <summary>Gets the other side's socket of a node's connection, or the default value.</summary>
    public NodeEndpoint FindAddress(NodeId id) => _latestByNode.TryGetValue(id, out var latest) ? latest.Connection.RemoteEndpoint : default;

    public IReadOnlyList<IPAddress> AddressesOf(NodeInstance node) =>
    [
        .. ConnectionsOf(node).Select(static connection => connection.RemoteEndpoint)
            .Where(static remote => remote.HasSocket).Select(static remote => remote.ToIPAddress()).Distinct(),
    ];

    public NodeInstance? Find(NodeId id) => _latestByNode.TryGetValue(id, out var latest) ? latest.Peer : null;

    public NodeInstance? FindNode(ITransportConnection connection) => _connections.TryGetValue(connection.Id, out var known) ? known.Peer : null;

    public IEnumerable<ITransportConnection> ConnectionsOf(NodeInstance node) =>
        _connections.Where(pair => pair.Value.Peer == node).OrderBy(static pair => pair.Key).Select(static pair => pair.Value.Connection);

    public bool IsConnected(NodeInstance node) => Find(node.Id) == node;

    public bool TrySend(NodeInstance to, ReadOnlySpan<byte> packet) =>
        _latestByNode.TryGetValue(to.Id, out var latest) && latest.Peer == to && latest.Connection.TrySend(packet);

    public void Transmit(Outbox outbox)
    {
        foreach (var transmit in outbox.Transmits)
        {
            var packet = outbox.Bytes(transmit);
            if (transmit.MayBypass)
            {
                ProbeBypasses.Send(transport.GetBypass(transmit.To), packet);
            }

            switch (transmit.Path)
            {
                case TransmitPath.Datagram:
                    _ = transport.TrySendDatagram(transmit.To, packet);
                    break;
                case TransmitPath.Stream:
                    // The result is ignored, because a full send queue says nothing about the peer's health. The protocol tolerates lost packets.
                    _ = transport.TrySendFrame(transmit.To, packet);
                    break;
                default:
                    // This is a reply on the connection that the request arrived on. If the connection has closed, the requester notices that itself.
                    if (_connections.TryGetValue(transmit.ConnectionId, out var known))
                    {
                        known.Connection.TrySend(packet);
                    }
                    else
                    {
                        Bypasses.Reply(transmit.ConnectionId, packet);
                    }

                    break;
            }
        }
    }

    /// <summary>Binds an accepted connection to the member that sent a packet on it. Frames to that member can then use the connection.</summary>
    public void Bind(in PumpItem item, MemberTable table)
    {
        var isUnbound = item.ConnectionId != 0 && item.Endpoint.IsNone;
        if (!isUnbound || !_connections.TryGetValue(item.ConnectionId, out var known))
        {
            return;
        }

        if (PacketHeader.TryRead(item.Buffer, out var header) && table.FindInstance(header.Sender) is { } member)
        {
            transport.BindConnection(known.Connection, member.Endpoint);
        }
    }

    /// <summary>
    /// Closes the connections to a dead node, because TCP could retransmit for minutes. If another node, or a newer generation of the dead node, has the same
    /// address, its connections stay open.
    /// </summary>
    public void Disconnect(NodeInstance dead, in NodeEndpoint endpoint) => transport.Disconnect(
        endpoint,
        connection => _connections.TryGetValue(connection.Id, out var known) && known.Peer != dead,
        new IOException($"Member {dead} is dead."));
}
