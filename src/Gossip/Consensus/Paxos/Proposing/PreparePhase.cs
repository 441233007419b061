namespace Gossip.Paxos;

/// <summary>Phase 1 of Paxos: collects the acceptors' promises for a ballot, and finds the value to build on. Pure (no I/O or clocks).</summary>
internal sealed class PreparePhase(ProposerState state, Acceptor? own)
{
    private readonly Dictionary<AcceptorId, (Ballot Accepted, RegisterValue Value, RoundMetadata? Metadata)> _promises = [];

    /// <summary>The value from which the promises are deltas. Any value is correct here; a recent one keeps them short.</summary>
    private RegisterValue? _base;

    public IReadOnlyDictionary<AcceptorId, (Ballot Accepted, RegisterValue Value, RoundMetadata? Metadata)> Promises => _promises;

    public void Begin(Ballot ballot, int needed)
    {
        state.Enter(ProposerPhase.Preparing);
        state.Ballot = ballot;
        _promises.Clear();

        // Prefer the value of this node's acceptor. The proposer's value is as old as its last round, and leases could expire while it catches up.
        _base = state.Register.Epoch > 0 && own?.Register == state.Register ? own.Value : state.Value;
        state.Votes.Begin(state.Configuration!, needed);
        Send(state.Votes.Missing);
    }

    public void Forget()
    {
        _promises.Clear();
        _base = null;
    }

    public void Send(IEnumerable<AcceptorId> acceptors)
    {
        foreach (var acceptor in acceptors)
        {
            state.Send(acceptor, new Prepare(state.Ballot, _base?.Position ?? Position.None));
        }

        state.ScheduleResend();
    }

    /// <summary>Handles a promise. Once enough acceptors have promised, returns the highest ballot that they have accepted, and its metadata.</summary>
    public (Ballot Accepted, RoundMetadata? Metadata)? OnPromise(Promise promise)
    {
        if (promise.Ballot != state.Ballot || !state.Configuration!.Contains(promise.From))
        {
            return null;
        }

        if (promise.Delta.ApplyTo(_base) is not { } value)
        {
            state.Send(promise.From, new Prepare(state.Ballot, Position.None)); // requests the whole value
            return null;
        }

        _promises[promise.From] = (promise.Accepted, value, promise.Metadata);
        state.Votes.Agree(promise.From);
        if (!state.Votes.IsWon)
        {
            return null;
        }

        // Only the value with the highest ballot can have been chosen already, so all further changes must build on it.
        var highest = _promises.Values.Max(static other => other.Accepted);
        state.Value = _promises.Values.Last(other => other.Accepted == highest).Value;
        _base = null;
        return (highest, _promises.Values.FirstOrDefault(other => other.Accepted == highest && other.Metadata is not null).Metadata);
    }
}
