using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// A Paxos proposer. Once a majority of the acceptors has promised its ballot, it is the coordinator, and decides all queued changes in one round trip. Any
/// other proposer can take over at any time, which affects speed but not correctness.
/// </summary>
/// <remarks>
/// This class only takes the owner's calls. Paxos itself is in <see cref="PreparePhase"/> and <see cref="AcceptPhase"/>, and
/// <see cref="ProposerStateMachine"/> decides which phase runs. Pure (no I/O or clocks). The owner processes the <see cref="ProposerOutbox"/> after each call.
/// </remarks>
internal sealed class Proposer
{
    private readonly ProposerOutbox _outbox;
    private readonly IRegisterMaintenance? _maintenance;

    // Every part has a field here, because the model checker of the tests compares proposers by these fields (see its ProposerFields).
    private readonly ProposerState _state;
    private readonly ChangeQueue _queue;
    private readonly RivalProposers _rivals;
    private readonly VoterChange _voterChange;
    private readonly BatchBuilder _batches;
    private readonly AcceptorProgress _progress;
    private readonly PreparePhase _prepare;
    private readonly AcceptPhase _accept;
    private readonly InstallPhase _install;
    private readonly ProposerStateMachine _machine;

    public Proposer(
        NodeInstance self, ProposerTiming timing, SeededRandom random, ProposerOutbox outbox, IRegisterMaintenance? maintenance = null, Acceptor? own = null)
    {
        _outbox = outbox;
        _maintenance = maintenance;
        _state = new ProposerState(timing, outbox);
        _queue = new ChangeQueue(outbox);
        _rivals = new RivalProposers(self, timing, random);
        _voterChange = new VoterChange(_state, timing, outbox);
        _batches = new BatchBuilder(_state, timing, _queue, _voterChange, maintenance);
        _progress = new AcceptorProgress(_state);
        _prepare = new PreparePhase(_state, own);
        _accept = new AcceptPhase(_state, _batches, _progress, _queue, _rivals, maintenance);
        _install = new InstallPhase(_state, outbox, _prepare);
        _machine = new ProposerStateMachine(_state, _prepare, _accept, _install, _queue, _voterChange, _rivals, maintenance);
    }

    public RegisterId Register => _state.Register;

    public Configuration? Configuration => _state.Configuration;

    /// <summary>The last value that this proposer saw chosen.</summary>
    public RegisterValue? Chosen => _state.Chosen?.Value;

    /// <summary>The ballot in which <see cref="Chosen"/> was chosen.</summary>
    public Ballot ChosenBallot => _state.Chosen?.Ballot ?? Ballot.None;

    public bool IsLeading => _state.Phase is ProposerPhase.Leading or ProposerPhase.Accepting or ProposerPhase.Installing;

    public int WaitingCount => _queue.Count;

    public bool AwaitsVotes => _state.Phase is ProposerPhase.Preparing or ProposerPhase.Accepting or ProposerPhase.Installing;

    /// <summary>The nodes that have not voted in the running phase.</summary>
    public IEnumerable<NodeId> AwaitedNodes => AwaitsVotes ? _state.Votes.Missing.Select(static voter => voter.Node) : [];

    public int VotesLacking => _state.Votes.Lacking;

    public Instant PhaseBeganAt => _state.PhaseBeganAt;

    /// <inheritdoc cref="AcceptPhase.RunningRound"/>
    public ValueDelta? RunningRound => _accept.RunningRound;

    /// <inheritdoc cref="RivalProposers.Leader"/>
    public NodeInstance Leader => _rivals.Leader;

    /// <inheritdoc cref="RivalProposers.LeaderSeenAt"/>
    public Instant LeaderSeenAt => _rivals.LeaderSeenAt;

    /// <summary>Tracks which acceptors are not answering this proposer.</summary>
    public AcceptorResponses Responses => _state.Responses;

    /// <inheritdoc cref="AcceptorLagTracker.Lags"/>
    public ImmutableArray<VoterLag> Lags => _state.AcceptorLagTracker.Lags;

    public bool IsReconfiguring => _voterChange.IsPlanned;

