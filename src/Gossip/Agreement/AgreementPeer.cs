using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>Another member, as this node knows it from gossip.</summary>
/// <param name="Id">The member's identity.</param>
/// <param name="Address">The member's address.</param>
/// <param name="Presence">Whether the member is present, dead or has left.</param>
/// <param name="Notice">What the member announces about its store, its vote and its register. Null if this node has received no notice.</param>
/// <param name="Height">The greatest height (version number) of the state that the member has reported. See <see cref="IRegisterState.Height"/>.</param>
internal sealed record AgreementPeer(NodeId Id, NodeEndpoint Address, PeerPresence Presence, AgreementNotice? Notice, long Height = 0)
{
    public bool IsPresent => Presence == PeerPresence.Present;

    /// <summary>Whether its verdict says that its host refuses connections. A firewall can cause that, so it never suffices for a succession.</summary>
    public bool IsRefusing { get; init; }

    /// <summary>
    /// The member's notice about the table, while it has none about the lock store. A node opens the table first, and its first lock store has the same
    /// <see cref="AgreementNotice.ReplicaId"/>.
    /// </summary>
    public AgreementNotice? TableNotice { get; init; }

    /// <summary>Names a node in a message: by its name, if that is known, and by its address.</summary>
    public static string Describe(NodeId node, NodeEndpoint address) => NodeNames.Find(node) is { } name ? $"{name} at {address}" : $"{address}";

    public override string ToString() => Describe(Id, Address);

    /// <summary>
    /// Whether the member has not opened its store yet, and may have a copy of the register in it. Any used data directory counts, because the known voters
    /// may be those of an old epoch.
    /// </summary>
    public bool MayHaveUnopenedCopy(Configuration voters) => Notice is null && (TableNotice is { } table
        ? table is { OpenCount: > 1, IsObserver: false } || voters.Contains(new AcceptorId(Id, table.ReplicaId))
        : voters.HasVoterOn(Id));

    /// <summary>
    /// Whether an acceptor (a store) of this member is provably lost. Either the member has left and its store was not durable, or the member itself reports
    /// that it has lost a store that was a voter.
    /// </summary>
    /// <remarks>
    /// If other members have seen this member with a different store, that proves no loss, because that store may be older than the acceptor's. An
    /// unreachable member proves no loss either.
    /// </remarks>
    /// <param name="acceptor">The acceptor.</param>
    /// <param name="incarnation">The register.</param>
    /// <param name="epoch">The epoch in which the acceptor is a voter.</param>
    public bool HasLost(AcceptorId acceptor, Guid incarnation, long epoch) => Notice is { } notice && (notice.ReplicaId == acceptor.ReplicaId
        ? Presence == PeerPresence.Left && !notice.IsDurable
        : notice.HistoryId.Incarnation == incarnation && notice.LostStorageEpoch >= epoch);

    /// <summary>
    /// Whether an acceptor of this member may be lost, even if that is not proven yet. A node with a new store can report the loss only after it has learned
    /// that its previous store was a voter.
    /// </summary>
    public bool MayHaveLost(AcceptorId acceptor) =>
        Notice is { } notice && (notice.ReplicaId != acceptor.ReplicaId || (Presence == PeerPresence.Left && !notice.IsDurable));
}

/// <summary>The presence of a member.</summary>
internal enum PeerPresence
{
    /// <summary>The member is in the cluster, and is not considered dead.</summary>
    Present,

    /// <summary>The member is considered dead, but may only be disconnected.</summary>
    Dead,

    /// <summary>The member has left the cluster.</summary>
    Left,
}
