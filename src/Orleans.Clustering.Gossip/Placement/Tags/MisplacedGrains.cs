using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Takes off the grains that require a tag which this silo has lost. Thread-safe.</summary>
internal sealed partial class MisplacedGrains(LocalGrains grains, GrainMover mover, MigrationTargetSelector destinations, SafeLogger<MisplacedGrains> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    private readonly Lock _gate = new();

    /// <summary>The latest job, or null.</summary>
    public MoveJob? Job { get; private set; }

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(MisplacedGrains), ServiceLifecycleStage.Active, static _ => Task.CompletedTask, _ => Job?.CancelAsync() ?? Task.CompletedTask);

    public MoveJob StartOrJoin()
    {
        lock (_gate)
        {
            if (Job is not { IsRunning: true })
            {
                // The tag may have gone to another silo a moment ago, and gossip may not have spread the change yet.
                Job = new MoveJob(new GrainMoveLoop(mover, grains.All.Where(destinations.IsMisplaced), StayReason.Busy, StayReason.MissingTag), OnEndedAsync);
            }

            return Job;
        }
    }

    private Task OnEndedAsync(MigrationReport? result, Exception? error)
    {
        if (error is not null)
        {
            LogFailed(error);
        }
        else if (result is { Moved: > 0 } or { Deactivated.Count: > 0 } or { Stayed.Count: > 0 })
        {
            LogEnded(result);
        }

        return Task.CompletedTask;
    }

    [LoggerMessage(83, LogLevel.Information, "This silo has finished moving the grains whose required tags it lacks: {Result}.")]
    private partial void LogEnded(MigrationReport result);

    [LoggerMessage(101, LogLevel.Error, "This silo could not move all grains whose required tags it lacks. Call MigrateMisplacedGrainsAsync again.")]
    private partial void LogFailed(Exception error);
}
