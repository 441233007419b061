using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>
/// A Paxos proposer. Once a majority of the acceptors has promised its ballot, it is the coordinator, and decides all queued changes in one round trip. Any
/// other proposer can take over at any time, which affects speed but not correctness.
/// </summary>
/// <remarks>Pure (no I/O or clocks). The owner processes the <see cref="ProposerOutbox"/> after each call.</remarks>
internal sealed class Proposer
{
    private readonly ProposerOutbox _outbox;
    private readonly IRegisterMaintenance? _maintenance;
    private readonly ProposerState _state;
    private readonly ChangeQueue _queue;
    private readonly Rivals _rivals;
    private readonly VoterChange _change;
    private readonly Preparation _preparation;
    private readonly Rounds _rounds;
    private readonly EpochOpening _opening;
    private readonly HashSet<NodeId> _unreachable = [];
    private bool _isRoundHeld;
    private bool _isRoundDue;

    public Proposer(
        NodeInstance self, ProposerTiming timing, SeededRandom random, ProposerOutbox outbox, IRegisterMaintenance? maintenance = null, Acceptor? own = null)
    {
        (_outbox, _maintenance) = (outbox, maintenance);
        _state = new ProposerState(timing, outbox);
        _queue = new ChangeQueue(outbox);
        _rivals = new Rivals(self, timing, random);
        _change = new VoterChange(_state, timing, outbox);
        _preparation = new Preparation(_state, own);
        _rounds = new Rounds(_state, timing, _queue, _change, _rivals, maintenance);
        _opening = new EpochOpening(_state, outbox, _preparation);
    }

    public RegisterId Register => _state.Register;

    public Configuration? Configuration => _state.Configuration;

    /// <summary>The last value that this proposer saw chosen.</summary>
    public RegisterValue? Chosen => _state.Chosen?.Value;

    /// <summary>The ballot in which <see cref="Chosen"/> was chosen.</summary>
    public Ballot ChosenBallot => _state.Chosen?.Ballot ?? Ballot.None;

    public bool IsLeading => _state.Phase is ProposerPhase.Leading or ProposerPhase.Accepting or ProposerPhase.Installing;

    public int WaitingCount => _queue.Count;

    /// <inheritdoc cref="Rivals.Leader"/>
    public NodeInstance Leader => _rivals.Leader;

    /// <inheritdoc cref="Rivals.LeaderSeenAt"/>
    public long LeaderSeenAt => _rivals.LeaderSeenAt;

    /// <summary>Tracks which acceptors are not answering this proposer.</summary>
    public AcceptorResponses Responses => _state.Responses;

    public bool IsReconfiguring => !_change.NextVoters.IsEmpty;

    /// <inheritdoc cref="VoterChange.NextVoters"/>
    public ImmutableArray<AcceptorId> NextVoters => _change.NextVoters;

    /// <inheritdoc cref="EpochOpening.Value"/>
    public RegisterValue? OpeningValue => _opening.Value;

    public long NextDeadline
    {
        get
        {
            var next = Math.Min(Math.Min(_state.ResendAt, _queue.NextDeadline), Math.Min(_change.StageDeadline, _change.StageResendAt));
            next = IsLeading && _maintenance is not null ? Math.Min(next, _maintenance.NextDeadline) : next;
            return _state.Phase == ProposerPhase.Idle && HasPendingWork ? Math.Min(next, Math.Max(_rivals.NotBefore, _state.Now)) : next;
        }
    }

    /// <summary>Whether there is work that needs the acceptors' promises: queued changes, or a change of the voters.</summary>
    private bool HasPendingWork => _queue.Waiting.Count > 0 || IsReconfiguring;

    private bool IsSealing => _state.Phase == ProposerPhase.Installing || _rounds.IsSealing;

    private bool MayStage => IsLeading && !IsSealing;

    /// <summary>Switches to an epoch (a list of voters), if it is later than the current one or belongs to a different register.</summary>
    /// <param name="now">The time.</param>
    /// <param name="register">The epoch.</param>
    /// <param name="configuration">The voters of the epoch.</param>
    /// <param name="opening">The first value of the epoch, if it is known to be chosen.</param>
    public void Follow(long now, RegisterId register, Configuration configuration, RegisterValue? opening)
    {
        _state.Now = now;
        if (_state.Configuration is not null && register.Id == _state.Register.Id && register.Epoch <= _state.Register.Epoch)
        {
            return;
        }

        if (_state.Phase == ProposerPhase.Installing && register == _state.Value!.OpenNextEpoch().GetRegisterId(default))
        {
            return; // this proposer is opening the epoch itself, and continues once a majority has entered it
        }

        _queue.Requeue();
        if (_state.Register.Epoch > 0 && register.Id != _state.Register.Id)
        {
            _queue.RedirectClients(default); // the clients of the queued changes may still be using the previous register
        }

        (_state.Register, _state.Configuration) = (register, configuration);
        _state.Chosen = opening is null ? null : (opening, Ballot.None);
        _state.Value = opening ?? _state.Value;
        _rounds.OnEpochChanged();
        _opening.OnEpochChanged();
        _change.End(succeeded: null);
        _state.StopProposing();
        Advance();
    }

