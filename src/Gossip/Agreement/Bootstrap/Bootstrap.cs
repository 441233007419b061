using System.Collections.Immutable;
using System.Globalization;
using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>
/// Decides when this node may vote to create a register, and when it should propose one. The register is either the cluster's first, or the successor of a
/// lost one. Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// A new register has two main conditions. First, enough bootstrap nodes must be present: a majority of the configured list, or the configured number.
/// Second, no member may report an existing register. The exception is a report from an observer (a node that never votes), which only delays the bootstrap.
/// </remarks>
internal sealed class Bootstrap
{
    private const string InitialNodes = $"{nameof(GossipOptions.Table)}.{nameof(TableOptions.InitialNodes)}";
    private const string Expect = $"{nameof(TableOptions.Expect)} and {nameof(TableOptions.ExpectOf)}";

    private readonly AgreementSetup _setup;
    private readonly BootstrapTiming _timing;
    private readonly Dictionary<NodeId, long> _silentSince = [];
    private readonly BootstrapAssignment? _assignment;
    private readonly Lineage _parent;
    private readonly Guid _firstListId;
    private readonly int _ownSlot;
    private bool _isListAgreed;
    private long _quorateSince = long.MaxValue;
    private long _readySince = long.MaxValue;
    private long _observerReportedSince = long.MaxValue;
    private long _startedAt = long.MinValue;
    private (NodeEndpoint From, long Until) _call = (default, long.MinValue);

    /// <param name="setup">The setup of the node.</param>
    /// <param name="timing">The timing of the bootstrap.</param>
    /// <param name="parent">The lost register to create a successor for. None for a first register.</param>
    public Bootstrap(AgreementSetup setup, BootstrapTiming timing, Lineage parent = default)
    {
        (_setup, _timing, _parent) = (setup, timing, parent);
        List = ListOf(setup, parent.Incarnation);
        _firstListId = ListOf(setup, Guid.Empty)?.Id ?? Guid.Empty;
        _isListAgreed = !setup.Bootstrap.IsInferred;
        _ownSlot = setup.Bootstrap.Kind switch
        {
            _ when !setup.OffersVote => -1,
            BootstrapKind.Listed => List!.IndexOf(setup.Address),
            BootstrapKind.Alone or BootstrapKind.Developer or BootstrapKind.Expected => 0,
            _ => -1,
        };
        _assignment = _ownSlot < 0 ? null : new BootstrapAssignment(setup, List!, _ownSlot, InferredId, isSuccession: !parent.IsNone);
        WaitReason = !parent.IsNone
            ? $"the bootstrap nodes must create a successor{(PreferredVoters is { } bootstrapNodes ? $" ({string.Join(", ", bootstrapNodes.Entries)})" : "")}; "
                + $"if they are lost for good, {Diagnosis.AdviseRecovery(setup.Name)}"
            : _ownSlot < 0 && _setup.Bootstrap.Kind != BootstrapKind.Listed
            ? "no table was found, and this node does not create one: set Seeds to nodes of an existing cluster"
            : _setup.Bootstrap.Kind != BootstrapKind.Listed
            ? "this node is looking for the bootstrap nodes"
            : $"the bootstrap nodes {string.Join(", ", PreferredVoters!.Entries)} have not created the table yet, or cannot be reached";
    }

    /// <summary>The list of bootstrap nodes, with one slot for each. Null if this node only waits for an existing register.</summary>
    public BootstrapList? List { get; }

    /// <summary>
    /// The slot of this node in the list, or -1 if it has none. For an inferred list (see <see cref="InferredId"/>), it is also -1 until all nodes in the
    /// list report the same list.
    /// </summary>
    public int OwnIndex => _isListAgreed ? _ownSlot : -1;

    /// <summary>The identity of the list if this node inferred it by adding itself to its seeds. Empty if the list was configured.</summary>
    public Guid InferredId => _setup.Bootstrap.IsInferred && _setup.OffersVote ? _firstListId : Guid.Empty;

