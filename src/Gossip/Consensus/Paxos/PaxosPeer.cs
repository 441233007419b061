using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Another member, as this node knows it from gossip.</summary>
/// <param name="Id">The member's identity.</param>
/// <param name="Address">The member's address.</param>
/// <param name="Presence">Whether the member is present, dead or has left.</param>
/// <param name="Announcement">What the member announces about its storage, its vote and its register. Null if this node has received no announcement.</param>
/// <param name="Height">The greatest height (version number) of the state that the member has reported. See <see cref="IRegisterState.Height"/>.</param>
internal sealed record PaxosPeer(NodeId Id, NodeEndpoint Address, PeerPresence Presence, PaxosAnnouncement? Announcement, long Height = 0)
{
    public bool IsPresent => Presence == PeerPresence.Present;

    /// <summary>Whether the member has stopped cleanly, and its votes were only in the memory of its process.</summary>
    public bool HasLeftWithoutStorage => Presence == PeerPresence.Left && Announcement is { IsDurable: false };

    /// <summary>Whether the report of its death says that its host refuses connections. A firewall can cause that, so it proves no loss.</summary>
    public bool IsRefusing { get; init; }

    /// <summary>
    /// The member's announcement about the table, while it has none about the lock store. A node opens the table first, and its first replica of the lock store
    /// has the same <see cref="PaxosAnnouncement.ReplicaId"/>.
    /// </summary>
    public PaxosAnnouncement? TableAnnouncement { get; init; }

    /// <summary>Whether the member has announced its stop. Its host may still work for a while, and its node still votes.</summary>
    public bool HasAnnouncedStop { get; init; }

    /// <summary>Whether the member's silo has not started yet. Its start may still fail.</summary>
    public bool IsStarting { get; init; }

    /// <summary>Whether the member may vote, and has a data directory.</summary>
    public bool MayVoteOnDisk => (Announcement ?? TableAnnouncement) is { IsDurable: true, IsObserver: false };

    /// <summary>Whether the member offers a vote on its disk, and is not about to stop.</summary>
    public bool StaysWithDisk =>
        IsPresent && !HasAnnouncedStop && (Announcement ?? TableAnnouncement) is { IsDurable: true, OffersVote: true, IsStopping: false };

    /// <summary>Whether the member is present, and is a bootstrap node.</summary>
    public bool MayBootstrap =>
        IsPresent && (Announcement ?? TableAnnouncement) is { } announcement
            && (announcement.BootstrapIndex >= 0 || announcement.InferredBootstrapList != Guid.Empty);

    /// <summary>Whether the member may vote on a disk, and creates no register itself. It may be absent.</summary>
    public bool LeavesTableToOperator =>
        MayVoteOnDisk && Announcement is { BootstrapIndex: < 0 } announcement && announcement.InferredBootstrapList == Guid.Empty;

    /// <summary>Names a node in a message: by its name, if that is known, and by its address.</summary>
    public static string Describe(NodeId node, NodeEndpoint address) => NodeNameLookup.Find(node) is { } name ? $"{name} at {address}" : $"{address}";

    public override string ToString() => Describe(Id, Address);

    /// <summary>
    /// Whether the member has not opened its storage yet, and may have a copy of the register in it. Any used data directory counts, because the known voters
    /// may be those of an old epoch.
    /// </summary>
    public bool MayHaveUnopenedCopy(Configuration voters)
    {
        if (Announcement is not null)
        {
            return false;
        }

        if (TableAnnouncement is not { } table)
        {
            return voters.HasVoterOn(Id);
        }

        return table is { OpenCount: > 1, IsObserver: false } || voters.Contains(new AcceptorId(Id, table.ReplicaId));
    }

    /// <summary>Whether the member, which has not opened the lock store, is in its first run with storage that cannot hold an acceptor.</summary>
    public bool HasNeverHad(AcceptorId acceptor) => TableAnnouncement is { OpenCount: <= 1 } table && table.ReplicaId != acceptor.ReplicaId;

    /// <summary>
    /// Whether an acceptor of this member is provably lost. Either the member has left and its storage was not durable, or the member itself reports
    /// that it has lost the storage with which it voted.
    /// </summary>
    /// <remarks>
    /// If other members have seen this member with a different replica id, that proves no loss, because that id may be older than the acceptor's. An
    /// unreachable member proves no loss either.
    /// </remarks>
    /// <param name="acceptor">The acceptor.</param>
    /// <param name="incarnation">The register.</param>
    /// <param name="epoch">The epoch in which the acceptor is a voter.</param>
    public bool HasLost(AcceptorId acceptor, Guid incarnation, long epoch)
    {
        if (Announcement is not { } announcement)
        {
            return false;
        }

        if (announcement.ReplicaId == acceptor.ReplicaId)
        {
            return HasLeftWithoutStorage;
        }

        return announcement.HistoryId.Incarnation == incarnation && announcement.LostStorageEpoch >= epoch;
    }

    /// <summary>
    /// Whether an acceptor of this member may be lost, even if that is not proven yet. A node with new storage can report the loss only after it has learned
    /// that its previous replica id was a voter.
    /// </summary>
    public bool MayHaveLost(AcceptorId acceptor) => Announcement is { } announcement
        ? announcement.ReplicaId != acceptor.ReplicaId || HasLeftWithoutStorage
        : HasNeverHad(acceptor) && TableAnnouncement is { IsDurable: false };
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
