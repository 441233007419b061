namespace Gossip.Paxos;

/// <summary>Decides what the next round proposes: a batch of changes, and the value that results from it. Pure (no I/O or clocks).</summary>
internal sealed class BatchBuilder(ProposerState state, ProposerTiming timing, ChangeQueue queue, VoterChange voterChange, IRegisterMaintenance? maintenance)
{
    private readonly SessionExpiry _sessions = new(timing.SessionRetention);

    public void OnBecameCoordinator() => _sessions.Begin(state.Now);

    /// <summary>
    /// Builds the batch that follows a value, or returns null if there is nothing to propose. For a new register, first asks its voters whether they exist.
    /// </summary>
    public (Batch Batch, RegisterValue Value)? Build(RegisterValue before)
    {
        var registerExists = !before.HistoryId.IsNone;
        if (!registerExists && voterChange.NewHistoryId.IsNone)
        {
            return null; // this proposer was not asked to create the register
        }

        if (!registerExists && !voterChange.IsSealDue)
        {
            voterChange.StageFirstVoters();
            return null;
        }

        // A sealed value (the last of its epoch) must be chosen before the next epoch opens. Its proposer may have failed before that, so propose it again.
        if (before.IsSealed)
        {
            return (Batch.Identity, before);
        }

        return registerExists ? BuildFromQueue(before) : BuildFirst(before);
    }

    private (Batch Batch, RegisterValue Value)? BuildFromQueue(RegisterValue before)
    {
        var maintenanceChange = maintenance?.GetDueChange(state.Now, before.State) ?? default;
        if (queue.Waiting.Count == 0 && !voterChange.IsSealDue && maintenanceChange.IsEmpty)
        {
            return null;
        }

        var evaluation = new BatchEvaluator(before);
        if (!maintenanceChange.IsEmpty)
        {
            evaluation.ApplyMaintenance(maintenanceChange);
        }

        queue.Evaluate(state.Now, evaluation, _sessions, before.Serial + 1);
        return Finish(before, evaluation, newHistoryId: default);
    }

    /// <summary>Builds the batch that creates the register.</summary>
    private (Batch Batch, RegisterValue Value)? BuildFirst(RegisterValue empty)
    {
        var evaluation = new BatchEvaluator(empty);
        if (!voterChange.TryInherit(evaluation))
        {
            voterChange.End(VoterChangeResult.Failed); // it is better to fail than to create an empty successor
            return null;
        }

        return Finish(empty, evaluation, voterChange.NewHistoryId);
    }

    private (Batch Batch, RegisterValue Value) Finish(RegisterValue before, BatchEvaluator evaluation, HistoryId newHistoryId)
    {
        var expired = _sessions.CollectExpired(before, state.Now, out var forgotten);
        return evaluation.Finish(newHistoryId, expired, seal: voterChange.IsSealDue ? voterChange.NextVoters : [], forgotten);
    }
}
