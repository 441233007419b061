using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Creates a register: the first, or the successor of a lost one. It gathers the facts for <see cref="BootstrapRule"/>, and carries out its decisions.
/// </summary>
/// <remarks>
/// Pure (no I/O or clocks). Several votes can be open, but only the first of these advances: a manual recovery that an operator has just requested, one
/// that has begun, and the vote of the configured <see cref="BootstrapMode"/>.
/// </remarks>
internal sealed class Bootstrapper(PaxosContext context, EpochFollower follower, LocalCopy localCopy)
{
    private readonly HashSet<HistoryId> _emptySuccessors = [];

    /// <summary>A manual recovery that can still be refused. Its operator waits for the answer.</summary>
    private (BootstrapVote Vote, Ticket Ticket)? _request;

    /// <summary>A manual recovery for which the acceptor has left the old register.</summary>
    private (BootstrapVote Vote, Successor Successor)? _recovery;

    /// <summary>The vote on an automatic successor, while the loss is proven.</summary>
    private BootstrapVote? _succession;

    public LossEvidence Evidence { get; } = new(context);

    public QuorumLoss Loss { get; private set; } = QuorumLoss.None;

    /// <summary>Whether the loss of the register is final, so that the vote on its successor has begun.</summary>
    public bool IsLost => _succession is not null;

    public bool NeedsSuccessor => Loss.IsProven || IsLost;

    /// <summary>Whether no successor arises by itself. An empty directory proves no loss, because its volume may only be unmounted.</summary>
    public bool IsLeftToOperator => context.UsesDisks || !HasBootstrapNode;

    /// <summary>Whether this node's acceptor has left the register for a manual recovery.</summary>
    public bool IsRecovering => _recovery is not null;

    public bool NeedsRegister => context.Configuration is null || NeedsSuccessor;

    /// <summary>Whether a decision can change although no message arrives.</summary>
    public bool NeedsPeriodicCheck => NeedsRegister || IsManual || WatchesForLoss;

    /// <summary>Whether this node has created its register as a successor, without any copy of the lost one.</summary>
    public bool HasBegunEmpty => _emptySuccessors.Contains(context.HistoryId);

    /// <summary>The search for the copy that the successor starts from, while one is running.</summary>
    public RegisterCopySearch? Search => (_request?.Vote ?? _succession)?.Search;

    /// <summary>The vote of the node's configured mode, on either the first register or a successor.</summary>
    public BootstrapVote ActiveVote => _succession ?? context.FirstVote;

    /// <summary>Describes what the creation of a successor is waiting for.</summary>
    public string WaitReason
    {
        get
        {
            if (BootstrapRule.AwaitProof(Loss, context.Setup.QuorumRecoveryTiming) is { } reason)
            {
                return BootstrapText.DescribeProof(reason, Loss, context.Setup.Name);
            }

            return context.Listing?.Trouble ?? ActiveVote.WaitReason;
        }
    }

    private bool HasBootstrapNode => context.Setup.Bootstrap.Mode.Quorum != BootstrapQuorum.None || context.Peers.Values.Any(static peer => peer.MayBootstrap);

    private bool IsManual => _request is not null || IsRecovering;

    private bool WatchesForLoss => Evidence.Ended.IsWatching || context.Listing is not null;

    /// <summary>
    /// Whether the acceptor may leave its bootstrap list, if it has one. It forgets its promises for that list. So with promises, it leaves only a list whose
    /// work is finished: one that created the lost register or a predecessor.
    /// </summary>
    private bool MayLeaveList => HasNoPromiseToList || IsOnFinishedList;

    private bool HasNoPromiseToList => context.Acceptor.Value is null || context.Acceptor.Register.Epoch > 0 || context.Acceptor.PromisedBallot == Ballot.None;

    private bool IsOnFinishedList => context.Acceptor.Register.Id == context.FirstVote.List?.Id
        || (context.HistoryId.Parent != Guid.Empty && context.Acceptor.Register.Id == context.SuccessorListId(context.HistoryId.Parent));

