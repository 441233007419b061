namespace Orleans.Clustering.Gossip;

/// <summary>Counts the grains that have left this silo. Thread-safe.</summary>
internal sealed class MoveCounter
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string GrainClass, DeactivationCause Cause), DeactivatedGrains> _deactivated = [];
    private int _moved;

    public void Count(LocalGrain grain, MoveOutcome outcome)
    {
        lock (_gate)
        {
            if (outcome is MoveOutcome.Moved)
            {
                _moved++;
            }
            else if (outcome is MoveOutcome.Deactivated deactivated)
            {
                CountDeactivation(grain, deactivated);
            }
        }
    }

    public MigrationReport ToReport(int waiting, IReadOnlyList<StayedGrains> stayed)
    {
        lock (_gate)
        {
            var rows = _deactivated.Values.OrderBy(static row => row.GrainClass, StringComparer.Ordinal).ThenBy(static row => row.Cause);
            return new MigrationReport(_moved, waiting, stayed) { Deactivated = rows.ToArray() };
        }
    }

    private void CountDeactivation(LocalGrain grain, MoveOutcome.Deactivated outcome)
    {
        var name = grain.Instance.GetType().Name;
        var key = (name, outcome.Cause);
        _deactivated[key] = _deactivated.TryGetValue(key, out var row)
            ? row with { Count = row.Count + 1 }
            : new DeactivatedGrains(name, Count: 1, $"{grain.Id}", outcome.Cause, outcome.Explanation);
    }
}
