using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>Writes and recognizes the questions of a <see cref="SilenceMonitor"/>. They are pings that nodes of all versions answer. Thread-safe.</summary>
internal sealed class ConnectionPings(PumpLinks links, NodeIdentity identity, ObservableValue<ClusterView> views)
{
    /// <inheritdoc cref="ITransportSink.FindSilentPeer"/>
    public SilentPeer? FindPeer(ITransportConnection connection)
    {
        var view = views.Current;
        if ((links.FindNode(connection) ?? FindMemberAt(view, connection.Peer)) is not { } node)
        {
            return null; // a liveness connection or a bypass
        }

        var member = view.Find(node.Id);
        var endpoint = connection.Peer.IsNone && member is not null ? member.Endpoint : connection.Peer;
        if (endpoint.IsNone)
        {
            return null; // a client, which cannot be dialled
        }

        return new SilentPeer(node, endpoint, Write(node, PacketKind.Control), Write(node, PacketKind.Bypass));
    }

    /// <summary>
    /// Answers a trial (a question that is repeated on a new connection) on the sender's other connections too. The sender's first question may wait there
    /// behind a large frame or a slow handler. A stalled connection gets no answer, because that would keep the sender from replacing it.
    /// </summary>
    public void OnBypassFrame(in PacketHeader header, ReadOnlySpan<byte> packet)
    {
        var question = ClientDirectory.CreateQuery(header, identity.Instance);
        if (!packet[PacketHeader.Size..].SequenceEqual(question.AsSpan(PacketHeader.Size)))
        {
            return;
        }

        var answer = Write(header.Sender, PacketKind.Control);
        foreach (var connection in links.ConnectionsOf(header.Sender))
        {
            connection.OnPeerTrial();
            if (!connection.IsStalled)
            {
                connection.TrySend(answer);
            }
        }
    }

    private static NodeInstance? FindMemberAt(ClusterView view, NodeEndpoint endpoint) =>
        endpoint.IsNone ? null : view.Present.FirstOrDefault(member => !member.IsLocal && member.Endpoint == endpoint)?.Instance;

    private byte[] Write(NodeInstance to, PacketKind kind)
    {
        var packet = ClientDirectory.CreateQuery(identity.Header(), to);
        PacketHeader.WriteKind(packet, kind);
        return packet;
    }
}
