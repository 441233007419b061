using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;

namespace Gossip.Messaging;

/// <summary>
/// Chooses the connection for the packets of a lane. One thread at a time sends. Other threads report on connections meanwhile: such a race only changes which
/// connection is tried next.
/// </summary>
internal sealed class LaneRoute(LaneTable table, NodeInstance target)
{
    private readonly INodeContext _host = table.Host;
    private ITransportConnection? _current; // used for as long as it works, because packets on different connections can be reordered
    private RelayedConnection? _detour; // chosen by a probe; direct packets do not end it, because only their direction may work
    private ITransportConnection? _inbound; // the connection on which the other node's latest packet arrived
    private ITransportConnection? _connectionToFlush;
    private NodeEndpoint _endpointToFlush;

    public bool IsRelayed => _detour is not null || _current is RelayedConnection;

    public bool Uses(ITransportConnection connection) => _current == connection || _inbound == connection;

    public void OnArrival(ITransportConnection? connection)
    {
        _inbound = connection;
        if (connection is not RelayedConnection)
        {
            StopRelaying(); // a direct connection works
        }
    }

    public void StopRelaying() => _current = _current is RelayedConnection ? null : _current;

    public void ForgetConnections() => _current = _inbound = null;

    /// <summary>Moves to a path that a probe has proved, or with null, gives up all known paths.</summary>
    public void SwitchTo(ITransportConnection? connection) => (_detour, _current, _inbound) = (connection as RelayedConnection, connection, connection);

    /// <summary>Queues a packet on the current connection. If there is none, the transport dials the node, or another member relays the packet.</summary>
    public bool TryQueue(ReadOnlySpan<byte> packet)
    {
        if (_detour is { } detour)
        {
            if (TryQueue(detour, packet))
            {
                return true;
            }

            _detour = null;
        }

        if (_current is { } current && TryQueue(current, packet))
        {
            return true;
        }

        if (_inbound is { } inbound && inbound != _current && TryQueue(inbound, packet))
        {
            _current = inbound;
            return true;
        }

        ForgetConnections();
        return TryQueueForMember(packet) ?? _host.Clients.TrySend(target, packet);
    }

    /// <summary>Queues a packet for the member's endpoint. Returns null when the other node is not in the cluster view.</summary>
    private bool? TryQueueForMember(ReadOnlySpan<byte> packet)
    {
        if (table.Routing.View.Find(target.Id) is not { } member)
        {
            return null;
        }

        _endpointToFlush = member.Endpoint;
        return member.Instance == target && _host.Transport.TryQueueFrame(_endpointToFlush, new(packet) { AwaitsFlush = true });
    }

    /// <summary>Writes the queued packets to the network.</summary>
    public void Flush()
    {
        if (_connectionToFlush is { } connection)
        {
            _connectionToFlush = null;
            connection.Flush();
        }

        if (!_endpointToFlush.IsNone)
        {
            var endpoint = _endpointToFlush;
            _endpointToFlush = default;
            _host.Transport.Flush(endpoint);
        }
    }

    private bool TryQueue(ITransportConnection connection, ReadOnlySpan<byte> packet)
    {
        if (_connectionToFlush != connection)
        {
            Flush();
            _connectionToFlush = connection;
        }

        return connection.TryQueue(new(packet) { AwaitsFlush = true });
    }
}