    /// <summary>Submits a change to be decided.</summary>
    /// <param name="now">The time.</param>
    /// <param name="ticket">The number of this request in <see cref="ProposerOutbox.Outcomes"/>.</param>
    /// <param name="change">The change.</param>
    /// <param name="deadline">The time at which to stop trying.</param>
    /// <param name="takeOver">Whether to take over even if another proposer seems active, because that proposer did not answer the client.</param>
    /// <param name="after">See <see cref="Proposal.After"/>.</param>
    public void Submit(long now, long ticket, Change change, long deadline, bool takeOver, long? after = null)
    {
        _state.Now = now;
        var isUrgent = IsUrgent(change);
        if (_state.Configuration is null)
        {
            Complete(ticket, Verdict.NoRegister);
        }
        else if (_queue.IsFull(isUrgent))
        {
            Complete(ticket, Verdict.Busy);
        }
        else if (_state.Phase == ProposerPhase.Idle && !takeOver && _rivals.IsOtherActive(now))
        {
            _outbox.Outcomes.Add(new ProposalOutcome(ticket, Verdict.NotLeader, Leader: _rivals.Leader));
        }
        else
        {
            _queue.Add(new Submission(ticket, change, deadline, after), isUrgent);
            _maintenance?.OnChangeReceived(now, change);
            Advance();
        }
    }

    /// <summary>Lets the changes that are submitted until <see cref="ReleaseRound"/> share a round.</summary>
    public void HoldRound() => _isRoundHeld = true;

    public void ReleaseRound()
    {
        var isDue = _isRoundDue;
        (_isRoundHeld, _isRoundDue) = (false, false);
        if (isDue)
        {
            Advance();
        }
    }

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
    public void CreateRegister(long now, HistoryId historyId, ImmutableArray<AcceptorId> voters, SuccessorContent? content = null, int needed = 0)
    {
        _state.Now = now;
        if (_state.Configuration is null || _state.Register.Epoch > 0)
        {
            return; // the register exists
        }

        if (_state.Phase == ProposerPhase.Leading && _preparation.Promises.Count < needed)
        {
            _state.StopProposing(); // too few acceptors have promised, so prepare again
        }

        _change.Begin(voters);
        _change.SetNewRegister(historyId, content, needed);
        Advance();
    }

    /// <summary>
    /// Starts a change of the voters, replacing any earlier change that has not reached the seal step. Returns false if this proposer is not the coordinator,
    /// has no chosen value, is sealing the epoch, or is already making this change. Also returns false for an invalid number of voters.
    /// </summary>
    public bool TryReconfigure(long now, ImmutableArray<AcceptorId> voters)
    {
        _state.Now = now;
        if (!MayStage || NextVoters.AsSpan().SequenceEqual(voters.AsSpan()) || _state.Chosen is null
            || voters.IsEmpty || voters.Length > Configuration.MaxAcceptors)
        {
            return false;
        }

        _change.Begin(voters);
        _change.Stage(MayStage);
        return true;
    }

    /// <summary>Cancels a change of the voters that has become unnecessary, unless the epoch is already being sealed.</summary>
    public void CancelReconfiguration()
    {
        if (_state.Register.Epoch > 0 && !IsSealing)
        {
            _change.Cancel();
        }
    }

    /// <summary>Whether another proposer has lately begun a round.</summary>
    public bool IsOtherActive(long now) => _rivals.IsOtherActive(now);

    /// <summary>Records that another proposer is active. New changes are redirected to it first.</summary>
    public void OnOtherProposer(long now, Ballot promised)
    {
        _state.Now = now;
        _rivals.OnPromiseSeen(now, promised);
    }

    /// <summary>Handles a node that cannot be reached. Once any acceptor has refused the ballot, the proposer does not wait for that node's answer.</summary>
    public void OnUnreachable(long now, NodeId node)
    {
        _state.Now = now;
        if (_state.Phase is ProposerPhase.Preparing or ProposerPhase.Accepting)
        {
            _unreachable.Add(node);
            HandleRejection();
            Advance();
        }
    }

    /// <summary>Gets the delta from <paramref name="held"/> to a value that was just decided.</summary>
    public ValueDelta DeltaSince(Position held, RegisterValue value) => _rounds.DeltaSince(held, value);