    /// <summary>Gets the node that has a slot in a running vote.</summary>
    public NodeId NodeOf(AcceptorId slot) => _recovery?.Vote.NodeOf(slot) is { IsNone: false } self ? self : ActiveVote.NodeOf(slot);

    /// <summary>Forgets the loss, because the node switches to another register.</summary>
    public void Reset(string reason)
    {
        AnswerRequest(reason);
        _succession = null;
        Loss = QuorumLoss.None;
    }

    /// <summary>
    /// Checks whether the register is lost. Every node runs this check, and announces the voters if it suspects a loss. Bootstrap nodes that restarted rely
    /// on that, because they may have forgotten which acceptors were voters.
    /// </summary>
    public void CheckForLoss(Instant now)
    {
        if (context.Configuration is not { } voters || context.HistoryId.IsNone)
        {
            return;
        }

        Loss = Evidence.Assess(now, voters);
        if (BootstrapRule.AwaitProof(Loss, context.Setup.QuorumRecoveryTiming) is not null || IsLeftToOperator)
        {
            _succession = null;
        }
        else if (_succession is null)
        {
            context.Report(PaxosEventKind.Lost, $"{context.HistoryId}, {voters}, lost stores {string.Join(", ", Loss.Lost)}");
            _succession = new BootstrapVote(context.Setup, context.HistoryId);
        }
    }

    /// <summary>Handles an operator's request to recover the register. The answer goes to <see cref="PaxosOutbox.Surveys"/>.</summary>
    public void RequestRecovery(Instant now, Ticket ticket)
    {
        if (_request is not null)
        {
            context.Outbox.Surveys.Add(new RegisterSurvey(ticket, context.HistoryId, [], ReplicaSurvey.Busy));
            return;
        }

        var plan = new BootstrapPlan(BootstrapMode.Manual, []) { SlotName = $"recovered by {context.Setup.Acceptor}, {context.Random.NextGuid():N}" };
        _request = (new BootstrapVote(context.Setup with { Bootstrap = plan }, context.HistoryId), ticket);
        Advance(now, _request.Value.Vote);
    }

    public void Check(Instant now)
    {
        if (_recovery is { } recovery && !IsBound(recovery.Vote))
        {
            _recovery = null;
        }

        var manual = _request?.Vote ?? _recovery?.Vote;
        var automatic = context.Configuration is null ? context.FirstVote : _succession;
        if ((manual ?? automatic) is { } vote)
        {
            Advance(now, vote);
        }
    }

    private bool IsBound(BootstrapVote vote) => vote.List is { } list && context.Acceptor.Register == new RegisterId(list.Id, 0);

    private void Advance(Instant now, BootstrapVote vote)
    {
        var facts = Gather(now, vote);
        var decision = BootstrapRule.Decide(facts);
        if (decision.BootstrapWait == BootstrapWait.Copy)
        {
            facts = SearchForCopy(now, vote, facts);
            decision = BootstrapRule.Decide(facts);
        }

        vote.OnDecided(now, decision, facts);
        context.Listing?.Consent.OnDecided(now, facts.Listing!, decision.BootstrapWait);
        switch (decision)
        {
            case { Step: BootstrapStep.Bind }:
                Bind(now, vote, facts);
                break;
            case { Step: BootstrapStep.Create }:
                Create(now, vote, facts.Copy);
                break;
            case { BootstrapWait: BootstrapWait.Change }:
                AnswerRequest(vote.WaitReason);
                break;
        }

        if (decision is not { Step: BootstrapStep.Wait, IsReady: true })
        {
            vote.Search = null; // a later search includes the members that have come back
        }

        var listeningLeft = facts.ListeningTime - facts.Age;
        if (facts.Parent.IsNone && listeningLeft > TimeSpan.Zero)
        {
            context.CheckBy(now + listeningLeft);
        }
    }

