using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Takes the grains that save when they are deactivated off a stopping silo. They come first, so that a drain takes no time from them.</summary>
internal sealed class SavingGrains(LocalGrains grains, GrainClasses classes, GrainMover mover, IOptions<GossipPlacementOptions> options)
{
    /// <summary>One at a time, about this many can migrate in the default time. Further ones would wait for their deactivation in vain.</summary>
    private const int MaxMigrating = 1000;

    /// <summary>As many as Orleans' own stop deactivates at once.</summary>
    private static readonly int AtOnce = Environment.ProcessorCount * 512;

    private static readonly MoveOutcome.Deactivated Stop = new(DeactivationCause.Stop, "its silo is stopping, and it needs the time to save");

    /// <summary>Deactivates those grains at once, as the stop would. It goes on beside Orleans' stop, which would mix them with all other grains.</summary>
    public Task ReleaseAsync(SiloStop stop)
    {
        var saving = grains.AllWithWorkers.Where(grain => classes.Of(grain).MustSave).ToList();
        var asking = saving.Where(grain => !grain.IsWorker && classes.Of(grain).Migrates).Take(MaxMigrating).ToList();
        return Task.WhenAll(DeactivateAsync(saving.Except(asking), stop), MigrateOrDeactivateAsync(asking, stop));
    }

    private async Task MigrateOrDeactivateAsync(List<LocalGrain> asking, SiloStop stop)
    {
        using var tooSlow = CancellationTokenSource.CreateLinkedTokenSource(stop.OutOfTime);
        var active = asking.Where(static grain => grain.IsActive);
        Task migrating = new MoveRun(mover, active, StayReason.Busy) { Tally = stop.Tally }.RunAsync(tooSlow.Token);
        await WaitWhileFastEnoughAsync(migrating, active, stop).ConfigureAwait(false);
        await tooSlow.CancelAsync().ConfigureAwait(false);
        await migrating.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DeactivateAsync(active, stop).ConfigureAwait(false);
    }

    /// <summary>Returns as soon as the remaining grains would not all leave in the drain's time, at the rate of the last interval.</summary>
    private async Task WaitWhileFastEnoughAsync(Task migrating, IEnumerable<LocalGrain> active, SiloStop stop)
    {
        var interval = options.Value.ConfirmationTimeout;
        while (!migrating.IsCompleted)
        {
            var before = active.Count();
            await migrating.WaitAsync(interval, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var remaining = active.Count();
            var possible = (before - remaining) * (stop.GetDrainTimeLeft() / interval);
            if (remaining > possible)
            {
                return;
            }
        }
    }

    private Task DeactivateAsync(IEnumerable<LocalGrain> saving, SiloStop stop)
    {
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = stop.OutOfTime };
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
