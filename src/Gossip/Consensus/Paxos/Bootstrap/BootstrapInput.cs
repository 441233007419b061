using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>All that a node knows when it decides whether to create a register.</summary>
/// <param name="Setup">The setup of the node, which names its <see cref="BootstrapMode"/>.</param>
/// <param name="Parent">The register to replace. None for a first register.</param>
/// <param name="Peers">The other members.</param>
/// <param name="Slots">The vote in which this node has a slot, or null.</param>
internal sealed record BootstrapInput(PaxosSetup Setup, HistoryId Parent, IReadOnlyCollection<PaxosPeer> Peers, BootstrapPresence? Slots)
{
    public BootstrapPlan Plan => Setup.Bootstrap;

    public BootstrapTiming Timing => Setup.BootstrapTiming;

    /// <inheritdoc cref="BootstrapVote.PreferredVoters"/>
    public BootstrapList? KnownBootstrapNodes { get; init; }

    /// <summary>The time since the first decision about this register.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>For how long this node has held its slot in the vote, with all conditions met.</summary>
    public TimeSpan ReadyFor { get; init; }

    /// <summary>For how long only observers have reported another register.</summary>
    public TimeSpan OnlyObserversFor { get; init; }

    /// <summary>A new member that has not said yet whether it knows a register.</summary>
    public PaxosPeer? Unannounced { get; init; }

    /// <summary>A node with a register that has just contacted this one, and is no member yet.</summary>
    public NodeEndpoint? Caller { get; init; }

    /// <summary>The voters of <see cref="Parent"/>.</summary>
    public Configuration? Voters { get; init; }

    public QuorumLoss Loss { get; init; } = QuorumLoss.None;

    public bool IsQuorate { get; init; }

    /// <inheritdoc cref="Bootstrapper.IsLeftToOperator"/>
    public bool IsLeftToOperator { get; init; }

    public bool OffersVote { get; init; } = true;

    /// <summary>Whether this node's acceptor has taken its slot, and so has left the old register permanently.</summary>
    public bool IsBound { get; init; }

    public bool IsProposing { get; init; }

    /// <summary>What follows from the platform's list, if the mode uses one.</summary>
    public NodeListStatus? Listing { get; init; }

    /// <summary>The latest copy of <see cref="Parent"/> or an ancestor. It has no value if none has survived. Null until the search has ended.</summary>
    public RegisterCopy? Copy { get; init; }

    /// <inheritdoc cref="RegisterCopySearch.Awaited"/>
    public PaxosPeer? AwaitedHolder { get; init; }

    public bool IsSearchStalled { get; init; }

    /// <summary>For a manual recovery: what the automatic mode waits for.</summary>
    public string AutomaticWait { get; init; } = "";

    /// <summary>A member that reports a register other than <see cref="Parent"/> and its ancestors. Members that may vote come before observers.</summary>
    public PaxosPeer? Witness => Peers.Where(ReportsOtherRegister).MinBy(static peer => peer.Announcement!.IsObserver);

    /// <summary>For a first register: a member whose data directory keeps this node from creating it.</summary>
    public PaxosPeer? WaitingDisk => Parent.IsNone && Plan.YieldsToDisks ? Peers.FirstOrDefault(static peer => peer.LeavesTableToOperator) : null;

    public bool IsManual => Plan.Mode.Proof == LossProof.Operator;

    /// <summary>For a manual recovery: a present member whose storage may have a copy, and is not open yet.</summary>
    public PaxosPeer? UnopenedHolder => Voters is null ? null : Peers.FirstOrDefault(peer => peer.IsPresent && peer.MayHaveUnopenedCopy(Voters));

    /// <summary>For a manual recovery: how much longer an automatic successor has precedence.</summary>
    public TimeSpan RecoveryDelayLeft => Setup.QuorumRecoveryTiming.RecoveryDelay - Loss.ProvenFor;

    /// <summary>For an inferred list: whether a seed reports a list of just this node's seeds.</summary>
    public bool SeedsHaveOwnList => PresentSeeds.Any(peer => HasList(peer.Announcement!, KnownBootstrapNodes!.Id));