    /// <inheritdoc cref="VoterChange.NextVoters"/>
    public ImmutableArray<AcceptorId> NextVoters => _voterChange.NextVoters;

    /// <inheritdoc cref="InstallPhase.Value"/>
    public RegisterValue? OpeningValue => _install.Value;

    public Instant NextDeadline
    {
        get
        {
            var next = Instant.Min(_state.ResendAt, Instant.Min(_queue.NextDeadline, _voterChange.NextDeadline));
            if (IsLeading && _maintenance is not null)
            {
                next = Instant.Min(next, _maintenance.NextDeadline);
            }

            if (_machine.NeedsPrepare)
            {
                next = Instant.Min(next, Instant.Max(_rivals.NotBefore, _state.Now));
            }

            return next;
        }
    }

    private bool IsSealing => _state.Phase == ProposerPhase.Installing || _accept.IsSealing;

    private bool MayStage => IsLeading && !IsSealing;

    /// <summary>Switches to an epoch (a list of voters), if it is later than the current one or belongs to a different register.</summary>
    /// <param name="now">The time.</param>
    /// <param name="register">The epoch.</param>
    /// <param name="configuration">The voters of the epoch.</param>
    /// <param name="opening">The first value of the epoch, if it is known to be chosen.</param>
    public void Follow(Instant now, RegisterId register, Configuration configuration, RegisterValue? opening)
    {
        _state.Now = now;
        _machine.Follow(register, configuration, opening);
    }

    /// <inheritdoc cref="ProposerStateMachine.ReturnToSealedEpoch"/>
    public void ReturnToSealedEpoch(Instant now, RegisterId register, Configuration configuration)
    {
        _state.Now = now;
        _machine.ReturnToSealedEpoch(register, configuration);
    }

    /// <summary>Submits a change to be decided.</summary>
    /// <param name="now">The time.</param>
    /// <param name="ticket">The number of this request in <see cref="ProposerOutbox.Outcomes"/>.</param>
    /// <param name="change">The change.</param>
    /// <param name="deadline">The time at which to stop trying.</param>
    /// <param name="takeOver">Whether to take over even if another proposer seems active, because that proposer did not answer the client.</param>
    /// <param name="after">See <see cref="Proposal.After"/>.</param>
    public void Submit(Instant now, Ticket ticket, Change change, Instant deadline, bool takeOver, long? after = null)
    {
        _state.Now = now;
        var isUrgent = IsUrgent(change);
        if (_state.Configuration is null)
        {
            Complete(ticket, ProposalStatus.NoRegister);
        }
        else if (_queue.IsFull(isUrgent))
        {
            Complete(ticket, ProposalStatus.Busy);
        }
        else if (_state.Phase == ProposerPhase.Idle && !takeOver && _rivals.IsOtherActive(now))
        {
            _outbox.Outcomes.Add(new ProposalOutcome(ticket, ProposalStatus.NotLeader, Leader: _rivals.Leader));
        }
        else
        {
            if (takeOver && _state.Phase == ProposerPhase.Idle)
            {
                _rivals.OnTakeover();
            }

            _queue.Add(new QueuedChange(ticket, change, deadline, after), isUrgent);
            _maintenance?.OnChangeReceived(now, change);
            _machine.Advance();
        }
    }

    /// <summary>Lets the changes that are submitted until <see cref="ReleaseRound"/> share a round.</summary>
    public void HoldRound() => _machine.HoldRound();

    public void ReleaseRound() => _machine.ReleaseRound();

    /// <inheritdoc cref="IRegisterMaintenance.IsUrgent"/>
    public bool IsUrgent(Change change) => _maintenance?.IsUrgent(change) == true;