    /// <summary>
    /// The bootstrap nodes, which are preferred as voters. For an inferred list, this node is left out until all nodes in the list report the same list.
    /// </summary>
    public BootstrapList? PreferredVoters => _isListAgreed ? List : new BootstrapList(_setup.Cluster, OtherEntries);

    /// <summary>Describes what the bootstrap is waiting for.</summary>
    public string WaitReason { get; private set; }

    /// <summary>
    /// The identity under which this node votes, normally its slot in the list. If only the number of nodes is configured, the node uses its own acceptor
    /// identity, and answers for any slot.
    /// </summary>
    public AcceptorId OwnVoterId => _setup.Bootstrap.Kind == BootstrapKind.Expected ? _setup.Acceptor : List!.VoterAt(_ownSlot);

    /// <summary>
    /// The number of bootstrap nodes that must be present and agree. An inferred list needs all its nodes. Each node votes for only one list, so if two such
    /// lists share a node, at most one of them creates a register.
    /// </summary>
    public int RequiredCount => _setup.Bootstrap.IsInferred ? List!.Entries.Length : Math.Max(List!.Configuration.Majority, _setup.Bootstrap.Expected);

    /// <summary>The time until which a node that has just started waits for a call from running members.</summary>
    public long ListensUntil => _startedAt + (_setup.Bootstrap.Kind switch
    {
        BootstrapKind.Developer => TimeSpan.Zero, // it has looked for them itself, at the default ports
        BootstrapKind.Listed or BootstrapKind.Expected when !_setup.IsDurable => _timing.VolatileStartDelay,
        _ => _timing.StartDelay,
    }).Ticks;

    private IEnumerable<string> OtherEntries => List!.Entries.Where((_, index) => index != _ownSlot);

    /// <summary>Gets the configured list of bootstrap nodes.</summary>
    /// <param name="setup">The setup of the node.</param>
    /// <param name="parent">The incarnation of the lost register to create a successor for. Empty for a first register.</param>
    public static BootstrapList? ListOf(AgreementSetup setup, Guid parent) => setup.Bootstrap.Kind switch
    {
        BootstrapKind.Listed => BootstrapList.Of(setup.Cluster, setup.Bootstrap.Nodes, parent),
        BootstrapKind.Alone or BootstrapKind.Developer => new BootstrapList(setup.Cluster, [$"{setup.Acceptor.Node}"], parent),
        BootstrapKind.Expected => BootstrapList.ForNodeCount(setup.Cluster, setup.Bootstrap.Expected, setup.Bootstrap.MaxNodes, parent),
        _ => null,
    };

    /// <summary>Gets the node that is assigned to a slot of the list.</summary>
    public NodeId NodeOf(AcceptorId voter) => List?.IndexOf(voter) is >= 0 and var index && _assignment?.At(index) is { } acceptor ? acceptor.Node : default;

    /// <summary>Determines the next step from the present members.</summary>
    /// <param name="now">The time.</param>
    /// <param name="peers">The other members.</param>
    /// <param name="isBound">Whether this node's acceptor has taken its slot in this list.</param>
    /// <param name="voters">The first voters, for <see cref="BootstrapStep.Create"/>.</param>
    /// <param name="isProposing">Whether this node is already proposing the new register.</param>
    public BootstrapStep Update(
        long now, IReadOnlyCollection<AgreementPeer> peers, bool isBound, out ImmutableArray<AcceptorId> voters, bool isProposing = true)
    {
        voters = [];
        _startedAt = _startedAt == long.MinValue ? now : _startedAt;
        if (List is null || _assignment is null)
        {
            return BootstrapStep.Wait;
        }

        _assignment.Update(peers, isProposing);
        _isListAgreed |= _assignment.IsComplete;
        if (FindObstacle(now, peers) is { } obstacle)
        {
            WaitReason = obstacle;
            _readySince = long.MaxValue;
            return BootstrapStep.Wait;
        }

        if (!isBound)
        {
            _readySince = long.MaxValue;
            return BootstrapStep.Bind;
        }

        _readySince = Math.Min(_readySince, now);
        WaitReason = "the bootstrap nodes are about to agree; a majority of them must answer";
        if (now - _readySince < _assignment.Rank * _timing.Stagger.Ticks)
        {
            return BootstrapStep.Wait;
        }

        voters = VoterPolicy.ChooseFirst(Candidates(peers)) ?? [_setup.Acceptor];
        return BootstrapStep.Create;
    }

