using System.Collections.Concurrent;

namespace Orleans.Clustering.Gossip;

/// <summary>Moves some grains of this silo in rounds, until each has left or has a reason to stay.</summary>
/// <param name="mover">Moves one grain.</param>
/// <param name="due">The grains. Each round enumerates them anew, and so finds those that have arrived meanwhile.</param>
/// <param name="passingReasons">The reasons for which a grain is tried again.</param>
internal sealed class MoveRun(GrainMover mover, IEnumerable<IGrainContext> due, params StayReason[] passingReasons)
{
    /// <summary>How long the rounds after the first go on.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private static readonly MoveOutcome.Stayed Late = new(StayReason.Busy, "it has just been activated on this silo");

    private readonly ConcurrentDictionary<IGrainContext, MoveOutcome.Stayed> _stayed = new(ReferenceEqualityComparer.Instance);
    private int _moved;
    private int _waiting;

    /// <summary>Any thread may read it.</summary>
    public MigrationReport Progress => new(Volatile.Read(ref _moved), Volatile.Read(ref _waiting), []);

    public async Task<MigrationReport> RunAsync(CancellationToken cancellationToken)
    {
        await RunRoundAsync(cancellationToken).ConfigureAwait(false);
        var since = TimeProvider.System.GetTimestamp();
        while (due.Any(IsOpen) && TimeProvider.System.GetElapsedTime(since) < Patience)
        {
            await Task.Delay(Pause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            await RunRoundAsync(cancellationToken).ConfigureAwait(false);
        }

        return new MigrationReport(_moved, Waiting: 0, ListStayed());
    }

    private bool IsOpen(IGrainContext grain) => !_stayed.TryGetValue(grain, out var stayed) || passingReasons.Contains(stayed.Reason);

    private Task RunRoundAsync(CancellationToken cancellationToken)
    {
        var open = due.Where(IsOpen).OrderBy(mover.MovesAlone).ToList(); // the quick ones first, so that they share batches
        Volatile.Write(ref _waiting, open.Count);
        return Parallel.ForEachAsync(open, new ParallelOptions { MaxDegreeOfParallelism = MoveGate.Places, CancellationToken = cancellationToken }, TryAsync);
    }

    private async ValueTask TryAsync(IGrainContext grain, CancellationToken cancellationToken)
    {
        var outcome = await mover.TryMoveAsync(grain, cancellationToken).ConfigureAwait(false);
        if (outcome is MoveOutcome.Moved)
        {
            Interlocked.Increment(ref _moved);
        }

        if (outcome is MoveOutcome.Stayed stayed)
        {
            _stayed[grain] = stayed;
        }

        if (outcome is not MoveOutcome.Stayed || !IsOpen(grain))
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private StayedGrains[] ListStayed()
    {
        var groups =
            from grain in due
            let stayed = _stayed.GetValueOrDefault(grain, Late)
            let row = new StayedGrains(grain.GrainInstance?.GetType().Name ?? $"{grain.GrainId.Type}", 1, $"{grain.GrainId}", stayed.Reason, stayed.Explanation)
            group row by (row.GrainClass, row.Reason) into rows
            select rows.First() with { Count = rows.Count() };
        return [.. groups.OrderBy(static group => group.GrainClass, StringComparer.Ordinal).ThenBy(static group => group.Reason)];
    }
}
