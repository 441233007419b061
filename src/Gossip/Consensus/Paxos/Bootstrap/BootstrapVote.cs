using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>This node's part in one vote on a new register. It keeps the slots and the times that <see cref="BootstrapRule"/> judges. Pure.</summary>
internal sealed class BootstrapVote
{
    private readonly PaxosSetup _setup;
    private readonly HistoryId _parent;
    private readonly BootstrapAssignment? _assignment;
    private readonly Guid _firstListId;
    private readonly ConditionTimer _begun = new();
    private readonly ConditionTimer _enough = new();
    private readonly ConditionTimer _ready = new();
    private readonly ConditionTimer _onlyObservers = new();
    private Dictionary<NodeId, Instant> _unannouncedSince = [];
    private bool _isListAgreed;
    private (NodeEndpoint From, Instant Until) _call = (default, Instant.LongAgo);

    /// <param name="setup">The setup of the node.</param>
    /// <param name="parent">The lost register to create a successor for. None for a first register.</param>
    public BootstrapVote(PaxosSetup setup, HistoryId parent = default)
    {
        _setup = setup;
        _parent = parent;
        List = ListOf(setup, parent.Incarnation);
        _firstListId = ListOf(setup, Guid.Empty)?.Id ?? Guid.Empty;
        _isListAgreed = Quorum != BootstrapQuorum.AllAddresses;
        var slot = FindOwnSlot();
        _assignment = slot < 0 ? null : new BootstrapAssignment(setup, List!, slot, InferredId, isSuccession: !parent.IsNone);
        WaitReason = BootstrapText.DescribeBootstrapNodes(Describe(now: Instant.Zero, []));
    }

    /// <summary>The list of bootstrap nodes, with one slot for each. Null if this node only waits for an existing register.</summary>
    public BootstrapList? List { get; }

    /// <summary>
    /// The slot of this node in the list, or -1 if it has none. For an inferred list (see <see cref="InferredId"/>), it is also -1 until all nodes in the
    /// list report the same list.
    /// </summary>
    public int OwnIndex => _isListAgreed && _assignment is not null ? _assignment.OwnIndex : -1;

    /// <summary>The identity of the list if this node inferred it by adding itself to its seeds. Empty if the list was configured.</summary>
    public Guid InferredId => Quorum == BootstrapQuorum.AllAddresses && _setup.OffersVote ? _firstListId : Guid.Empty;

    /// <summary>
    /// The bootstrap nodes, which are preferred as voters. For an inferred list, this node is left out until all nodes in the list report the same list.
    /// </summary>
    public BootstrapList? PreferredVoters =>
        _isListAgreed ? List : new BootstrapList(_setup.Cluster, List!.Entries.Where((_, index) => index != _assignment?.OwnIndex));

    /// <summary>Describes what the bootstrap is waiting for.</summary>
    public string WaitReason { get; set; }

    /// <summary>The search for the copy that the new register starts from, while one is running.</summary>
    public RegisterCopySearch? Search { get; set; }

    /// <summary>
    /// The identity under which this node votes, normally its slot in the list. If only the number of nodes is configured, the node uses its own acceptor
    /// identity, and answers for any slot.
    /// </summary>
    public AcceptorId OwnVoterId => Quorum == BootstrapQuorum.Counted ? _setup.Acceptor : List!.VoterAt(_assignment!.OwnIndex);

    /// <summary>The number of bootstrap nodes that must be present and agree.</summary>
    public int RequiredCount => Quorum == BootstrapQuorum.MostAddresses ? List!.Configuration.Majority : List!.Entries.Length;

    private BootstrapQuorum Quorum => _setup.Bootstrap.Mode.Quorum;

    /// <summary>Gets the configured list of bootstrap nodes.</summary>
    /// <param name="setup">The setup of the node.</param>
    /// <param name="parent">The incarnation of the lost register to create a successor for. Empty for a first register.</param>
    public static BootstrapList? ListOf(PaxosSetup setup, Guid parent) => setup.Bootstrap.Mode.Quorum switch
    {
        BootstrapQuorum.None => null,
        BootstrapQuorum.Self => new BootstrapList(setup.Cluster, [setup.Bootstrap.SlotName ?? $"{setup.Acceptor.Node}"], parent),
        BootstrapQuorum.Counted => BootstrapList.ForNodeCount(setup.Cluster, setup.Bootstrap.InitialNodes, parent),
        _ => BootstrapList.Of(setup.Cluster, setup.Bootstrap.Nodes, parent),
    };

