using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>A network that a node uses instead of sockets, in tests and simulations.</summary>
internal interface IVirtualNetwork
{
    /// <param name="endpoint">The node's address.</param>
    /// <param name="streamOnly">Whether the node would have no socket for datagrams.</param>
    ITransport Bind(NodeEndpoint endpoint, bool streamOnly);
}
