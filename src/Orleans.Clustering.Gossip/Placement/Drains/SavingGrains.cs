using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Keeps a drain before a stop from taking time from the grains that save when they are deactivated.</summary>
internal sealed class SavingGrains(LocalGrains grains, GrainClasses classes, GrainMover mover, IOptions<GossipPlacementOptions> options)
{
    /// <summary>As many as Orleans' own stop deactivates at once.</summary>
    private static readonly int AtOnce = Environment.ProcessorCount * 512;

    private static readonly MoveOutcome.Deactivated Stop = new(DeactivationCause.Stop, "its silo is stopping, and it needs the time to save");

    /// <summary>Whether the grains that remain will all have migrated in the time left, at the rate of the last interval.</summary>
    public static bool WillFinish(int before, int remaining, TimeSpan interval, TimeSpan timeLeft) => remaining <= (before - remaining) * (timeLeft / interval);

    /// <summary>
    /// Deactivates those grains at once, as the stop would. Grains that ask for a migration are left to the drain, unless it is too slow for them.
    /// </summary>
    /// <param name="stop">The stop.</param>
    /// <param name="drainEnded">Leaves the remaining grains to Orleans, whose stop begins then.</param>
    public Task ReleaseAsync(SiloStop stop, CancellationToken drainEnded)
    {
        var migrates = grains.AllWithWorkers.Where(grain => classes.Of(grain).MustSave).ToLookup(grain => !grain.IsWorker && classes.Of(grain).Migrates);
        return Task.WhenAll(DeactivateAsync(migrates[false], stop, drainEnded), WatchAsync([.. migrates[true]], stop, drainEnded));
    }

    private async Task WatchAsync(List<LocalGrain> migrating, SiloStop stop, CancellationToken drainEnded)
    {
        var interval = options.Value.ConfirmationTimeout; // the drain may wait that long for the cordon, before it moves a grain
        while (migrating.Count > 0)
        {
            var before = migrating.Count;
            await Task.Delay(interval, TimeProvider.System, drainEnded).ConfigureAwait(false);
            migrating.RemoveAll(static grain => !grain.IsActive);
            if (!WillFinish(before, migrating.Count, interval, stop.GetDrainTimeLeft()))
            {
                await DeactivateAsync(migrating, stop, drainEnded).ConfigureAwait(false);
                return;
            }
        }
    }

    private Task DeactivateAsync(IEnumerable<LocalGrain> saving, SiloStop stop, CancellationToken drainEnded)
    {
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = drainEnded };
        return Parallel.ForEachAsync(saving, parallel, async (grain, cancellationToken) =>
        {
            var deactivation = new Deactivation(grain, classes.Of(grain).WhyDeactivated ?? Stop);
            if (deactivation.TryBegin(stop.OutOfTime))
            {
                stop.Tally.Count(grain, deactivation.Outcome);
                await mover.FinishAsync(grain, deactivation).WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        });
    }
}