    /// <summary>Creates the register once a majority of the bootstrap nodes answers. From then on, the given voters decide on its value.</summary>
    /// <param name="now">The time.</param>
    /// <param name="historyId">The identity of the register.</param>
    /// <param name="voters">The first voters.</param>
    /// <param name="content">The initial content if the register is the successor of a lost one, otherwise null.</param>
    /// <param name="needed">
    /// The number of bootstrap nodes that must agree, if more than a majority. Nodes without data directories may restart and forget their votes. If all
    /// must agree, one node that remembers its vote is enough to prevent a second register.
    /// </param>
    public void CreateRegister(Instant now, HistoryId historyId, ImmutableArray<AcceptorId> voters, SuccessorContent? content = null, int needed = 0)
    {
        _state.Now = now;
        if (_state.Configuration is null || _state.Register.Epoch > 0)
        {
            return; // there is no bootstrap list yet, or the register exists
        }

        if (_state.Phase == ProposerPhase.Leading && _prepare.Promises.Count < needed)
        {
            _state.StopProposing(); // too few acceptors have promised, so prepare again
        }

        _voterChange.Begin(voters);
        _voterChange.SetNewRegister(historyId, content, needed);
        _machine.Advance();
    }

    /// <summary>
    /// Starts a change of the voters, replacing any earlier change that has not reached the seal step. Returns false if this proposer is not the coordinator,
    /// has no chosen value, is sealing the epoch, or is already making this change. Also returns false for an invalid number of voters.
    /// </summary>
    public bool TryReconfigure(Instant now, ImmutableArray<AcceptorId> voters)
    {
        _state.Now = now;
        if (!MayStage || _state.Chosen is null)
        {
            return false;
        }

        var isAlreadyPlanned = NextVoters.AsSpan().SequenceEqual(voters.AsSpan());
        if (isAlreadyPlanned || voters.Length is 0 or > Configuration.MaxAcceptors)
        {
            return false;
        }

        _voterChange.Begin(voters);
        _voterChange.Stage(MayStage);
        return true;
    }

    /// <summary>Cancels a change of the voters that has become unnecessary, unless the epoch is already being sealed.</summary>
    public void CancelReconfiguration()
    {
        if (_state.Register.Epoch > 0 && !IsSealing)
        {
            _voterChange.Cancel();
        }
    }

    /// <summary>Whether another proposer has recently begun a round.</summary>
    public bool IsOtherActive(Instant now) => _rivals.IsOtherActive(now);

    /// <summary>Records that another proposer is active. New changes are redirected to it first.</summary>
    public void OnOtherProposer(Instant now, Ballot promised)
    {
        _state.Now = now;
        _rivals.OnPromiseSeen(now, promised);
    }

    /// <inheritdoc cref="RivalProposers.OnRedirect"/>
    public void OnRedirect(NodeId from, NodeInstance to) => _rivals.OnRedirect(from, to);

    /// <summary>Handles a node that cannot be reached. Once any acceptor has refused the ballot, the proposer does not wait for that node's answer.</summary>
    public void OnUnreachable(Instant now, NodeId node)
    {
        _state.Now = now;
        _machine.OnUnreachable(node);
    }

    /// <summary>Handles a node to which no request is under way. If its vote is missing, a longer resend interval would only lose time.</summary>
    public void OnLinkEmpty(Instant now, NodeId node)
    {
        _state.Now = now;
        if (AwaitedNodes.Contains(node))
        {
            _state.ResendSoon();
        }
    }

    /// <summary>Gets the delta from <paramref name="held"/> to a value that was just decided.</summary>
    public ValueDelta DeltaSince(Position held, RegisterValue value) => _progress.DeltaSince(held, value);

    /// <summary>Checks whether a silent acceptor still answers. It may seem silent only because one reply was lost.</summary>
    public void Probe(Instant now, AcceptorId acceptor)
    {
        _state.Now = now;
        _state.Send(acceptor, new Query(_state.Value?.Position ?? Position.None, WantsDelta: false), tag: 0);
    }

    /// <summary>Updates <see cref="Lags"/>, and asks for the votes that are still missing.</summary>
    public void CheckLags(Instant now, Predicate<AcceptorId> isPresent)
    {
        _state.Now = now;
        if (IsLeading)
        {
            _state.AcceptorLagTracker.Check(now, _state.Configuration!.Acceptors, isPresent).ForEach(_accept.OfferAgain);
        }
    }

