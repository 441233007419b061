using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>The node at the other end of a silent connection.</summary>
/// <param name="Node">The node.</param>
/// <param name="Endpoint">The address for a new connection.</param>
/// <param name="Question">A packet that the node answers on the same connection.</param>
/// <param name="TrialQuestion">The same for a connection that the node should use for nothing else.</param>
internal sealed record SilentPeer(NodeInstance Node, NodeEndpoint Endpoint, byte[] Question, byte[] TrialQuestion);
