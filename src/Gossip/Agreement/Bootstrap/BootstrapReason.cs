namespace Gossip.Agreement;

/// <summary>Why a node waits, binds or creates a register. docs/internals/agreement.md has the same rows, in the order in which they are checked.</summary>
internal enum BootstrapReason
{
    // CheckManualRecovery
    NothingToRecover,
    CannotRecoverHere,
    MajorityPresent,
    CopyUnopened,
    SuccessorDue,

    // AwaitProof
    LossUnproven,
    HolderOpening,
    HolderUnreachable,
    ProofTooNew,

    // HasSlot
    NoSlot,

    // NoOtherRegister
    OtherRegister,
    ObserverRemembers,
    OwnCopyDamaged,
    Called,
    Obstacle,
    DiskWaits,
    MemberUnannounced,

    // SameInferredList
    SeedsHaveOwnList,
    SeedsDiffer,
    SeedsMissing,

    // NoRivalList
    RivalCount,
    RivalList,

    // NoSurplus
    Surplus,

    // EnoughNodes
    NodesMissing,

    // SeedsHaveAnswered
    SeedsSilent,

    // LowestPort
    LowerPort,
    SeekingDefaultPort,
    OtherMayCreate,

    // ListedNodesConsent
    ListUnusableWhileBound,
    ListUnusable,
    OlderNode,
    NoListedVoter,
    ListMayBeStale,
    ConsentMissing,
    CannotConsent,

    // HasLatestCopy
    SearchStalled,
    Searching,
    NoCopy,

    // NextStep
    Listening,
    NotVoting,
    ReadyToBind,
    Proposing,
    NotItsTurn,
    CopyAwaited,
    ReadyToCreate,
}
