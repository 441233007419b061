using Gossip.Primitives;

namespace Gossip.Security;

/// <summary>Receives the events of a sealed transport. Its methods are called from any thread, and must not block.</summary>
internal interface ISealedTransportOwner
{
    /// <summary>Called when a packet was dropped because it could not be opened. Replayed packets are not reported.</summary>
    void OnRefused(in NodeEndpoint from, SealVerdict verdict, byte keyId);

    /// <summary>
    /// Called when this node and the node at a dialled endpoint cannot read each other's packets. Anyone can forge the refusal that says so. It may
    /// explain a failed join, and must have no other effect.
    /// </summary>
    void OnKeyMismatch(in NodeEndpoint dialled);

    /// <summary>
    /// Called when another node refuses this node's packets, although this node has opened that node's packets on the same connection. That node was left
    /// out of a change of keys.
    /// </summary>
    void OnNotUnderstood(in NodeEndpoint from, byte keyId);
}