    /// <summary>Handles a call from a node that has a register, and that this node has not joined yet.</summary>
    public void OnCalled(long now, in NodeEndpoint from) => _call = (from, now + _timing.MissingNodesTimeout.Ticks);

    /// <summary>Turns the step of taking a slot into waiting, unless the nodes on the platform's list consent.</summary>
    public BootstrapStep Confirm(long now, BootstrapStep step, ListConsent consent)
    {
        if (step != BootstrapStep.Bind || consent.FindObstacle(now) is not { } obstacle)
        {
            return step;
        }

        WaitReason = obstacle;
        return BootstrapStep.Wait;
    }

    /// <summary>Records why the store of this node cannot take its slot in the list.</summary>
    public void Refuse(string reason) =>
        WaitReason = $"this node's store cannot take part, because {reason}: continue without this node, or remove its data directory. {DataLoss.OfDirectory}";

    /// <summary>Gets the reason why this node must not vote for a new register yet, or null if it may.</summary>
    private string? FindObstacle(long now, IReadOnlyCollection<AgreementPeer> peers)
    {
        var reported = peers.FirstOrDefault(peer => peer is { IsPresent: true, Notice: { IsObserver: false } notice } && PreventsNewRegister(notice.Lineage));
        if (reported is not null)
        {
            return $"{reported} knows an existing table ({reported.Notice!.Lineage}), so no new one is created; "
                + "this node must reach that table's voters";
        }

        var observed = peers.FirstOrDefault(peer => peer is { IsPresent: true, Notice: { } notice } && PreventsNewRegister(notice.Lineage));
        _observerReportedSince = observed is null ? long.MaxValue : Math.Min(_observerReportedSince, now);
        if (observed is not null && now - _observerReportedSince < _timing.ObserverDelay.Ticks)
        {
            return $"the observer {observed} remembers a table; this node waits a little longer in case that table still exists";
        }

        return (_parent.IsNone ? FindEarlierRegister(now, observed) : null) ?? CheckNotices(now, peers) ?? (_isListAgreed ? null : FindDisagreement(peers))
            ?? CheckSeeds(now, peers) ?? FindRival(peers) ?? FindMissingNodes(now, peers) ?? CheckStartDelay(now);
    }

    /// <summary>Describes a sign that a register exists although no member reports it, or returns null.</summary>
    private string? FindEarlierRegister(long now, AgreementPeer? observer) =>
        _setup.ReplacesDamagedStore
            ? $"this node's copy was damaged (see its log), so no new {_setup.Name} is created: start a node that has the data, "
                + $"or move this node's data directory away to begin anew. {DataLoss.OfDirectory}"
            : observer is null && now < _call.Until
                ? $"the node at {_call.From} has a table, so no new one is created: this node must be able to join that node"
                : _setup.BootstrapObstacle;

