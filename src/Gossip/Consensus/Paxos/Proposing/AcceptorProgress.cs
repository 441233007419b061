namespace Gossip.Paxos;

/// <summary>
/// Tracks which value each acceptor probably holds, so that an accept request carries only the batches since that value. A wrong guess costs one round trip:
/// the acceptor replies with <see cref="MissingBaseReply"/>. Pure (no I/O or clocks).
/// </summary>
internal sealed class AcceptorProgress(ProposerState state)
{
    private readonly Dictionary<AcceptorId, Position> _held = [];

    /// <summary>The last large delta that each acceptor was sent to catch up: where it starts, and the tag of its round.</summary>
    private readonly Dictionary<AcceptorId, (Position Held, ulong Tag)> _catchingUp = [];
    private readonly BatchHistory _history = new();

    /// <summary>Gets the delta for an accept request that is being sent.</summary>
    public ValueDelta DeltaFor(AcceptorId acceptor, RegisterValue value)
    {
        var held = _held[acceptor];
        var delta = _history.Since(held, value);
        var isBehind = held != state.Value!.Position;
        if (isBehind && (value.State.IsLarge || delta.SizeHint > SlowLinkLimits.SmallBytes))
        {
            _catchingUp[acceptor] = (held, state.Tag);
            if (state.Phase == ProposerPhase.Leading)
            {
                _held[acceptor] = value.Position; // the round is over, so OnChosen will not do this
            }
        }

        return delta;
    }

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

    /// <summary>
    /// Corrects a wrong guess. Returns false if the reply is outdated: an acceptor refuses every round that was sent before the delta that it needs, and
    /// sending that delta for each refusal would flood it.
    /// </summary>
    public bool TryCorrect(MissingBaseReply needs)
    {
        var isOutdated = _catchingUp.TryGetValue(needs.From, out var sent) && sent.Held == needs.Held && needs.Tag <= sent.Tag;
        if (isOutdated || state.Configuration?.Contains(needs.From) != true)
        {
            return false;
        }

        _held[needs.From] = needs.Held;
        return true;
    }

    public void Reset()
    {
        _held.Clear();
        _catchingUp.Clear();
    }
}