    /// <summary>For an inferred list: a seed that does not report this node's list.</summary>
    public PaxosPeer? DifferingSeed => Slots is null ? null : PresentSeeds.FirstOrDefault(peer => !HasList(peer.Announcement!, Slots.FirstListId));

    /// <summary>For a node with a slot: a bootstrap node that has a different list.</summary>
    public PaxosPeer? Rival => Slots is null ? null : Peers.FirstOrDefault(IsRival);

    /// <summary>Those of <see cref="BootstrapPlan.Seeds"/> at which no member is present.</summary>
    public IReadOnlyList<string> MissingSeeds => [.. Plan.Seeds.Except(PresentAddresses, StringComparer.Ordinal)];

    /// <inheritdoc cref="PaxosSetup.FindSilentSeeds"/>
    public IReadOnlyList<string> SilentSeeds => Setup.FindSilentSeeds();

    public bool HasDefaultPort => Setup.Address.Port == GossipAddress.DefaultPort;

    /// <summary>A present member that may vote.</summary>
    public PaxosPeer? OtherCandidate => Candidates.FirstOrDefault();

    public PaxosPeer? CandidateAtLowerPort => Candidates.FirstOrDefault(peer => peer.Address.Port < Setup.Address.Port);

    /// <inheritdoc cref="StartupListenPeriod"/>
    public TimeSpan ListeningTime => Plan.Mode.Listening switch
    {
        StartupListenPeriod.None => TimeSpan.Zero,
        StartupListenPeriod.Long when !Setup.IsDurable => Timing.VolatileStartDelay,
        _ => Timing.StartDelay,
    };

    private IEnumerable<PaxosPeer> Candidates => Peers.Where(static peer => peer is { IsPresent: true, Announcement.OffersVote: true });

    private IEnumerable<PaxosPeer> PresentSeeds =>
        Peers.Where(peer => peer is { IsPresent: true, Announcement: not null } && KnownBootstrapNodes?.IndexOf(peer.Address) >= 0);

    private IEnumerable<string> PresentAddresses =>
        Peers.Where(static peer => peer.IsPresent).Select(static peer => $"{peer.Address}").Append($"{Setup.Address}");

    private static bool HasList(PaxosAnnouncement announcement, Guid list) => announcement.InferredBootstrapList == list || announcement.BootstrapList == list;

    private bool IsRival(PaxosPeer peer)
    {
        if (peer is not { IsPresent: true, Announcement: { OffersVote: true, BootstrapIndex: >= 0 } announcement })
        {
            return false;
        }

        // A successor's list has a new identity. A node that still reports the first one has the same list, and does not know of the loss yet.
        var hasSameList = announcement.BootstrapList == Slots!.List.Id || announcement.BootstrapList == Slots.FirstListId;
        var mayHaveSameParent = Parent.IsNone || announcement.HistoryId.IsNone || announcement.HistoryId.Incarnation == Parent.Incarnation;
        return !hasSameList && mayHaveSameParent;
    }

    private bool ReportsOtherRegister(PaxosPeer peer)
    {
        if (peer is not { IsPresent: true, Announcement.HistoryId: { IsNone: false } reported })
        {
            return false;
        }

        return Parent.IsNone || (reported.Incarnation != Parent.Incarnation && reported.Ordinal >= Parent.Ordinal);
    }
}

/// <summary>Which bootstrap nodes are present for the vote on a new register.</summary>
/// <param name="List">The slots.</param>
/// <param name="FirstListId">The identity of the same list in the vote on a first register.</param>
/// <param name="Present">The number of slots whose node is present.</param>
/// <param name="Required">The number of nodes that must vote.</param>
/// <param name="Missing">Names the absent nodes.</param>
internal sealed record BootstrapPresence(BootstrapList List, Guid FirstListId, int Present, int Required, string Missing)
{
    /// <summary>Whether the list is configured, or all its nodes have inferred it.</summary>
    public bool IsAgreed { get; init; }

    /// <summary>For how long the required number has been present.</summary>
    public TimeSpan EnoughFor { get; init; }

    /// <inheritdoc cref="BootstrapAssignment.Rank"/>
    public int Rank { get; init; }

    /// <inheritdoc cref="BootstrapAssignment.SurplusNode"/>
    public PaxosPeer? Surplus { get; init; }
}
