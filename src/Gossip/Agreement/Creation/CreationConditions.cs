namespace Gossip.Agreement;

/// <summary>The <see cref="CreationCondition"/>s from which each <see cref="CreationWay"/> chooses. They apply only to a node with a slot.</summary>
internal static class CreationConditions
{
    /// <summary>Nothing shows that another register exists. A report of observers alone is only a delay, because their register may be gone.</summary>
    public static CreationReason? NoOtherRegister(CreationFacts facts) => facts switch
    {
        { Witness.Notice.IsObserver: false } => CreationReason.OtherRegister,
        { Witness: not null } when facts.OnlyObserversFor < facts.Timing.ObserverDelay => CreationReason.ObserverRemembers,
        { Parent.IsNone: true, Setup.ReplacesDamagedStore: true } => CreationReason.OwnCopyDamaged,
        { Caller: not null } => CreationReason.Called,
        { Parent.IsNone: true, Setup.BootstrapObstacle: not null } => CreationReason.Obstacle,
        { Unannounced: not null } => CreationReason.MemberUnannounced,
        _ => null,
    };

    /// <summary>All nodes of an inferred list have inferred the same one.</summary>
    public static CreationReason? SameInferredList(CreationFacts facts) => facts switch
    {
        { Slots: null } or { Slots.IsAgreed: true } or { KnownFounders: null } => null,
        { SeedsHaveOwnList: true } => CreationReason.SeedsAreFounders,
        { DifferingSeed: not null } => CreationReason.SeedsDiffer,
        _ => CreationReason.SeedsMissing,
    };

    /// <summary>No bootstrap node has a different list. The majorities of two lists need not overlap, and only an operator knows which is right.</summary>
    public static CreationReason? NoRivalList(CreationFacts facts) => facts.Rival switch
    {
        { Notice.Expect: > 0 } when facts.Plan.Expected > 0 => CreationReason.RivalCount,
        not null => CreationReason.RivalList,
        _ => null,
    };

    /// <summary>There are no more bootstrap nodes than slots.</summary>
    public static CreationReason? NoSurplus(CreationFacts facts) => facts.Slots is { Surplus: not null } ? CreationReason.Surplus : null;

    /// <summary>All bootstrap nodes are present, or enough of them have waited for the others.</summary>
    public static CreationReason? EnoughFounders(CreationFacts facts)
    {
        var slots = facts.Slots!;
        var hasWaited = slots.Present == slots.List.Entries.Length || slots.EnoughFor >= facts.Timing.MissingNodesTimeout;
        return slots.Present >= slots.Required && hasWaited ? null : CreationReason.FoundersMissing;
    }

    /// <summary>The seeds have had time to answer. A node without a data directory cannot tell its first start from a restart.</summary>
    public static CreationReason? SeedsHaveAnswered(CreationFacts facts) => facts switch
    {
        { Setup.IsDurable: false, MissingSeeds.Count: > 0 } when facts.Age < facts.Timing.MissingNodesTimeout => CreationReason.SeedsSilent,
        _ => null,
    };

    /// <summary>No node that may vote has a lower port than this one.</summary>
    public static CreationReason? LowestPort(CreationFacts facts) => facts switch
    {
        { CandidateAtLowerPort: not null } => CreationReason.LowerPort,
        { HasDefaultPort: false } when facts.Age < facts.Timing.DeveloperTimeout => CreationReason.SeekingDefaultPort,
        { HasDefaultPort: true, OtherCandidate: not null } when facts.Age < facts.Timing.DeveloperDefaultPortDelay => CreationReason.OtherMayCreate,
        _ => null,
    };

    /// <summary>This node is the oldest on the platform's list, and all others on it consent. See <see cref="ListConsent"/>.</summary>
    public static CreationReason? ListedNodesConsent(CreationFacts facts) => facts switch
    {
        // The search for copies must not go on without a node that is still listed.
        { IsBound: true, Parent.IsNone: false, Listing.Trouble: not null } => CreationReason.ListUnusableWhileBound,
        { IsBound: true } => null,
        { Listing.Trouble: not null } => CreationReason.ListUnusable,
        { Listing.OlderNode: not null } => CreationReason.OlderNode,
        { OffersVote: false } => CreationReason.NoListedVoter,
        { Listing.MayPredateVoters: true } => CreationReason.ListMayBeStale,
        { Listing.Unconsenting.Count: > 0 } => CreationReason.ConsentMissing,
        { Listing.MayConsent: false } => CreationReason.CannotConsent,
        _ => null,
    };

    /// <summary>A copy has been fetched before the store leaves the old register, so that a refused recovery changes nothing.</summary>
    public static CreationReason? CopyAtHand(CreationFacts facts) => facts switch
    {
        { Copy: null, IsSearchStalled: true } => CreationReason.SearchStalled,
        { Copy: null } => CreationReason.Searching,
        { Copy.Value: null } => CreationReason.NoCopy,
        _ => null,
    };
}