    /// <summary>Checks whether a silent acceptor still answers. It may seem silent only because one reply was lost.</summary>
    public void Probe(long now, AcceptorId acceptor)
    {
        _state.Now = now;
        _state.Send(acceptor, new Query(_state.Value?.Position ?? Position.None, WantsDelta: false), tag: 0);
    }

    /// <summary>Handles an acceptor that is fetching a large state from this node. It answers only when it has that state.</summary>
    public void OnFetching(long now, AcceptorId acceptor)
    {
        _state.Now = now;
        _state.Responses.OnReply(acceptor);
        _change.OnFetching(acceptor);
    }

    /// <summary>Drops this proposer's values once another has replaced them. A large value would otherwise stay in memory for ever.</summary>
    public void ForgetBefore(RegisterValue accepted)
    {
        if (_state is { Phase: ProposerPhase.Idle or ProposerPhase.Leading, Value: { } value } && !HasPendingWork && value.HistoryId == accepted.HistoryId
            && value.Position.Revision < accepted.Position.Revision)
        {
            _state.StopProposing();
            (_state.Value, _state.Chosen) = (null, null);
            _rounds.Forget();
            _maintenance?.OnReplaced();
        }

        if (_state.Phase == ProposerPhase.Idle)
        {
            _preparation.Forget();
        }
    }

    public void OnReply(long now, AcceptorReply reply)
    {
        _state.Now = now;

        // An acceptor that replies with Absent is not voting, so it counts as silent until it sends a different reply.
        if (reply is not Absent)
        {
            _state.Responses.OnReply(reply.From);
        }

        switch (reply)
        {
            case Moved moved:
                OnMoved(moved);
                break;
            case Absent { IsOtherReplica: true } absent:
                _outbox.Lost.Add(absent.To);
                break;
            case Absent absent:
                _opening.OnAbsent(absent);
                break;
            case Staged or Report { IsLeaving: false } when reply.Tag == _change.StageTag:
                if (_change.OnStaged(reply.From))
                {
                    Advance();
                }

                break;
            case NeedsBase needs:
                _rounds.OnNeedsBase(needs);
                break;
            case { } when reply.Tag == _state.Tag:
                OnPhaseReply(reply);
                break;
        }
    }

    public void OnTick(long now)
    {
        _state.Now = now;
        _queue.Expire(now);
        if (now >= _change.StageDeadline)
        {
            _change.End(succeeded: false);
        }

        if (now >= _change.StageResendAt)
        {
            _change.Stage(MayStage);
        }

        if (now >= _state.ResendAt)
        {
            Resend();
        }

        _maintenance?.OnTick(now);
        Advance();
    }

    /// <summary>Handles a reply to a request of the current phase.</summary>
    private void OnPhaseReply(AcceptorReply reply)
    {
        switch (reply)
        {
            case Promise promise when _state.Phase == ProposerPhase.Preparing:
                OnPromise(promise);
                break;
            case Accepted accepted when _state.Phase == ProposerPhase.Accepting && accepted.Ballot == _state.Ballot:
                if (_rounds.OnAccepted(reply.From))
                {
                    OnChosen();
                }

                break;
            case Rejected rejected when _state.Phase is ProposerPhase.Preparing or ProposerPhase.Accepting:
                OnRejected(rejected);
                break;
            case Installed when _state.Phase == ProposerPhase.Installing:
                if (_opening.OnInstalled(reply.From) is { } opening)
                {
                    OnOpened(opening);
                }

                break;
            case Installed when _state.Phase == ProposerPhase.Preparing && _state.Votes.Missing.Contains(reply.From):
                _preparation.Send([reply.From]);
                break;
            case Installed when _state.Phase == ProposerPhase.Accepting && _state.Votes.Missing.Contains(reply.From):
                _rounds.Send([reply.From]);
                break;
        }
    }

    private void Advance()
    {
        if (_state.Phase == ProposerPhase.Idle && HasPendingWork && _state.Now >= _rivals.NotBefore)
        {
            BeginPrepare();
        }

        _isRoundDue = _state.Phase == ProposerPhase.Leading && _isRoundHeld;
        if (_state.Phase == ProposerPhase.Leading && !_isRoundHeld)
        {
            _rounds.Begin();
        }
    }

    private void BeginPrepare()
    {
        _unreachable.Clear();
        _preparation.Begin(_rivals.TakeBallot(), _change.ReplicasNeeded);
    }