    /// <summary>Gets the reason why the inferred list cannot create a register yet.</summary>
    private string FindDisagreement(IReadOnlyCollection<AgreementPeer> peers)
    {
        var others = new BootstrapList(_setup.Cluster, OtherEntries);
        var presentPeers = peers.Where(peer => peer.IsPresent && others.IndexOf(peer.Address) >= 0).ToList();
        if (presentPeers.Exists(peer =>
            peer.Notice is { } notice && (notice.InferredBootstrapList == others.Id || (notice.BootstrapList == others.Id && notice.BootstrapIndex >= 0))))
        {
            return $"the bootstrap nodes {string.Join(", ", others.Entries)} have not created the table yet, or cannot be reached";
        }

        const string remedy = $"list the same nodes in {nameof(GossipOptions.Seeds)} on every node, "
            + $"or set {nameof(GossipOptions.Table)}.{nameof(TableOptions.InitialNodes)} to the number of nodes that the cluster starts with";
        return presentPeers.Find(peer =>
            peer.Notice is { } notice && notice.InferredBootstrapList != _firstListId && notice.BootstrapList != _firstListId) is { } other
            ? $"{other} has different {nameof(GossipOptions.Seeds)} than this node, or never creates a table, "
                + $"so it is unclear which nodes create the first table: {remedy}"
            : $"the first table needs all nodes listed in {nameof(GossipOptions.Seeds)}, and {_assignment!.MissingDescription} cannot be reached yet: "
                + $"start them, or {remedy}";
    }

    /// <summary>
    /// Gets the reason to wait for members that remember a register, or null. Bootstrap nodes may all have restarted without their data, and forgotten that
    /// they created one.
    /// </summary>
    private string? CheckStartDelay(long now) => !_parent.IsNone || now >= ListensUntil ? null : string.Create(
        CultureInfo.InvariantCulture,
        $"this node has {(_setup.IsDurable ? "an empty" : "no")} data directory, so it first waits "
        + $"{TimeSpan.FromTicks(ListensUntil - _startedAt).TotalSeconds:0.#} s in case other members know a table from before its restart");

