namespace Gossip.Agreement;

/// <summary>
/// Tracks which value each acceptor probably holds, so that an accept request carries only the batches since that value. A wrong guess costs one round trip:
/// the acceptor replies with <see cref="NeedsBase"/>. Pure (no I/O or clocks).
/// </summary>
internal sealed class AcceptorProgress(ProposerState state, ProposerTiming timing)
{
    private readonly Dictionary<AcceptorId, Position> _held = [];
    private readonly Dictionary<AcceptorId, (Position Held, Position After, long Until)> _catchingUp = [];
    private readonly History _history = new();

    public ValueDelta DeltaFor(AcceptorId acceptor, RegisterValue value) => _history.Since(_held[acceptor], value);

    public ValueDelta DeltaSince(Position held, RegisterValue value) => _history.Since(held, value);

    public void OnPromise(AcceptorId acceptor, Position held) => _held[acceptor] = held;

    public void OnProposed(RegisterValue before, Batch batch, RegisterValue after)
    {
        // A large state that a successor inherits is not part of its first batch, so that batch cannot be replayed.
        var inheritsState = before.HistoryId.IsNone && after.State.IsLarge;
        _history.Add(inheritsState ? ValueDelta.Of(after) : new ValueDelta(before.Position, [batch], null, after.Position), after.State);
        foreach (var acceptor in state.Configuration!.Acceptors)
        {
            _held.TryAdd(acceptor, before.Position);
        }
    }

    public void OnChosen(RegisterValue value)
    {
        foreach (var acceptor in state.Configuration!.Acceptors)
        {
            _held[acceptor] = value.Position; // acceptors that have not answered yet probably have it too
        }
    }

    /// <summary>Corrects a wrong guess. Returns the position from which the acceptor needs the batches.</summary>
    public Position OnNeedsBase(NeedsBase needs, RegisterValue? proposed)
    {
        if (state.Configuration?.Contains(needs.From) != true)
        {
            return needs.Held;
        }

        var held = proposed is { State.IsLarge: true } ? SkipBatchesInFlight(needs, proposed) : needs.Held;
        _held[needs.From] = held;
        return held;
    }

    public void OnEpochChanged()
    {
        _held.Clear();
        _catchingUp.Clear();
    }

    /// <summary>
    /// Assumes that an acceptor will apply the batches that it was just sent. Until they arrive, it refuses every round. A large state has a long history, so
    /// resending the batches for each refusal would flood the acceptor.
    /// </summary>
    private Position SkipBatchesInFlight(NeedsBase needs, RegisterValue latest)
    {
        if (_catchingUp.TryGetValue(needs.From, out var sent) && sent.Held == needs.Held && state.Now < sent.Until)
        {
            return sent.After;
        }

        var willResend = state.Phase == ProposerPhase.Accepting || state.Chosen?.Ballot == needs.Ballot;
        if (willResend && _history.Since(needs.Held, latest).Full is null)
        {
            _catchingUp[needs.From] = (needs.Held, latest.Position, state.Now + timing.ResendInterval.Ticks);
        }

        return needs.Held;
    }
}
