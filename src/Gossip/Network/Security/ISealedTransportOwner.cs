using Gossip.Primitives;

namespace Gossip.Security;

/// <summary>
/// Receives the events of a <see cref="SealedTransport"/>, which encrypts and decrypts packets. The methods are called from any thread, and must not block.
/// </summary>
internal interface ISealedTransportOwner
{
    /// <summary>Called when a packet was dropped because it could not be decrypted. Replayed packets are not reported.</summary>
    void OnRefused(in NodeEndpoint from, DecryptResult verdict, byte keyId);

    /// <summary>
    /// Called when this node and the node at a dialled endpoint cannot read each other's packets. The evidence is an unauthenticated packet, which anyone can
    /// forge. Use this call only to explain a failed join.
    /// </summary>
    void OnKeyMismatch(in NodeEndpoint dialled);

    /// <summary>
    /// Called when a peer refuses this node's packets, although this node has decrypted the peer's packets on the same connection. The peer has missed a key
    /// change.
    /// </summary>
    void OnRefusedByPeer(in NodeEndpoint from, byte keyId);
}
