namespace Gossip.Paxos;

/// <summary>Why a node waits, binds or creates a register. The reasons are in the order in which they are checked, under the names of their checks.</summary>
internal enum BootstrapReason
{
    // CheckManualRecovery

    /// <summary>This node knows no register.</summary>
    NothingToRecover,

    /// <summary>This node does not vote.</summary>
    CannotRecoverHere,

    /// <summary>A majority of the voters is present.</summary>
    MajorityPresent,

    /// <summary>A present member is still opening its storage.</summary>
    CopyUnopened,

    /// <summary>The loss was proven so recently that a present bootstrap node may still heal it.</summary>
    SuccessorDue,

    // AwaitProof

    /// <summary>Nothing proves that a majority is lost.</summary>
    LossUnproven,

    /// <summary>A present member is still opening its storage.</summary>
    HolderOpening,

    /// <summary>An absent member may know newer voters, and the wait for that member has not ended.</summary>
    HolderUnreachable,

    /// <summary>Gossip may still bring newer voters.</summary>
    ProofTooNew,

    // HasSlot

    /// <summary>This node is no bootstrap node.</summary>
    NoSlot,

    // NoOtherRegister

    /// <summary>A member that may vote reports another register.</summary>
    OtherRegister,

    /// <summary>A member that never votes has just reported another register.</summary>
    ObserverRemembers,

    /// <summary>This node's copy was damaged, and the new register would be a first one.</summary>
    OwnCopyDamaged,

    /// <summary>A node that has a register has just called this node.</summary>
    Called,

    /// <summary>Another replica's data directory has a table, and the new register would be a first one.</summary>
    Reason,

    /// <summary>This node has no data directory, and a member with one leaves the first register to the operator.</summary>
    DiskWaits,

    /// <summary>A new member has not said yet whether it knows a register.</summary>
    MemberUnannounced,

    // SameInferredList

    /// <summary>The seeds have a list without this node.</summary>
    SeedsHaveOwnList,

    /// <summary>A present seed has another list.</summary>
    SeedsDiffer,

    /// <summary>A seed has not reported its list.</summary>
    SeedsMissing,

    // NoRivalList

    /// <summary>A bootstrap node expects another number of nodes.</summary>
    RivalCount,

    /// <summary>A bootstrap node has another list.</summary>
    RivalList,

    // NoSurplus

    /// <summary>There are more bootstrap nodes than slots.</summary>
    Surplus,

    // EnoughNodes

    /// <summary>Too few bootstrap nodes are present, or the wait for the rest has not ended.</summary>
    NodesMissing,

    // SeedsHaveAnswered

    /// <summary>This node has no data directory, and the wait for missing seeds has not ended.</summary>
    SeedsSilent,

    /// <summary>This node has no data directory, and at least half of its seeds are not members and refuse no connection.</summary>
    MostSeedsSilent,

    // LowestPort

    /// <summary>A node that may vote has a lower port.</summary>
    LowerPort,

    /// <summary>The wait for the node at the default port has not ended.</summary>
    SeekingDefaultPort,

    /// <summary>This node has just started at the default port, beside a node that may vote.</summary>
    OtherMayCreate,

    // ListedNodesConsent

    /// <summary>This node is bound to a successor, and nothing follows from the platform's list.</summary>
    ListUnusableWhileBound,

    /// <summary>Nothing follows from the platform's list.</summary>
    ListUnusable,

    /// <summary>Another listed node that may vote is older.</summary>
    OlderNode,

    /// <summary>No listed node can vote.</summary>
    NoListedVoter,

    /// <summary>The list may be older than the missing voters.</summary>
    ListMayBeStale,

    /// <summary>A listed node has not consented.</summary>
    ConsentMissing,

    /// <summary>This node has just consented to another plan, or sees a majority.</summary>
    CannotConsent,

    // HasLatestCopy

    /// <summary>The search for the latest copy makes no progress.</summary>
    SearchStalled,

    /// <summary>The search for the latest copy has not ended.</summary>
    Searching,

    /// <summary>No reachable member has a copy.</summary>
    NoCopy,

    // NextStep

    /// <summary>The wait for a call has not ended, and the new register would be a first one.</summary>
    Listening,

    /// <summary>This node does not vote, and the mode is automatic.</summary>
    NotVoting,

    /// <summary>This node has not taken its slot.</summary>
    ReadyToBind,

    /// <summary>This node is already proposing.</summary>
    Proposing,

    /// <summary>Other bootstrap nodes may propose first.</summary>
    NotItsTurn,

    /// <summary>A successor still needs the latest copy.</summary>
    CopyAwaited,

    /// <summary>No other reason applies.</summary>
    ReadyToCreate,
}
