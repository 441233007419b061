using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Drains a stopping silo while it is still active, if it has grains that ask for a migration. Orleans' stop gets those that remain.</summary>
internal sealed partial class DrainOnStop(
    GossipNode node, SiloDrain drain, LocalGrains grains, GrainClasses classes, MovePlanner planner, GrainMover mover, ILogger<DrainOnStop> logger)
{
    /// <summary>The time for calls that are already on their way to an old address. An active silo forwards them, and a stopping one may not.</summary>
    private static readonly TimeSpan LastCalls = TimeSpan.FromMilliseconds(500);

    private readonly MoveTally _tally = new();

    private IEnumerable<LocalGrain> Asking => grains.All.Where(grain => classes.Of(grain).Migrates);

    /// <summary>Never throws.</summary>
    /// <param name="time">How long the stop waits for the migrations.</param>
    /// <param name="outOfTime">Fires when the host's whole time for the stop is over.</param>
    public async Task RunAsync(TimeSpan time, CancellationToken outOfTime)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(outOfTime);
        end.CancelAfter(time);
        try
        {
            if (!Asking.Any())
            {
                LogNothingToMigrate();
                return;
            }

            _ = DeactivateOthersAsync(outOfTime);
            await MigrateAsync(end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            if (!outOfTime.IsCancellationRequested) // otherwise CancelledStop gives the advice
            {
                var report = _tally.ToReport(waiting: 0, []);
                LogOutOfTime(report.Moved, report);
            }
        }
        catch (Exception e)
        {
            LogFailed(e);
        }
    }

    private async Task MigrateAsync(CancellationToken cancellationToken)
    {
        var run = new MoveRun(mover, Asking, StayReason.Busy) { Tally = _tally };
        var job = await drain.StartAsync(run, cancellationToken).ConfigureAwait(false);
        if (await job.Result.WaitAsync(cancellationToken).ConfigureAwait(false) is { Moved: > 0 })
        {
            await Task.Delay(LastCalls, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Any of these grains may need the whole time of the stop to save. So they begin at once, as they would without a drain, and go on beside Orleans' stop.
    /// </summary>
    private async Task DeactivateOthersAsync(CancellationToken outOfTime)
    {
        try
        {
            // Without the cordon, this silo could place the waiting calls of those grains here again.
            await node.WaitForViewAsync(static view => SiloMetadata.IsCordoned(view.Local), outOfTime).ConfigureAwait(false);
            var others = grains.All.Where(grain => classes.Of(grain).WhyDeactivated is not null).ToList();
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = Deactivation.AtOnce, CancellationToken = outOfTime };
            await Parallel.ForEachAsync(others, parallel, (grain, _) => DeactivateAsync(grain, outOfTime)).ConfigureAwait(false);
        }
        catch (Exception e) when (!outOfTime.IsCancellationRequested && node.State == GossipNodeState.Running)
        {
            LogFailed(e);
        }
        catch (Exception)
        {
            // The stop has ended first, and Orleans has deactivated the remaining grains.
        }
    }

    private async ValueTask DeactivateAsync(LocalGrain grain, CancellationToken outOfTime)
    {
        var deactivation = new Deactivation(grain, classes.Of(grain).WhyDeactivated!);
        if (await planner.FindObstacleAsync(grain).ConfigureAwait(false) is null && deactivation.TryBegin(outOfTime))
        {
            _tally.Count(grain, deactivation.Outcome);
            await mover.FinishAsync(grain, deactivation).WaitAsync(outOfTime).ConfigureAwait(false);
        }
    }

    [LoggerMessage(87, LogLevel.Warning, "The drain before the stop has run out of time after {Moved} grains, so Orleans deactivates the others. "
        + "Raise HostOptions.ShutdownTimeout or GossipPlacementOptions.MaxMovesPerSecond. Until then: {Result}.")]
    private partial void LogOutOfTime(int moved, MigrationReport result);

    [LoggerMessage(88, LogLevel.Warning, "The drain before the stop has failed, so Orleans deactivates the remaining grains.")]
    private partial void LogFailed(Exception error);

    [LoggerMessage(93, LogLevel.Information, "This silo stops without a drain, because it has no grain that asks for a migration. "
        + "A class asks with IGrainMigrationParticipant, or through GossipPlacementOptions.ShouldMigrate.")]
    private partial void LogNothingToMigrate();
}