    /// <summary>
    /// Gets the reason to wait for the seeds before this node creates the register alone, or null. A node without a data directory cannot tell its first start
    /// from a restart, but its seeds may know an existing register.
    /// </summary>
    private string? CheckSeeds(long now, IReadOnlyCollection<AgreementPeer> peers)
    {
        if (_setup.IsDurable || now - _startedAt >= _timing.MissingNodesTimeout.Ticks)
        {
            return null;
        }

        var presentAddresses = peers.Where(peer => peer.IsPresent)
            .Select(peer => peer.Address.ToString())
            .Append(_setup.Address.ToString())
            .ToHashSet(StringComparer.Ordinal);
        var missing = _setup.Bootstrap.Seeds.Where(seed => !presentAddresses.Contains(seed)).ToList();
        return missing.Count == 0 ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"the seeds {string.Join(", ", missing)} cannot be reached, and may know a table; "
            + $"this node creates one alone if they do not answer within {_timing.MissingNodesTimeout.TotalSeconds:0.#} s");
    }

    /// <summary>
    /// Describes a bootstrap node that has a different list, or returns null. The majorities of two lists need not overlap, so each could create a register.
    /// Only an operator knows which list is right.
    /// </summary>
    /// <remarks>
    /// To create a successor, the same list is used under a new identity. A node that still reports the original identity therefore has the same list, and is
    /// not a rival.
    /// </remarks>
    private string? FindRival(IReadOnlyCollection<AgreementPeer> peers)
    {
        if (_setup.Bootstrap.Kind is not (BootstrapKind.Listed or BootstrapKind.Expected))
        {
            return null;
        }

        var rival = peers.FirstOrDefault(peer => peer is { IsPresent: true, Notice: { OffersVote: true, BootstrapIndex: >= 0 } notice }
            && notice.BootstrapList != List!.Id
            && (_parent.IsNone || (notice.BootstrapList != _firstListId && (notice.Lineage.IsNone || notice.Lineage.Incarnation == _parent.Incarnation))));
        return rival?.Notice is not { } reported ? null
            : reported.Expect > 0 && _setup.Bootstrap.Kind == BootstrapKind.Expected ? string.Create(
                CultureInfo.InvariantCulture,
                $"{rival} expects {reported.Expect} of {reported.ExpectOf} nodes, but this node expects {_setup.Bootstrap.Expected} of "
                + $"{_setup.Bootstrap.MaxNodes}, so two tables could be created: set the same {InitialNodes} on all nodes, or the same {Expect}")
            : $"{rival} has different bootstrap nodes than this node ({string.Join(", ", List!.Entries)}), so two tables could be created: "
                + "set the same Seeds on all nodes";
    }

    /// <summary>Whether a reported register prevents a new one. The lost register and its predecessors do not.</summary>
    private bool PreventsNewRegister(Lineage reported) =>
        !reported.IsNone && (_parent.IsNone || (reported.Incarnation != _parent.Incarnation && reported.Ordinal >= _parent.Ordinal));

    private string? CheckNotices(long now, IReadOnlyCollection<AgreementPeer> peers)
    {
        AgreementPeer? silent = null;
        foreach (var peer in peers)
        {
            if (peer is { IsPresent: true, Notice: null })
            {
                _silentSince.TryAdd(peer.Id, now);
                silent = now - _silentSince[peer.Id] < _timing.NoticeTimeout.Ticks ? peer : silent;
            }
            else
            {
                _silentSince.Remove(peer.Id);
            }
        }

        return silent is null ? null : $"{silent} has not reported yet whether it knows a table";
    }

    private string? FindMissingNodes(long now, IReadOnlyCollection<AgreementPeer> peers)
    {
        if (_setup.Bootstrap.Kind == BootstrapKind.Developer)
        {
            var others = peers.Where(static peer => peer is { IsPresent: true, Notice.OffersVote: true }).ToList();
            var isFirst = _setup.Address.Port == GossipAddress.DefaultPort;
            return others.Find(peer => peer.Address.Port < _setup.Address.Port) is { } first ? $"{first} is creating the table"
                : !isFirst && now - _startedAt < _timing.DeveloperTimeout.Ticks ? "this node is looking for the node at the default port"
                : isFirst && others.Count > 0 && now - _startedAt < _timing.DeveloperDefaultPortDelay.Ticks ? $"{others[0]} may be creating the table"
                : null;
        }

        if (_assignment!.SurplusNode is { } surplus)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"more than {List!.Entries.Length} nodes {(_parent.IsNone ? "are present" : "are known")} as bootstrap nodes, {surplus} among them, "
                + $"so two groups could each create a table: "
                + $"raise {InitialNodes} (or {Expect}) on all nodes{(_parent.IsNone ? "" : $", or {Diagnosis.AdviseRecovery(_setup.Name)}")}");
        }

        var presentCount = _assignment.Present.Count;
        var isQuorate = presentCount >= RequiredCount;
        _quorateSince = isQuorate ? Math.Min(_quorateSince, now) : long.MaxValue;
        if (isQuorate && (_assignment.IsComplete || now - _quorateSince >= _timing.MissingNodesTimeout.Ticks))
        {
            return null;
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{presentCount} of {List!.Entries.Length} bootstrap nodes are present, {RequiredCount} are needed; missing: {_assignment.MissingDescription}")
            + $"; start the missing nodes{(_parent.IsNone ? "" : $", or {Diagnosis.AdviseRecovery(_setup.Name)}")}";
    }

    private List<VoterCandidate> Candidates(IReadOnlyCollection<AgreementPeer> peers)
    {
        var notices = peers.Where(peer => peer.Notice is not null).ToDictionary(peer => peer.Id, peer => peer.Notice!);
        return
        [
            .. _assignment!.Present.Values.Select(acceptor => notices.TryGetValue(acceptor.Node, out var notice)
                ? new VoterCandidate(acceptor, notice.Zone, IsBootstrapNode: true, notice.IsDurable)
                : new VoterCandidate(acceptor, _setup.Zone, IsBootstrapNode: true, _setup.IsDurable)),
        ];
    }
}

/// <summary>The next step of the bootstrap.</summary>
internal enum BootstrapStep
{
    /// <summary>Do nothing yet.</summary>
    Wait,

    /// <summary>Take this node's slot in the list.</summary>
    Bind,

    /// <summary>Propose the new register.</summary>
    Create,
}