    private void OnPromise(Promise promise)
    {
        if (_preparation.OnPromise(promise) is not var (highest, note))
        {
            return;
        }

        _rivals.OnElected();
        _rounds.OnPrepared(_preparation);
        if (_state.Value!.State.IsLarge && _state.Register.Epoch > 0)
        {
            _preparation.Forget(); // the promised values would stay in memory for as long as this proposer leads
        }

        // Restart the maintenance timers, unless this proposer opened the epoch itself and no round has run in it since.
        if (_maintenance is not null && (highest != Ballot.None || _state.Register != _opening.Opened))
        {
            _maintenance.OnBecameCoordinator(_state.Now, note);
            foreach (var submission in _queue.Waiting)
            {
                _maintenance.OnChangeReceived(_state.Now, submission.Change);
            }
        }

        _rounds.Begin();
    }

    private void OnChosen()
    {
        if (_state.Value!.NextConfiguration is not null)
        {
            _opening.Begin();
        }
        else
        {
            Advance();
        }
    }

    private void OnOpened(RegisterValue opening)
    {
        _change.End(succeeded: opening.Configuration.Equals(Configuration.Of(opening.Configuration.Epoch, NextVoters)) ? true : null);
        _state.StopProposing();
        Follow(_state.Now, _opening.Opened, opening.Configuration, opening);
        if (_state.Phase == ProposerPhase.Idle)
        {
            BeginPrepare(); // stay the coordinator in the new epoch
        }
    }

    private void OnRejected(Rejected rejected)
    {
        if (rejected.Ballot != _state.Ballot || rejected.Promised <= _state.Ballot)
        {
            return;
        }

        _rivals.OnOutbid(rejected.Promised);
        _state.Votes.Refuse(rejected.From);
        HandleRejection();
    }

    /// <summary>
    /// Decides how to react when an acceptor has rejected the ballot. In phase 1, the proposer outbids an unreachable rival at once, because yielding would
    /// leave no coordinator. Otherwise it yields if its ballot cannot win a majority, or if all acceptors that have not answered are unreachable.
    /// </summary>
    private void HandleRejection()
    {
        if (!_state.Votes.HasRejections)
        {
            return;
        }

        if (_state.Phase == ProposerPhase.Preparing && _unreachable.Contains(_rivals.Rival.Id))
        {
            BeginPrepare();
        }
        else if (_state.Votes.IsLost || _state.Votes.Missing.All(acceptor => _unreachable.Contains(acceptor.Node)))
        {
            StepDown();
        }
    }

    /// <summary>Steps down in favour of the proposer with the higher ballot.</summary>
    private void StepDown()
    {
        _rivals.Yield(_state.Now);
        _state.StopProposing();
        _queue.RedirectClients(_rivals.Leader);
        _change.End(succeeded: null);
    }

    /// <summary>
    /// Handles a reply that says this epoch is over. An epoch that is over stays over, so even a late reply counts, if it comes from a voter of this epoch or
    /// the next. The bootstrap is the exception: only a reply to the latest request counts, because the slots of a bootstrap list do not identify stores.
    /// </summary>
    private void OnMoved(Moved moved)
    {
        var isTrusted = _state.Register.Epoch == 0
            ? moved.Tag == _state.Tag
            : moved.Register.Id == _state.Register.Id
                && (_state.Configuration!.HasVoterOn(moved.From.Node)
                    || _change.NextVoters.Any(voter => voter.Node == moved.From.Node)
                    || (_state.Phase == ProposerPhase.Installing && _state.Value!.NextConfiguration!.HasVoterOn(moved.From.Node)));
        if (isTrusted)
        {
            Follow(_state.Now, moved.Register, moved.Configuration, null);
        }
    }

    private void Resend()
    {
        switch (_state.Phase)
        {
            case ProposerPhase.Preparing when !HasPendingWork:
            case ProposerPhase.Accepting when _queue.Count == 0 && !IsReconfiguring && _maintenance is null:
                _state.StopProposing(); // nothing is pending; the next change prepares again, and completes any unfinished round
                break;
            case ProposerPhase.Preparing or ProposerPhase.Accepting when _state.Votes.HasRejections:
                StepDown(); // the other acceptors may be down, so only a higher ballot helps
                break;
            case ProposerPhase.Preparing when _opening.TryReturnToSealedEpoch():
                _rounds.OnEpochChanged();
                BeginPrepare();
                break;
            case ProposerPhase.Preparing:
                _preparation.Send(_state.Votes.Missing);
                break;
            case ProposerPhase.Accepting:
                _rounds.Send(_state.Votes.Missing);
                _state.ScheduleResend();
                break;
            case ProposerPhase.Installing:
                _opening.Send(_state.Votes.Missing);
                break;
            case ProposerPhase.Leading when !_change.NewHistoryId.IsNone && !_change.IsSealDue:
                _change.StageFirstVoters();
                break;
            default:
                _state.ResendAt = long.MaxValue;
                break;
        }
    }

    private void Complete(long ticket, Verdict verdict) => _outbox.Outcomes.Add(new ProposalOutcome(ticket, verdict));
}
