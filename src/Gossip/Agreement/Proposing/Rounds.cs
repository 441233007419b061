namespace Gossip.Agreement;

/// <summary>
/// Phase 2 of Paxos. In a round, the proposer applies the queued changes in order, and asks the acceptors to accept the resulting value. Each acceptor
/// receives only the delta from the value that it holds. Pure (no I/O or clocks).
/// </summary>
internal sealed class Rounds(
    ProposerState state, ProposerTiming timing, ChangeQueue queue, VoterChange change, Rivals rivals, IRegisterMaintenance? maintenance)
{
    private readonly Dictionary<AcceptorId, Position> _held = [];
    private readonly Dictionary<AcceptorId, (Position Held, Position After, long Until)> _catchingUp = [];
    private readonly SessionExpiry _sessions = new(timing.SessionRetention);
    private readonly History _history = new();
    private RegisterValue? _proposed;
    private ReadOnlyMemory<byte> _note;
    private Ballot _nextBallot;

    /// <summary>Whether the running round proposes the last value of the epoch.</summary>
    public bool IsSealing => state.Phase == ProposerPhase.Accepting && _proposed?.NextConfiguration is not null;

    public ValueDelta DeltaSince(Position held, RegisterValue value) => _history.Since(held, value);

    public void OnEpochChanged()
    {
        _held.Clear();
        _catchingUp.Clear();
    }

    /// <summary>Drops the last proposal, while no round is running.</summary>
    public void Forget() => _proposed = null;

    /// <summary>Makes this proposer the coordinator, after enough acceptors have promised.</summary>
    public void OnPrepared(Preparation preparation)
    {
        foreach (var (acceptor, promise) in preparation.Promises)
        {
            _held[acceptor] = promise.Value.Position;
        }

        _sessions.Begin(state.Now);
        (state.Phase, state.ResendAt) = (ProposerPhase.Leading, long.MaxValue);
    }

    /// <summary>Starts a round, if there is anything to decide.</summary>
    public void Begin()
    {
        var before = state.Value!;
        if (before.HistoryId.IsNone && change.NewHistoryId.IsNone)
        {
            return; // the register does not exist yet
        }

        if (before.HistoryId.IsNone && !change.IsSealDue)
        {
            change.StageFirstVoters();
            return;
        }

        // A sealed value (the last of its epoch) must be chosen before the next epoch opens. Its proposer may have failed before that, so propose it again.
        var mustConfirm = before.NextConfiguration is not null;
        var maintenanceChange = mustConfirm || before.HistoryId.IsNone ? default : maintenance?.GetDueChange(state.Now, before.State) ?? default;
        if (queue.Waiting.Count == 0 && !change.IsSealDue && !mustConfirm && maintenanceChange.IsEmpty)
        {
            return;
        }

        var evaluation = new Evaluation(before, maintenance);
        if (!maintenanceChange.IsEmpty)
        {
            evaluation.ApplyMaintenance(maintenanceChange);
        }

        if (!mustConfirm && !before.HistoryId.IsNone)
        {
            queue.Evaluate(state.Now, evaluation, _sessions, before.Serial + 1);
        }
        else if (!mustConfirm && !change.TryInherit(evaluation))
        {
            change.End(succeeded: false); // it is better to fail than to create an empty successor
            return;
        }

        var (batch, after) = (Batch.Identity, before);
        if (!mustConfirm)
        {
            var expired = _sessions.CollectExpired(before, state.Now, out var forgotten);
            var historyId = before.HistoryId.IsNone ? change.NewHistoryId : default;
            (batch, after) = evaluation.Finish(historyId, expired, change.IsSealDue ? change.NextVoters : [], forgotten);
        }

        var inheritsState = before.HistoryId.IsNone && after.State.IsLarge;
        _history.Add(inheritsState ? ValueDelta.Of(after) : new ValueDelta(before.Position, [batch], null, after.Position), after.State);
        (_proposed, _note) = (after, maintenance?.CreateNote(state.Now) ?? default);
        _nextBallot = rivals.TakeBallot(); // above all known promises, so an acceptor that rejected this one can vote in the next round
        state.Enter(ProposerPhase.Accepting);
        state.Votes.Begin(state.Configuration!, change.ReplicasNeeded);
        foreach (var acceptor in state.Configuration!.Acceptors)
        {
            _held.TryAdd(acceptor, before.Position); // a guess; an acceptor with a different value replies with NeedsBase
        }

        Send(state.Votes.Missing);
        state.ScheduleResend();
    }

    public void Send(IEnumerable<AcceptorId> acceptors)
    {
        foreach (var acceptor in acceptors)
        {
            state.Send(acceptor, new Accept(state.Ballot, _nextBallot, _history.Since(_held[acceptor], _proposed!), _note));
        }
    }

    /// <summary>
    /// Handles an acceptor that could not apply a delta, because it has a different value than expected. The acceptor is brought up to date even if the round
    /// is already decided. If other acceptors then fail, the remaining ones still agree, so no extra round is needed to determine the current value.
    /// </summary>
    public void OnNeedsBase(NeedsBase needs)
    {
        if (state.Configuration?.Contains(needs.From) == true)
        {
            needs = SkipCatchUp(needs);
            _held[needs.From] = needs.Held;
        }

        if (state.Phase == ProposerPhase.Accepting && state.Votes.Missing.Contains(needs.From))
        {
            Send([needs.From]);
        }
        else if (state.Phase == ProposerPhase.Leading && state.Chosen is { } chosen && chosen.Ballot == needs.Ballot && needs.Ballot != Ballot.None)
        {
            state.Send(needs.From, new Accept(chosen.Ballot, state.Ballot, _history.Since(needs.Held, chosen.Value)));
        }
    }

    /// <summary>Counts a vote. Returns true if the value is chosen.</summary>
    public bool OnAccepted(AcceptorId from)
    {
        state.Votes.Agree(from);
        if (!state.Votes.IsWon)
        {
            return false;
        }

        state.Value = _proposed!;
        state.Chosen = (state.Value, state.Ballot);
        foreach (var acceptor in state.Configuration!.Acceptors)
        {
            _held[acceptor] = state.Value.Position; // slower acceptors probably have it too; if not, they reply with NeedsBase
        }

        queue.OnChosen(state.Value, state.Ballot);
        maintenance?.OnChosen(state.Now, state.Value.State);
        state.Ballot = _nextBallot; // promised by all acceptors that accepted the value
        rivals.OnChosen();
        state.ResendAt = long.MaxValue;
        state.Phase = ProposerPhase.Leading;
        return true;
    }

    /// <summary>
    /// Assumes that an acceptor will have applied the batches that it was just sent. It refuses every round that reaches it before them, and with a long
    /// history, sending them again for each refusal would flood it.
    /// </summary>
    private NeedsBase SkipCatchUp(NeedsBase needs)
    {
        if (_proposed is not { State.IsLarge: true } latest)
        {
            return needs;
        }

        if (_catchingUp.TryGetValue(needs.From, out var sent) && sent.Held == needs.Held && state.Now < sent.Until)
        {
            return needs with { Held = sent.After };
        }

        var isAnswered = state.Phase == ProposerPhase.Accepting || state.Chosen?.Ballot == needs.Ballot;
        if (isAnswered && _history.Since(needs.Held, latest).Full is null)
        {
            _catchingUp[needs.From] = (needs.Held, latest.Position, state.Now + timing.ResendInterval.Ticks);
        }

        return needs;
    }
}
