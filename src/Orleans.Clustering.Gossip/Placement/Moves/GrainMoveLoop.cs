using System.Collections.Concurrent;

namespace Orleans.Clustering.Gossip;

/// <summary>Takes some grains off this silo in rounds, until each has left or has a reason to stay.</summary>
/// <param name="mover">Moves one grain.</param>
/// <param name="due">The grains. Each round enumerates them again, and so finds those that have arrived meanwhile.</param>
/// <param name="passingReasons">The reasons for which a grain is tried again.</param>
internal sealed class GrainMoveLoop(GrainMover mover, IEnumerable<LocalGrain> due, params StayReason[] passingReasons)
{
    /// <summary>How long the rounds after the first go on.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private static readonly MoveOutcome.Stayed Late = new(StayReason.Busy, "it has just been activated on this silo");

    private readonly ConcurrentDictionary<LocalGrain, MoveOutcome.Stayed> _stayed = new();
    private readonly MoveCounter _tally = new();
    private int _waiting;

    /// <summary>Any thread may read it.</summary>
    public MigrationReport Progress => _tally.ToReport(Volatile.Read(ref _waiting), []);

    public async Task<MigrationReport> RunAsync(CancellationToken cancellationToken)
    {
        await RunRoundAsync(cancellationToken).ConfigureAwait(false);
        var since = TimeProvider.System.GetTimestamp();

        // The report lists the same grains as the last check. One that arrives between the two would count as busy, although it was never tried.
        var left = due.ToList();
        while (left.Exists(IsOpen) && TimeProvider.System.GetElapsedTime(since) < RetryTimeout)
        {
            await Task.Delay(Pause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            await RunRoundAsync(cancellationToken).ConfigureAwait(false);
            left = [.. due];
        }

        return _tally.ToReport(waiting: 0, ListStayed(left));
    }

    private bool IsOpen(LocalGrain grain) => !_stayed.TryGetValue(grain, out var stayed) || passingReasons.Contains(stayed.Reason);

    private async Task RunRoundAsync(CancellationToken cancellationToken)
    {
        var open = due.Where(IsOpen).OrderBy(mover.MovesAlone).ToList(); // the quick ones first, so that they share batches
        Volatile.Write(ref _waiting, open.Count);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MoveLimiter.Places, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(open, options, TryAsync).ConfigureAwait(false);

        // Until the moves have settled, a call can activate a grain here again.
        await mover.Settled.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask TryAsync(LocalGrain grain, CancellationToken cancellationToken)
    {
        var outcome = await mover.TryMoveAsync(grain, mayDeactivate: true, cancellationToken).ConfigureAwait(false);
        _tally.Count(grain, outcome);
        if (outcome is MoveOutcome.Stayed stayed)
        {
            _stayed[grain] = stayed;
        }

        if (outcome is not MoveOutcome.Stayed || !IsOpen(grain))
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private StayedGrains[] ListStayed(List<LocalGrain> left)
    {
        var groups =
            from grain in left
            let stayed = _stayed.GetValueOrDefault(grain, Late)
            let row = new StayedGrains(grain.Instance.GetType().Name, 1, $"{grain.Id}", stayed.Reason, stayed.Explanation)
            group row by (row.GrainClass, row.Reason) into rows
            select rows.First() with { Count = rows.Count() };
        return [.. groups.OrderBy(static group => group.GrainClass, StringComparer.Ordinal).ThenBy(static group => group.Reason)];
    }
}
