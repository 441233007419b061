using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// Applies the changes of one round to a register value. A proposer uses it to run the queued changes and get their results. An acceptor uses it to replay
/// the proposer's batch. Because both run the same code, they compute the same value.
/// </summary>
internal sealed class BatchEvaluator(RegisterValue start)
{
    private readonly ImmutableArray<Change>.Builder _appliedChanges = ImmutableArray.CreateBuilder<Change>();
    private readonly SessionsBuilder _sessions = new(start.Sessions);
    private IRegisterState _state = start.State;
    private Sessions? _inherited;
    private long _inheritedForgotten;
    private ReadOnlyMemory<byte> _maintenanceChange;

    /// <summary>Copies the stored results of a lost register into the first batch of its successor, the register that replaces it.</summary>
    /// <remarks>
    /// That batch has one change, which restores the lost register's state. The inherited results are added only after the change has run, because they could
    /// fill the space that the change's own result needs. They overwrite that result, which no client ever requests.
    /// </remarks>
    public void Inherit(Sessions sessions, long forgotten = 0)
    {
        _inheritedForgotten = forgotten;
        if (sessions.Count > 0)
        {
            _inherited = sessions;
        }
    }

    /// <summary>Begins a successor with a state that is too large for a change. The batch cannot be replayed, so the value must be sent whole.</summary>
    public void Inherit(IRegisterState state) => _state = state;

    /// <summary>Runs the coordinator's maintenance change, which comes before all client changes. Returns false if it has no effect.</summary>
    public bool ApplyMaintenance(ReadOnlyMemory<byte> maintenanceChange)
    {
        var after = _state.Apply(maintenanceChange.Span, out _);
        var isChanged = !ReferenceEquals(after, _state);
        _state = after;
        _maintenanceChange = isChanged ? maintenanceChange : default;
        return isChanged;
    }

    /// <summary>Runs one change.</summary>
    /// <param name="change">The change.</param>
    /// <param name="result">The result of the change.</param>
    /// <param name="chosenBefore">The <see cref="Proposal.After"/> of the change. Null in a replay, because only the proposer checks it.</param>
    public ChangeOutcome Run(Change change, out ReadOnlyMemory<byte> result, long? chosenBefore = null)
    {
        if (start.IsSealed)
        {
            result = default;
            return ChangeOutcome.Sealed;
        }

        var known = _sessions.FindResult(change, out result);
        switch (known)
        {
            case KnownResult.Found:
                return ChangeOutcome.Done;
            case KnownResult.Stale:
                return ChangeOutcome.Stale;
        }

        if (change.Body.IsEmpty)
        {
            return ChangeOutcome.Done; // an empty change is a read: it only confirms that the state is current
        }

        if (chosenBefore == Proposal.NoSerial)
        {
            return ChangeOutcome.NeedsSerial;
        }

        // A serial above the current one comes from an unrelated register, so it proves nothing.
        if (chosenBefore < start.Forgotten || chosenBefore > start.Serial)
        {
            return ChangeOutcome.Forgotten;
        }

        using var shared = SharedBytes.Largest(change.Body);
        var after = _state.ApplyInBatch(change.Body.Span, out result);
        if (ReferenceEquals(after, _state))
        {
            return ChangeOutcome.Done;
        }

        // Only a change that stores a result needs capacity. So the renewal of a lease succeeds even if its session is full.
        if (known == KnownResult.TooMany || !_sessions.TryAddResult(change, result))
        {
            result = default;
            return ChangeOutcome.TooMany;
        }

        _state = after;
        _appliedChanges.Add(change);
        return ChangeOutcome.Applied;
    }

    /// <summary>Builds a batch from the applied changes and the other effects of the round. Returns the batch and the resulting value.</summary>
    public (Batch Batch, RegisterValue Value) Finish(
        HistoryId newHistoryId, ImmutableArray<NodeInstance> expired, ImmutableArray<AcceptorId> seal, long forgotten = 0)
    {
        var batch = new Batch
        {
            NewHistoryId = newHistoryId,
            Inherited = _inherited,
            Maintenance = _maintenanceChange,
            Changes = _appliedChanges.ToImmutable(),
            Expired = expired,
            Forgotten = Math.Max(forgotten, _inheritedForgotten),
            Seal = seal,
        };
        return batch.IsIdentity ? (Batch.Identity, start) : (batch, Value(batch));
    }

    /// <summary>Replays a proposer's batch. Returns false if the batch was created for a different value.</summary>
    public bool TryReplay(Batch batch)
    {
        if (batch.IsIdentity)
        {
            return true;
        }

        // Only the batch that creates a register may inherit results, and a register is created only once.
        var createsRegister = !batch.NewHistoryId.IsNone;
        var fitsValue = createsRegister ? start.HistoryId.IsNone : batch.Inherited is null;
        if (start.IsSealed || !fitsValue || batch.Seal.Length > Configuration.MaxAcceptors)
        {
            return false;
        }

        if (!batch.Maintenance.IsEmpty && !ApplyMaintenance(batch.Maintenance))
        {
            return false;
        }

        foreach (var change in batch.Changes)
        {
            if (Run(change, out _) != ChangeOutcome.Applied)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Gets the value after the batch that was just run.</summary>
    public RegisterValue Value(Batch batch) => batch.IsIdentity ? start : new RegisterValue
    {
        HistoryId = batch.NewHistoryId.IsNone ? start.HistoryId : batch.NewHistoryId,
        Configuration = start.Configuration,
        NextConfiguration = batch.Seal.IsEmpty ? null : Configuration.Of(start.Configuration.Epoch + 1, batch.Seal),
        Position = start.Position.After(batch),
        Sessions = SessionsAfter(batch),

        // A batch in an older log does not say when its expired sessions were last used.
        Forgotten = Math.Max(start.Forgotten, batch.Forgotten == 0 && !batch.Expired.IsEmpty ? start.Serial : batch.Forgotten),
        State = _state.EndBatch(),
        Unknown = start.Unknown,
    };

    private Sessions SessionsAfter(Batch batch)
    {
        var sessions = batch.Inherited ?? _sessions.Build();
        foreach (var expired in batch.Expired)
        {
            sessions = sessions.Remove(expired);
        }

        return sessions;
    }
}

/// <summary>The outcome of a change in one round.</summary>
internal enum ChangeOutcome
{
    /// <summary>The change modified the state.</summary>
    Applied,

    /// <summary>The change has a result, but did not modify the state in this round. It had no effect, was only a read, or had already been applied.</summary>
    Done,

    /// <summary>The client has already abandoned the change.</summary>
    Stale,

    /// <summary>There is no room to store the result: there are too many outstanding changes, either from this client or from all clients together.</summary>
    TooMany,

    /// <summary>The epoch is over, because new voters have been chosen. The change must be retried in the next epoch.</summary>
    Sealed,

    /// <summary>See <see cref="ProposalStatus.NeedsSerial"/>.</summary>
    NeedsSerial,

    /// <summary>See <see cref="ProposalStatus.Forgotten"/>.</summary>
    Forgotten,
}