    /// <summary>Gets the node that is assigned to a slot of the list.</summary>
    public NodeId NodeOf(AcceptorId voter)
    {
        var slot = List?.IndexOf(voter) ?? -1;
        return slot >= 0 && _assignment?.At(slot) is { } acceptor ? acceptor.Node : default;
    }

    /// <summary>Handles a call from a node that has a register, and that this node has not joined yet.</summary>
    public void OnCalled(Instant now, in NodeEndpoint from) => _call = (from, now + _setup.BootstrapTiming.MissingNodesTimeout);

    /// <summary>Gets the facts that follow from the members.</summary>
    /// <param name="now">The time.</param>
    /// <param name="peers">The other members.</param>
    /// <param name="isProposing">Whether this node is already proposing the new register.</param>
    public BootstrapInput Observe(Instant now, IReadOnlyCollection<PaxosPeer> peers, bool isProposing)
    {
        _assignment?.Update(peers, isProposing);
        _isListAgreed |= _assignment is { IsComplete: true };
        var unannounced = peers.Where(static peer => peer is { IsPresent: true, Announcement: null }).ToList();
        _unannouncedSince = unannounced.ToDictionary(static peer => peer.Id, peer => _unannouncedSince.GetValueOrDefault(peer.Id, now));
        var facts = Describe(now, peers);
        return facts with
        {
            Age = _begun.Update(now, holds: true),
            ReadyFor = _ready.At(now),
            OnlyObserversFor = _onlyObservers.Update(now, facts.Witness is { Announcement.IsObserver: true }),
            Unannounced = unannounced.Find(peer => now - _unannouncedSince[peer.Id] < _setup.BootstrapTiming.NoticeTimeout),
            Caller = now < _call.Until ? _call.From : null,
        };
    }

    public void OnDecided(Instant now, BootstrapDecision decision, BootstrapInput facts)
    {
        WaitReason = BootstrapText.Describe(decision.Reason, facts);
        _ready.Update(now, decision.IsReady);

        // The timeout for missing nodes starts only once the earlier conditions hold. After that, it runs while enough nodes are present.
        var isBlocked = decision is { Step: BootstrapStep.Wait, BootstrapWait: BootstrapWait.Change };
        var isCounting = !isBlocked || _enough.At(now) > TimeSpan.Zero;
        _enough.Update(now, isCounting && _assignment!.Present.Count >= RequiredCount);
    }

    /// <summary>
    /// Chooses the first voters among the present bootstrap nodes, or as <see cref="BootstrapPlan.IsForOthers"/> says. Only those with a disk vote, if any.
    /// </summary>
    public ImmutableArray<AcceptorId> ChooseVoters(IReadOnlyCollection<PaxosPeer> peers)
    {
        var members = peers.Where(static peer => peer.Announcement is not null).ToDictionary(static peer => peer.Id);
        var acceptors = _setup.Bootstrap.IsForOthers
            ? peers.Where(static peer => peer is { IsPresent: true, Announcement.OffersVote: true })
                .Select(static peer => new AcceptorId(peer.Id, peer.Announcement!.ReplicaId))
            : _assignment!.Present.Values;
        var candidates = acceptors.Select(acceptor => members.TryGetValue(acceptor.Node, out var peer)
            ? new VoterCandidate(acceptor, peer.Announcement!.Zone, IsBootstrapNode: true, peer.Announcement.IsDurable) { Endpoint = peer.Address }
            : new VoterCandidate(acceptor, _setup.Zone, IsBootstrapNode: true, _setup.IsDurable) { Endpoint = _setup.Address });
        return VoterPolicy.ChooseFirst([.. candidates], _setup.IsBeyondLoopback) ?? [_setup.Acceptor];
    }

    private int FindOwnSlot()
    {
        if (List is null || !_setup.OffersVote)
        {
            return -1;
        }

        return Quorum is BootstrapQuorum.Self or BootstrapQuorum.Counted ? 0 : List.IndexOf(_setup.Address);
    }

    private BootstrapInput Describe(Instant now, IReadOnlyCollection<PaxosPeer> peers)
    {
        var slots = _assignment is null
            ? null
            : new BootstrapPresence(List!, _firstListId, _assignment.Present.Count, RequiredCount, _assignment.MissingDescription)
            {
                IsAgreed = _isListAgreed,
                EnoughFor = _enough.At(now),
                Rank = _assignment.Rank,
                Surplus = _assignment.SurplusNode,
            };
        return new BootstrapInput(_setup, _parent, peers, slots) { KnownBootstrapNodes = PreferredVoters };
    }
}
