using Gossip.Codecs;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Lets the grains save if the token of a stop has fired before Orleans' stop began. Orleans then deactivates nothing, although the token would have left
/// it enough time without the drain before it.
/// </summary>
internal sealed partial class CancelledStop(LocalGrains grains, SafeLogger<CancelledStop> logger)
{
    private static readonly MoveOutcome.Deactivated Cause = new(DeactivationCause.MigrationFailed, "the shutdown was cancelled first");

    /// <summary>Deactivates the application's grains. Those of Orleans stay, because they may be the storage. Never throws.</summary>
    public async Task DeactivateAllAsync(TimeSpan time)
    {
        var remaining = grains.All.Where(static grain => grain.Context.GrainInstance is { } instance && !TypeOrigin.IsOrleans(instance.GetType())).ToList();
        if (time <= TimeSpan.Zero || remaining.Count == 0)
        {
            return;
        }

        LogCancelled(remaining.Count);
        using var end = new CancellationTokenSource();

        // The token reaches the grains. With CancelAfter, a callback of theirs that throws would end the process before the others have saved their state.
        using var timer = TimeProvider.System.CreateTimer(_ => _ = end.CancelAsync(), state: null, time, Timeout.InfiniteTimeSpan);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = Deactivation.AtOnce, CancellationToken = end.Token };
        await Parallel.ForEachAsync(remaining, parallel, DeactivateAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async ValueTask DeactivateAsync(LocalGrain grain, CancellationToken cancellationToken)
    {
        if (new Deactivation(grain, Cause).TryBegin(cancellationToken) || grain.Departure is not null)
        {
            await grain.Context.Deactivated.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(102, LogLevel.Warning, "The shutdown token was cancelled before Orleans began to shut down. The shutdown continues, so that the remaining "
        + "grains ({Grains}) can deactivate and save their state. To limit a shutdown, set HostOptions.ShutdownTimeout. A drain uses at most half of it.")]
    private partial void LogCancelled(int grains);
}
