namespace Gossip.Agreement;

/// <summary>Why a node waits, binds or creates a register. docs/internals/agreement.md has the same rows, in the order in which they are checked.</summary>
internal enum CreationReason
{
    // DoubtOperator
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
    MemberUnannounced,

    // SameInferredList
    SeedsAreFounders,
    SeedsDiffer,
    SeedsMissing,

    // NoRivalList
    RivalCount,
    RivalList,

    // NoSurplus
    Surplus,

    // EnoughFounders
    FoundersMissing,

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

    // CopyAtHand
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
