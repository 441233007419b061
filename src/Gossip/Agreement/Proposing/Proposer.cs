using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>
/// A Paxos proposer. Once a majority of the acceptors has promised its ballot, it is the coordinator, and decides all queued changes in one round trip. Any
/// other proposer can take over at any time, which affects speed but not correctness.
/// </summary>
/// <remarks>Pure (no I/O or clocks). The owner processes the <see cref="ProposerOutbox"/> after each call.</remarks>
internal sealed partial class Proposer(
    NodeInstance self, ProposerTiming timing, SeededRandom random, ProposerOutbox outbox, IRegisterMaintenance? maintenance = null)
{
    /// <summary>The maximum number of pending changes. Urgent changes are admitted up to twice that number.</summary>
    private const int MaxWaiting = 65536;

    private readonly LinkedList<Submission> _waiting = [];
    private readonly Votes _votes = new();
    private readonly Dictionary<AcceptorId, (Ballot Accepted, RegisterValue Value, RoundNote? Note)> _promises = [];
    private readonly Dictionary<AcceptorId, Position> _held = [];
    private readonly SessionExpiry _sessions = new(timing.SessionRetention);
    private readonly History _history = new();
    private RegisterId _register;
    private Configuration? _configuration;
    private RegisterValue? _value;
    private (RegisterValue Value, Ballot Ballot)? _chosen;
    private Phase _phase;
    private Ballot _ballot;
    private ulong _highestRound;
    private ulong _tag;
    private ulong _lastTag;
    private long _now;
    private long _resendAt = long.MaxValue;
    private long _expireAt = long.MaxValue;
    private long _notBefore;
    private TimeSpan _backoff = timing.BackoffMin;
    private NodeInstance _leader;
    private long _leaderSeenAt = long.MinValue;

    private enum Phase
    {
        /// <summary>The proposer has no promise from a majority.</summary>
        Idle,

        /// <summary>The proposer is requesting promises (phase 1).</summary>
        Preparing,

        /// <summary>The proposer is the coordinator, and can start the next round at once.</summary>
        Leading,

        /// <summary>A round is in progress (phase 2).</summary>
        Accepting,

        /// <summary>The epoch is sealed (closed to further changes), and the proposer is opening the next one on the new voters.</summary>
        Installing,
    }

    public RegisterId Register => _register;

    public Configuration? Configuration => _configuration;

    /// <summary>The last value that this proposer saw chosen.</summary>
    public RegisterValue? Chosen => _chosen?.Value;

    /// <summary>The ballot in which <see cref="Chosen"/> was chosen.</summary>
    public Ballot ChosenBallot => _chosen?.Ballot ?? Ballot.None;

    public bool IsLeading => _phase is Phase.Leading or Phase.Accepting or Phase.Installing;

    public int WaitingCount => _waiting.Count + _round.Count;

    /// <summary>The presumed coordinator: the proposer that this node most recently saw active.</summary>
    public NodeInstance Leader => _leader;

    /// <summary>The time at which this node last learned of a round of another proposer.</summary>
    public long LeaderSeenAt => _leaderSeenAt;

    /// <summary>Tracks which acceptors are not answering this proposer.</summary>
    public AcceptorResponses Responses { get; } = new();

    /// <summary>Whether there is work that needs the acceptors' promises: queued changes, or a change of the voters.</summary>
    private bool HasPendingWork => _waiting.Count > 0 || IsReconfiguring;

    public long NextDeadline
    {
        get
        {
            var next = Math.Min(Math.Min(_resendAt, _expireAt), Math.Min(_stageDeadline, _stageResendAt));
            next = IsLeading && maintenance is not null ? Math.Min(next, maintenance.NextDeadline) : next;
            return _phase == Phase.Idle && HasPendingWork ? Math.Min(next, Math.Max(_notBefore, _now)) : next;
        }
    }

    /// <summary>Switches to an epoch (a list of voters), if it is later than the current one or belongs to a different register.</summary>
    /// <param name="now">The time.</param>
    /// <param name="register">The epoch.</param>
    /// <param name="configuration">The voters of the epoch.</param>
    /// <param name="opening">The first value of the epoch, if it is known to be chosen.</param>
    public void Follow(long now, RegisterId register, Configuration configuration, RegisterValue? opening)
    {
        _now = now;
        if (_configuration is not null && register.Id == _register.Id && register.Epoch <= _register.Epoch)
        {
            return;
        }

        if (_phase == Phase.Installing && register == _value!.OpenNextEpoch().GetRegisterId(default))
        {
            return; // this proposer is opening the epoch itself, and continues once a majority has entered it
        }

        Requeue();
        if (_register.Epoch > 0 && register.Id != _register.Id)
        {
            RedirectClients(default); // the clients of the queued changes may still be using the previous register
        }

        (_register, _configuration) = (register, configuration);
        if (register.Epoch == 0)
        {
            _bootstrapList = register.Id;
        }

        _chosen = opening is null ? null : (opening, Ballot.None);
        _value = opening ?? _value;
        _held.Clear();
        _earlierEpoch = null;
        EndReconfiguration(succeeded: null);
        StopProposing();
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
        _now = now;
        var isUrgent = IsUrgent(change);
        if (_configuration is null)
        {
            Complete(ticket, Verdict.NoRegister);
        }
        else if (WaitingCount >= (isUrgent ? 2 * MaxWaiting : MaxWaiting))
        {
            Complete(ticket, Verdict.Busy);
        }
        else if (_phase == Phase.Idle && !takeOver && _leader != self && _leaderSeenAt + timing.LeaderTimeout.Ticks > now)
        {
            outbox.Outcomes.Add(new ProposalOutcome(ticket, Verdict.NotLeader, Leader: _leader));
        }
        else
        {
            var submission = new Submission(ticket, change, deadline, after);
            _ = isUrgent ? _waiting.AddFirst(submission) : _waiting.AddLast(submission);
            _expireAt = Math.Min(_expireAt, deadline);
            maintenance?.OnChangeReceived(now, change);
            Advance();
        }
    }

    /// <inheritdoc cref="IRegisterMaintenance.IsUrgent"/>
    public bool IsUrgent(Change change) => maintenance?.IsUrgent(change) == true;

    /// <summary>Records that another proposer is active. New changes are redirected to it first.</summary>
    public void OnOtherProposer(long now, Ballot promised)
    {
        _now = now;
        if (promised.Round > _highestRound)
        {
            _highestRound = promised.Round;
            _leader = promised.Proposer;
            _leaderSeenAt = now;
        }
    }

    /// <summary>Gets the delta from <paramref name="held"/> to a value that was just decided.</summary>
    public ValueDelta DeltaSince(Position held, RegisterValue value) => _history.Since(held, value);

    /// <summary>Checks whether a silent acceptor still answers. It may seem silent only because one reply was lost.</summary>
    public void Probe(long now, AcceptorId acceptor)
    {
        _now = now;
        Responses.OnRequest(acceptor, now);
        outbox.Requests.Add(new Query(_value?.Position ?? Position.None, WantsDelta: false) { Register = _register, To = acceptor });
    }

    public void OnReply(long now, AcceptorReply reply)
    {
        _now = now;

        // An acceptor that replies with Absent is not voting, so it counts as silent until it sends a different reply.
        if (reply is not Absent)
        {
            Responses.OnReply(reply.From);
        }

        switch (reply)
        {
            case Moved moved:
                OnMoved(moved);
                return;
            case Absent { IsOtherStore: true } absent:
                outbox.Lost.Add(absent.To);
                return;
            case Absent absent:
                OnAbsent(absent);
                return;
            case Staged or Report { IsLeaving: false } when reply.Tag == _stageTag:
                OnStaged(reply.From);
                return;
            case NeedsBase needs:
                OnNeedsBase(needs);
                return;
        }

        if (reply.Tag != _tag)
        {
            return;
        }

        switch (reply)
        {
            case Promise promise when _phase == Phase.Preparing:
                OnPromise(promise);
                break;
            case Accepted accepted when _phase == Phase.Accepting && accepted.Ballot == _ballot:
                OnAccepted(reply.From);
                break;
            case Rejected rejected when _phase is Phase.Preparing or Phase.Accepting:
                OnRejected(rejected);
                break;
            case Installed when _phase == Phase.Installing:
                OnInstalled(reply.From);
                break;
            case Installed when _phase == Phase.Preparing && _votes.Missing.Contains(reply.From):
                SendPrepare([reply.From]);
                break;
            case Installed when _phase == Phase.Accepting && _votes.Missing.Contains(reply.From):
                SendAccept([reply.From]);
                break;
        }
    }

    public void OnTick(long now)
    {
        _now = now;
        Expire();
        if (now >= _stageDeadline)
        {
            EndReconfiguration(succeeded: false);
        }

        if (now >= _stageResendAt)
        {
            SendStage();
        }

        if (now >= _resendAt)
        {
            Resend();
        }

        maintenance?.OnTick(now);
        Advance();
    }

    private void Advance()
    {
        if (_phase == Phase.Idle && HasPendingWork && _now >= _notBefore)
        {
            BeginPrepare();
        }

        if (_phase == Phase.Leading)
        {
            BeginRound();
        }
    }

    private void BeginPrepare()
    {
        Enter(Phase.Preparing);
        _ballot = new Ballot(++_highestRound, self);
        _promises.Clear();
        _unreachable.Clear();
        _votes.Begin(_configuration!, _storesNeeded);
        SendPrepare(_votes.Missing);
    }

    private void SendPrepare(IEnumerable<AcceptorId> acceptors)
    {
        foreach (var acceptor in acceptors)
        {
            Send(acceptor, new Prepare(_ballot, _value?.Position ?? Position.None));
        }

        _resendAt = _now + timing.ResendInterval.Ticks;
    }

    private void OnPromise(Promise promise)
    {
        if (promise.Ballot != _ballot || !_configuration!.Contains(promise.From))
        {
            return;
        }

        if (promise.Delta.ApplyTo(_value) is not { } value)
        {
            Send(promise.From, new Prepare(_ballot, Position.None)); // requests the whole value
            return;
        }

        _promises[promise.From] = (promise.Accepted, value, promise.Note);
        _votes.Agree(promise.From);
        if (!_votes.IsWon)
        {
            return;
        }

        // Only the value with the highest ballot can have been chosen already, so all further changes must build on it.
        var highest = Ballot.None;
        foreach (var (acceptor, (accepted, held, _)) in _promises)
        {
            _held[acceptor] = held.Position;
            if (accepted >= highest)
            {
                (highest, _value) = (accepted, held);
            }
        }

        _leader = self;
        _sessions.Begin(_now);

        // Restart the maintenance timers, unless this proposer opened the epoch itself and no round has run in it since.
        if (maintenance is not null && (highest != Ballot.None || _register != _openedEpoch))
        {
            maintenance.OnBecameCoordinator(_now, _promises.Values.FirstOrDefault(other => other.Accepted == highest && other.Note is not null).Note);
            foreach (var submission in _waiting)
            {
                maintenance.OnChangeReceived(_now, submission.Change);
            }
        }

        _phase = Phase.Leading;
        _resendAt = long.MaxValue;
        BeginRound();
    }

    private void Resend()
    {
        switch (_phase)
        {
            case Phase.Preparing when !HasPendingWork:
            case Phase.Accepting when _waiting.Count + _round.Count == 0 && !IsReconfiguring && maintenance is null:
                StopProposing(); // nothing is pending; the next change prepares again, and completes any unfinished round
                break;
            case Phase.Preparing or Phase.Accepting when _votes.HasRejections:
                StepDown(); // the other acceptors may be down, so only a higher ballot helps
                break;
            case Phase.Preparing when _promises.Count == 0 && _earlierEpoch is not null:
                ReturnToSealedEpoch();
                break;
            case Phase.Preparing:
                SendPrepare(_votes.Missing);
                break;
            case Phase.Accepting:
                SendAccept(_votes.Missing);
                _resendAt = _now + timing.ResendInterval.Ticks;
                break;
            case Phase.Installing:
                SendInstall(_votes.Missing);
                break;
            case Phase.Leading when !_newLineage.IsNone && !IsSealDue:
                StageFirstVoters();
                break;
            default:
                _resendAt = long.MaxValue;
                break;
        }
    }

    /// <summary>Stops proposing. A running round may still be decided.</summary>
    private void StopProposing()
    {
        Enter(Phase.Idle);
        _resendAt = long.MaxValue;
    }

    /// <summary>Starts a phase. Replies to requests of earlier phases are ignored from then on.</summary>
    private void Enter(Phase phase)
    {
        _phase = phase;
        _tag = ++_lastTag;
    }

    private void Complete(long ticket, Verdict verdict) => outbox.Outcomes.Add(new ProposalOutcome(ticket, verdict));

    private void Send(AcceptorId to, AcceptorRequest request)
    {
        Responses.OnRequest(to, _now);
        outbox.Requests.Add(request with { Register = _register, To = to, Tag = _tag });
    }
}
