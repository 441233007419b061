namespace Gossip.Paxos;

/// <summary>The <see cref="BootstrapCondition"/>s from which each <see cref="BootstrapMode"/> chooses. They apply only to a node with a slot.</summary>
internal static class BootstrapConditions
{
    /// <summary>
    /// Nothing shows that another register exists. Reports of observers (nodes that never vote) only delay the bootstrap, because their register may be gone.
    /// </summary>
    public static BootstrapReason? NoOtherRegister(BootstrapInput facts) => facts switch
    {
        { Witness.Announcement.IsObserver: false } => BootstrapReason.OtherRegister,
        { Witness: not null } when facts.OnlyObserversFor < facts.Timing.ObserverDelay => BootstrapReason.ObserverRemembers,
        { Parent.IsNone: true, Setup.ReplacesDamagedStorage: true } => BootstrapReason.OwnCopyDamaged,
        { Caller: not null } => BootstrapReason.Called,
        { Parent.IsNone: true, Setup.BootstrapError: not null } => BootstrapReason.Reason,
        { WaitingDisk: not null } => BootstrapReason.DiskWaits,
        { Unannounced: not null } => BootstrapReason.MemberUnannounced,
        _ => null,
    };

    /// <summary>All nodes of an inferred list have inferred the same one.</summary>
    public static BootstrapReason? SameInferredList(BootstrapInput facts) => facts switch
    {
        { Slots: null } or { Slots.IsAgreed: true } or { KnownBootstrapNodes: null } => null,
        { SeedsHaveOwnList: true } => BootstrapReason.SeedsHaveOwnList,
        { DifferingSeed: not null } => BootstrapReason.SeedsDiffer,
        _ => BootstrapReason.SeedsMissing,
    };

    /// <summary>No bootstrap node has a different list. The majorities of two lists need not overlap, and only an operator knows which is right.</summary>
    public static BootstrapReason? NoRivalList(BootstrapInput facts) => facts.Rival switch
    {
        { Announcement.Expect: > 0 } when facts.Plan.Expected > 0 => BootstrapReason.RivalCount,
        not null => BootstrapReason.RivalList,
        _ => null,
    };

    /// <summary>There are no more bootstrap nodes than slots.</summary>
    public static BootstrapReason? NoSurplus(BootstrapInput facts) => facts.Slots is { Surplus: not null } ? BootstrapReason.Surplus : null;

    /// <summary>All bootstrap nodes are present, or enough of them have waited for the others.</summary>
    public static BootstrapReason? EnoughNodes(BootstrapInput facts)
    {
        var slots = facts.Slots!;
        var hasWaited = slots.Present == slots.List.Entries.Length || slots.EnoughFor >= facts.Timing.MissingNodesTimeout;
        return slots.Present >= slots.Required && hasWaited ? null : BootstrapReason.NodesMissing;
    }

    /// <summary>
    /// Most seeds have answered, and the others have had time to. A node without a data directory cannot tell its first start from a restart.
    /// </summary>
    public static BootstrapReason? SeedsHaveAnswered(BootstrapInput facts) => facts switch
    {
        { Setup.IsDurable: false, MissingSeeds.Count: > 0 } when facts.Age < facts.Timing.MissingNodesTimeout => BootstrapReason.SeedsSilent,
        { Setup.IsDurable: false, Parent.IsNone: true, Plan.IsForOthers: false, SilentSeeds.Count: > 0 } => BootstrapReason.MostSeedsSilent,
        _ => null,
    };

    /// <summary>No node that may vote has a lower port than this one.</summary>
    public static BootstrapReason? LowestPort(BootstrapInput facts) => facts switch
    {
        { CandidateAtLowerPort: not null } => BootstrapReason.LowerPort,
        { HasDefaultPort: false } when facts.Age < facts.Timing.DeveloperTimeout => BootstrapReason.SeekingDefaultPort,
        { HasDefaultPort: true, OtherCandidate: not null } when facts.Age < facts.Timing.DeveloperDefaultPortDelay => BootstrapReason.OtherMayCreate,
        _ => null,
    };

    /// <summary>This node is the oldest on the platform's list, and all others on it consent. See <see cref="BootstrapConsent"/>.</summary>
    public static BootstrapReason? ListedNodesConsent(BootstrapInput facts) => facts switch
    {
        // The search for copies must not go on without a node that is still listed.
        { IsBound: true, Parent.IsNone: false, Listing.Trouble: not null } => BootstrapReason.ListUnusableWhileBound,
        { IsBound: true } => null,
        { Listing.Trouble: not null } => BootstrapReason.ListUnusable,
        { Listing.OlderNode: not null } => BootstrapReason.OlderNode,
        { OffersVote: false } => BootstrapReason.NoListedVoter,
        { Listing.MayPredateVoters: true } => BootstrapReason.ListMayBeStale,
        { Listing.Unconsenting.Count: > 0 } => BootstrapReason.ConsentMissing,
        { Listing.MayConsent: false } => BootstrapReason.CannotConsent,
        _ => null,
    };

    /// <summary>A copy has been fetched before the acceptor leaves the old register, so that a refused recovery changes nothing.</summary>
    public static BootstrapReason? HasLatestCopy(BootstrapInput facts) => facts switch
    {
        { Copy: null, IsSearchStalled: true } => BootstrapReason.SearchStalled,
        { Copy: null } => BootstrapReason.Searching,
        { Copy.Value: null } => BootstrapReason.NoCopy,
        _ => null,
    };
}
