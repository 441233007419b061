namespace Gossip.Paxos;

/// <summary>
/// Phase 2 of Paxos, called a round: proposes the next value to the acceptors, and commits it once a majority has accepted it. Pure (no I/O or clocks).
/// </summary>
internal sealed class AcceptPhase(
    ProposerState state, BatchBuilder batches, AcceptorProgress progress, ChangeQueue queue, RivalProposers rivals, IRegisterMaintenance? maintenance)
{
    private RegisterValue? _proposed;
    private ReadOnlyMemory<byte> _metadata;
    private Ballot _nextBallot;

    /// <summary>Whether the running round proposes the last value of the epoch.</summary>
    public bool IsSealing => state.Phase == ProposerPhase.Accepting && _proposed is { IsSealed: true };

    /// <summary>The delta that the running round proposes, or null.</summary>
    public ValueDelta? RunningRound => state.Phase == ProposerPhase.Accepting ? progress.DeltaSince(state.Value!.Position, _proposed!) : null;

    /// <summary>Starts a round, if there is anything to decide.</summary>
    /// <param name="needed">The number of acceptors that must agree, if more than a majority.</param>
    public void Begin(int needed)
    {
        var before = state.Value!;
        if (batches.Build(before) is not var (batch, after))
        {
            return;
        }

        progress.OnProposed(before, batch, after);
        _proposed = after;
        state.AcceptorLagTracker.OnProposed(batch.Changes.Length);
        _metadata = maintenance?.CreateRoundMetadata(state.Now) ?? default;
        _nextBallot = rivals.TakeBallot(); // above all known promises, so an acceptor that rejected this one can vote in the next round
        state.Enter(ProposerPhase.Accepting);
        state.Votes.Begin(state.Configuration!, needed);
        Send(state.Votes.Missing);
        state.ScheduleResend();
    }

    public void Send(IEnumerable<AcceptorId> acceptors)
    {
        foreach (var acceptor in acceptors)
        {
            state.Send(acceptor, new Accept(state.Ballot, _nextBallot, progress.DeltaFor(acceptor, _proposed!), _metadata));
        }
    }

    /// <summary>Counts a vote. Returns true if the value is chosen.</summary>
    public bool OnAccepted(AcceptorId from)
    {
        state.Votes.Agree(from);
        return state.Votes.IsWon;
    }

    /// <summary>
    /// Makes the chosen value the current one, and answers the clients of its changes. The acceptors get no commit message, because readers and later
    /// proposers ask a majority.
    /// </summary>
    public void Commit()
    {
        var chosen = _proposed!;
        state.Value = chosen;
        state.Chosen = (chosen, state.Ballot);
        progress.OnChosen(chosen);
        state.AcceptorLagTracker.OnChosen(state.Now, state.Tag);
        queue.OnChosen(chosen, state.Ballot);
        maintenance?.OnChosen(state.Now, chosen.State);
        state.Ballot = _nextBallot; // promised by all acceptors that accepted the value, so the next round needs no prepare
        rivals.OnChosen();
    }

    /// <summary>
    /// Handles an acceptor that could not apply a delta, because it has a different value than expected. The acceptor is brought up to date even if the round
    /// is already decided. If other acceptors then fail, the remaining ones still agree, so no extra round is needed to determine the current value.
    /// </summary>
    public void OnNeedsBase(MissingBaseReply needs)
    {
        if (!progress.TryCorrect(needs))
        {
            return;
        }

        switch (state.Phase)
        {
            case ProposerPhase.Accepting when state.Votes.Missing.Contains(needs.From):
                Send([needs.From]);
                break;
            case ProposerPhase.Leading when state.Chosen is { } chosen && chosen.Ballot == needs.Ballot && needs.Ballot != Ballot.None:
                state.Send(needs.From, new Accept(chosen.Ballot, state.Ballot, progress.DeltaFor(needs.From, chosen.Value)));
                break;
        }
    }

    /// <summary>
    /// Offers the chosen value again, to a voter whose request or vote was lost. If it lacks the value, it answers with <see cref="MissingBaseReply"/>.
    /// </summary>
    public void OfferAgain(AcceptorId voter)
    {
        if (state is { Phase: ProposerPhase.Leading, Chosen: { Ballot.IsNone: false } chosen })
        {
            state.Send(voter, new Accept(chosen.Ballot, state.Ballot, progress.DeltaSince(chosen.Value.Position, chosen.Value)), state.TakeTag());
        }
    }

    public void OnPrepared(PreparePhase prepare)
    {
        progress.Reset(); // guesses from an earlier time as coordinator would send a voter all that has happened since
        foreach (var (acceptor, promise) in prepare.Promises)
        {
            progress.OnPromise(acceptor, promise.Value.Position);
        }

        batches.OnBecameCoordinator();
    }

    public void OnEpochChanged() => progress.Reset();

    /// <summary>Drops the last proposal, while no round is running.</summary>
    public void Forget() => _proposed = null;
}
