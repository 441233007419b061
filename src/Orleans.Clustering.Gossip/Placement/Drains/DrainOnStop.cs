using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Migrates the grains of a stopping silo while it is still active, if <see cref="GossipPlacementOptions.DrainOnStop"/> is set. Grains that must save
/// are deactivated first, and all others are left to Orleans' stop.
/// </summary>
internal sealed partial class DrainOnStop(
    GossipNode node,
    SiloDrain drain,
    DrainSurvey survey,
    SavingGrains saving,
    LocalGrains grains,
    GrainClasses classes,
    GrainMover mover,
    IServiceProvider services,
    ILogger<DrainOnStop> logger) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The time for calls that are already on their way to an old address. An active silo forwards them, and a stopping one may not.</summary>
    private static readonly TimeSpan LastCalls = TimeSpan.FromMilliseconds(500);

    private long? _hostStoppingAt;

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (services.GetRequiredService<IOptions<GossipPlacementOptions>>().Value.DrainOnStop)
        {
            services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(() => _hostStoppingAt = TimeProvider.System.GetTimestamp());
            lifecycle.Subscribe(nameof(DrainOnStop), ServiceLifecycleStage.Active + 1, static _ => Task.CompletedTask, OnStopAsync);
        }
    }

    private async Task OnStopAsync(CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested || services.GetRequiredService<ISiloStatusOracle>().CurrentStatus != SiloStatus.Active)
        {
            return;
        }

        var timeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        var stop = new SiloStop(_hostStoppingAt ?? TimeProvider.System.GetTimestamp(), timeout, cancellationToken);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        end.CancelAfter(stop.GetDrainTimeLeft());
        try
        {
            if (await survey.IsWorthwhileAsync(end.Token).ConfigureAwait(false))
            {
                await DrainAsync(stop, end.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            var report = stop.Tally.ToReport(waiting: 0, []);
            LogOutOfTime(report.Moved, report);
        }
        catch (Exception e)
        {
            LogFailed(e);
        }
    }

    private async Task DrainAsync(SiloStop stop, CancellationToken cancellationToken)
    {
        // Migrations wait for the saves, because both need the processor.
        var saves = ReleaseSavingAsync(stop, cancellationToken);
        var run = new MoveRun(mover, grains.All.Where(classes.CarriesAnything), StayReason.Busy) { Tally = stop.Tally, After = saves };
        var job = await drain.StartAsync(run, cancellationToken).ConfigureAwait(false);
        if (await job.Result.WaitAsync(cancellationToken).ConfigureAwait(false) is { Moved: > 0 })
        {
            await Task.Delay(LastCalls, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReleaseSavingAsync(SiloStop stop, CancellationToken cancellationToken)
    {
        try
        {
            // Without the cordon, this silo could place the waiting calls of those grains here again.
            await node.WaitForViewAsync(static view => SiloMetadata.IsCordoned(view.Local), cancellationToken).ConfigureAwait(false);
            await saving.ReleaseAsync(stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            LogFailed(e);
        }
    }

    [LoggerMessage(87, LogLevel.Warning, "The drain before the stop has run out of time after {Moved} grains, so Orleans deactivates the others. "
        + "Raise HostOptions.ShutdownTimeout or GossipPlacementOptions.MaxMovesPerSecond. Until then: {Result}.")]
    private partial void LogOutOfTime(int moved, MigrationReport result);

    [LoggerMessage(88, LogLevel.Warning, "The drain before the stop has failed, so Orleans deactivates the remaining grains.")]
    private partial void LogFailed(Exception error);
}
