using Gossip.Coordination;
using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Coordination;

/// <summary>An operation of a user of the store. It asks the question when it writes nothing.</summary>
internal sealed class StoreOperation(long begun, WriteStore? write, StoreQuery question) : IHistoryOperation<CoordinationState>
{
    public long Begun { get; } = begun;

    public long Ended { get; private set; } = long.MaxValue;

    public CoordinationResult? Result { get; private set; }

    /// <summary>The answer that a read got.</summary>
    public StoreQueryResult? Seen { get; private set; }

    /// <summary>Whether a voter sent that answer, because the node had no value to answer from.</summary>
    public bool WasSent { get; private set; }

    public void End(long now, CoordinationResult result) => (Ended, Result) = (now, result);

    public void End(long now, StoreQueryResult seen, bool wasSent) => (Ended, Seen, WasSent) = (now, seen, wasSent);

    public CoordinationState? Run(CoordinationState state)
    {
        if (write is null)
        {
            return Seen is null || Seen.Encode().AsSpan().SequenceEqual(question.Answer(state, Seen.Register).Encode()) ? state : null;
        }

        var after = state.Apply(write, out var result);
        return Result is null || (result.Outcome, result.Version, result.Number) == (Result.Outcome, Result.Version, Result.Number) ? after : null;
    }

    public override string ToString() =>
        $"{Trace.Seconds(Begun):F3}..{(Result is null && Seen is null ? double.PositiveInfinity : Trace.Seconds(Ended)):F3} "
        + $"{(write is null ? $"read {question.Kind} {question.Key}" : $"if [{string.Join(", ", write.Conditions)}] then [{string.Join(", ", write.Edits)}]")} "
        + $"-> {Result?.Outcome} {Result?.Version ?? Seen?.Version}";
}
