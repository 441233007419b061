using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Messaging;

/// <summary>The connection back to a member whose packet was relayed. Answers return through the same relay.</summary>
internal sealed class RelayedConnection(ITransportConnection toRelay, Relay relay, NodeInstance origin) : ITransportConnection
{
    public long Id => toRelay.Id;

    public NodeEndpoint Peer => toRelay.Peer;

    public NodeEndpoint RemoteEndpoint => toRelay.RemoteEndpoint;

    public bool TrySend(ReadOnlySpan<byte> packet) => relay.TrySend(toRelay, origin, packet);

    public void Close(Exception? error)
    {
        // The underlying connection to the relaying member stays open, because it carries other packets, too.
    }
}
