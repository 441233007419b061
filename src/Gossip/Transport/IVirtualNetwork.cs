using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>A network that a node uses instead of sockets, in tests and simulations.</summary>
internal interface IVirtualNetwork
{
    ITransport Bind(NodeEndpoint endpoint);
}