    /// <summary>Handles an acceptor that is fetching a large state from this node. It answers only when it has that state.</summary>
    public void OnFetching(Instant now, AcceptorId acceptor)
    {
        _state.Now = now;
        _state.Responses.OnReply(acceptor);
        _voterChange.OnFetching(acceptor);
    }

    /// <summary>Drops this proposer's values once another has replaced them. A large value would otherwise stay in memory for ever.</summary>
    public void ForgetBefore(RegisterValue accepted)
    {
        var isReplaced = _state.Value is { } value && value.HistoryId == accepted.HistoryId && value.Position.Revision < accepted.Position.Revision;
        var isBetweenRounds = _state.Phase is ProposerPhase.Idle or ProposerPhase.Leading;
        if (isReplaced && isBetweenRounds && !_machine.HasPendingWork)
        {
            _state.StopProposing();
            _state.Value = null;
            _state.Chosen = null;
            _accept.Forget();
            _maintenance?.OnReplaced();
        }

        if (_state.Phase == ProposerPhase.Idle)
        {
            _prepare.Forget();
        }
    }

    public void OnReply(Instant now, AcceptorReply reply)
    {
        _state.Now = now;

        // An acceptor that replies with Absent is not voting, so it counts as silent until it sends a different reply.
        if (reply is not NoAcceptorReply)
        {
            _state.Responses.OnReply(reply.From);
        }

        RecordConfirmation(reply);

        switch (reply)
        {
            case EpochEndedReply moved:
                if (IsTrusted(moved))
                {
                    _machine.Follow(moved.Register, moved.Configuration, opening: null);
                }

                break;
            case NoAcceptorReply { IsOtherReplica: true } absent:
                _outbox.Lost.Add(absent.To);
                break;
            case NoAcceptorReply absent:
                _install.OnAbsent(absent);
                break;
            case StageReply or QueryReply { IsLeaving: false } when reply.Tag == _voterChange.StageTag:
                if (_voterChange.OnStaged(reply.From))
                {
                    _machine.Advance();
                }

                break;
            case MissingBaseReply needs:
                _accept.OnNeedsBase(needs);
                break;
            case { } when reply.Tag == _state.Tag:
                _machine.OnReply(reply);
                break;
        }
    }

    public void OnTick(Instant now)
    {
        _state.Now = now;
        _queue.Expire(now);
        if (now >= _voterChange.StageDeadline)
        {
            _voterChange.End(VoterChangeResult.Failed);
        }

        if (now >= _voterChange.StageResendAt)
        {
            _voterChange.Stage(MayStage);
        }

        if (now >= _state.ResendAt)
        {
            _machine.OnTimeout();
        }

        _maintenance?.OnTick(now);
        _machine.Advance();
    }

    private void RecordConfirmation(AcceptorReply reply)
    {
        if (reply is Accepted && _state.Configuration?.Contains(reply.From) == true)
        {
            _state.AcceptorLagTracker.OnAccepted(reply.From, reply.Tag);
        }
        else if (reply is Rejected rejected && rejected.Promised > _state.Ballot)
        {
            _state.AcceptorLagTracker.Reset(); // that voter follows another proposer
        }
    }

    /// <summary>
    /// Whether to believe a reply that says this epoch is over. An epoch that is over stays over, so even a late reply counts, if it comes from a voter of
    /// this epoch or the next.
    /// </summary>
    private bool IsTrusted(EpochEndedReply moved)
    {
        // A slot in the bootstrap list does not identify a replica, so only a reply to the latest request counts.
        if (_state.Register.Epoch == 0)
        {
            return moved.Tag == _state.Tag;
        }

        var node = moved.From.Node;
        return moved.Register.Id == _state.Register.Id && (_state.Configuration!.HasVoterOn(node) || IsNextVoter(node));
    }

    private bool IsNextVoter(NodeId node) =>
        NextVoters.Any(voter => voter.Node == node) || (_state.Phase == ProposerPhase.Installing && _state.Value!.NextConfiguration!.HasVoterOn(node));

    private void Complete(Ticket ticket, ProposalStatus status) => _outbox.Outcomes.Add(new ProposalOutcome(ticket, status));
}