    private BootstrapInput SearchForCopy(Instant now, BootstrapVote vote, BootstrapInput facts)
    {
        vote.Search ??= localCopy.BeginSearch(now);
        var copy = vote.Search.Update(now, context.Peers.Values, context.Outbox.Requests, fetch: true);
        return facts with { Copy = copy, AwaitedHolder = vote.Search.Awaited, IsSearchStalled = !vote.Search.ExpectsAnswer(now) };
    }

    private BootstrapInput Gather(Instant now, BootstrapVote vote)
    {
        var peers = context.Peers.Values.Where(peer => vote != _succession || !Evidence.Earlier.Contains(peer)).ToList();
        return vote.Observe(now, peers, context.Proposer.IsReconfiguring) with
        {
            Voters = context.Configuration,
            Loss = Loss,
            IsQuorate = context.IsQuorate,
            IsLeftToOperator = IsLeftToOperator,
            OffersVote = context.Selection.OffersVote,
            IsBound = IsBound(vote),
            IsProposing = context.Proposer.IsReconfiguring,
            Listing = context.Listing?.Observe(now),
            Copy = vote == _recovery?.Vote ? _recovery.Value.Successor.Source : null,
            AutomaticWait = _request is null ? "" : WaitReason,
        };
    }

    private void Bind(Instant now, BootstrapVote vote, BootstrapInput facts)
    {
        var mayBind = vote != _succession || MayLeaveList;
        if (!mayBind || !follower.TryBind(now, vote.List!, vote.OwnVoterId, facts.Parent))
        {
            vote.WaitReason = BootstrapText.DescribeFailedBind(facts);
            AnswerRequest(BootstrapText.DescribeFailedManualBind(facts));
        }
        else if (_request is not null)
        {
            // On a slow disk, a proposal may time out before the acceptor has answered. The next one has the same successor, so either may succeed.
            _recovery = (vote, PlanSuccessor(facts.Copy!));
            context.Report(PaxosEventKind.Recovering, $"{context.HistoryId}, starting from {_recovery.Value.Successor.Content.Source}");
            AnswerRequest(refusal: null);
        }
    }

    private void Create(Instant now, BootstrapVote vote, RegisterCopy? source)
    {
        Successor? successor = null;
        if (source is not null)
        {
            successor = _recovery?.Successor ?? PlanSuccessor(source);

            // The proposer may still be following the lost register.
            context.Proposer.Follow(now, context.Acceptor.Register, context.Acceptor.Value!.Configuration, null);
        }

        if (successor is { Source.Value: null })
        {
            _emptySuccessors.Add(successor.HistoryId);
            context.Report(PaxosEventKind.BeginningEmpty, successor.Content.Source);
        }
        else if (successor is not null && !IsRecovering)
        {
            context.Report(PaxosEventKind.Succeeding, successor.Content.Source);
        }

        var historyId = successor?.HistoryId ?? new HistoryId(context.Random.NextGuid(), Guid.Empty, 0);
        context.Proposer.CreateRegister(now, historyId, vote.ChooseVoters(context.Peers.Values), successor?.Content, vote.RequiredCount);
    }

    private Successor PlanSuccessor(RegisterCopy source) => new(
        new HistoryId(context.Random.NextGuid(), context.HistoryId.Incarnation, context.HistoryId.Ordinal + 1),
        source,
        SuccessorContent.From(source, Search!.Height, context.Setup, FindLag(source.From)));

    private VoterLag? FindLag(AcceptorId voter) =>
        VoterLag.Find(voter, context.HistoryId.Incarnation, context.Peers.Values.Select(static peer => peer.Announcement));

    private void AnswerRequest(string? refusal)
    {
        if (_request is { } request)
        {
            context.Outbox.Surveys.Add(new RegisterSurvey(request.Ticket, context.HistoryId, refusal is null ? Search!.Copies : [], refusal));
            _request = null;
        }
    }

    private sealed record Successor(HistoryId HistoryId, RegisterCopy Source, SuccessorContent Content);
}
