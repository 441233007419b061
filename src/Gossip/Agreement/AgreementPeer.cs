using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>Another member as gossip knows it.</summary>
/// <param name="Id">The identity.</param>
/// <param name="Address">The address.</param>
/// <param name="Presence">The presence.</param>
/// <param name="Notice">The notice about its part in the agreement, or null.</param>
/// <param name="Height">The greatest height (version number) of the state that it reported. See <see cref="IRegisterState.Height"/>.</param>
internal sealed record AgreementPeer(NodeId Id, NodeEndpoint Address, PeerPresence Presence, AgreementNotice? Notice, long Height = 0)
{
    public bool IsPresent => Presence == PeerPresence.Present;

    /// <summary>
    /// Whether an acceptor of this member is provably lost. Either the member left without a durable store, or the member itself reports that its earlier
    /// store was a voter. Reports of other members prove nothing: they may have seen another store before the acceptor became a voter. An unreachable node
    /// proves nothing, either.
    /// </summary>
    /// <param name="acceptor">The acceptor.</param>
    /// <param name="incarnation">The register.</param>
    /// <param name="epoch">The epoch in which the acceptor is a voter.</param>
    public bool HasLost(AcceptorId acceptor, Guid incarnation, long epoch) => Notice is { } notice && (notice.Store == acceptor.Store
        ? Presence == PeerPresence.Left && !notice.IsDurable
        : notice.Lineage.Incarnation == incarnation && notice.LostStoreEpoch >= epoch);

    /// <summary>
    /// Whether an acceptor of this member may be lost. A node with another store must first learn that its earlier store was a voter, before it can
    /// report the loss.
    /// </summary>
    public bool MayHaveLost(AcceptorId acceptor) => Notice is { } notice && (notice.Store != acceptor.Store || (Presence == PeerPresence.Left && !notice.IsDurable));
}

/// <summary>The presence of a member.</summary>
internal enum PeerPresence
{
    /// <summary>Present.</summary>
    Present,

    /// <summary>Considered dead, but perhaps only disconnected.</summary>
    Dead,

    /// <summary>Left the cluster.</summary>
    Left,
}
