using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Node;

/// <content>Routes packets and connection events to the parts of the node that handle them.</content>
internal sealed partial class NodeRuntime
{
    public void OnDataPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
        if (IsFromThisCluster(header))
        {
            BindConnection(header, connection);
            _messaging.OnPacket(header, packet, connection);
        }
    }

    public void OnStreamPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection connection)
    {
        if (IsFromThisCluster(header))
        {
            BindConnection(header, connection);
            _streams.OnPacket(header, packet, connection);
        }
    }

    public void OnStreamUndeliverable(ReadOnlySpan<byte> packet) => _streams.OnUndeliverable(packet);

    public void OnRoom(ITransportConnection connection) => _streams.OnSendSpaceAvailable(connection);

    public void OnConnectionEnded(ITransportConnection connection)
    {
        _streams.OnDisconnected(connection);
        _messaging.OnDisconnected(connection);
    }

    public void OnAgreementPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection connection)
    {
        if (Table is not null && IsFromThisCluster(header))
        {
            BindConnection(header, connection);
            if (AgreementPacket.KindOf(packet) < MessageKind.CoordinationRequest)
            {
                Table.Agreement.OnPacket(header, packet);
            }
            else
            {
                Coordination!.OnPacket(header, packet);
            }
        }
    }

    public void OnPeerUnreachable(in NodeEndpoint peer)
    {
        Table?.Agreement.OnUnreachable(peer);
        Coordination?.OnUnreachable(peer);
    }

    public void OnUndeliverable(in NodeEndpoint peer, Exception? error)
    {
        if (error is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            Table?.Agreement.OnRefused(peer);
            Coordination?.Host?.Agreement.OnRefused(peer);
        }
        else if (error is TlsRefusedException refused)
        {
            Joiner.OnTlsRefused(peer, refused);
        }
        else if (error is LinkRefusedException { IsTokenRefused: true })
        {
            Joiner.OnTokenRefused(peer);
            if (_refusalLimit.TryAcquire())
            {
                GossipLog.TokenRefused(_logger, peer.ToString());
            }
        }
    }

    public void OnDataUndeliverable(in NodeEndpoint to, ReadOnlySpan<byte> packet) => _messaging.OnUndeliverable(to, packet);

    public void OnAcceptFailed(Exception error) => GossipLog.AcceptFailed(_logger, Transport.LocalEndpoint.ToString(), error.Message);

    private bool IsFromThisCluster(in PacketHeader header) =>
        header.ClusterHash == Identity.ClusterHash
        && header.KeyId == 0
        && Identity.Versions.Contains(header.Version);

    /// <summary>
    /// Associates a connection whose peer is still unknown with the member that sent this packet. Frames to that member then use the connection.
    /// </summary>
    private void BindConnection(in PacketHeader header, ITransportConnection? connection)
    {
        if (connection is { Peer.IsNone: true } && Views.Current.Find(header.Sender.Id) is { } member && member.Instance == header.Sender)
        {
            Transport.BindConnection(connection, member.Endpoint);
        }
    }
}
