using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Drains a stopping silo while it is still active, if <see cref="GossipPlacementOptions.DrainOnStop"/> is set.</summary>
internal sealed partial class DrainOnStop(
    SiloDrain drain, IOptions<GossipPlacementOptions> options, IOptions<HostOptions> host, IServiceProvider services, ILogger<DrainOnStop> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The time for calls that are already on their way to an old address. An active silo forwards them, and a stopping one may not.</summary>
    private static readonly TimeSpan LastCalls = TimeSpan.FromMilliseconds(500);

    private long? _hostStoppingAt;

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (options.Value.DrainOnStop)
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

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(GetTimeLeft());
        try
        {
            await drain.StartAsync(limit.Token).ConfigureAwait(false);
            if (await drain.Job!.Result.WaitAsync(limit.Token).ConfigureAwait(false) is { Moved: > 0 })
            {
                await Task.Delay(LastCalls, TimeProvider.System, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (OperationCanceledException)
        {
            LogOutOfTime(drain.Job?.Progress.Moved ?? 0);
        }
        catch (Exception e)
        {
            LogFailed(e);
        }
    }

    /// <summary>The second half of the host's time is for Orleans and the node. Other hosted services may have used some of the first.</summary>
    private TimeSpan GetTimeLeft()
    {
        var timeout = host.Value.ShutdownTimeout;
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            return timeout;
        }

        var used = _hostStoppingAt is { } since ? TimeProvider.System.GetElapsedTime(since) : TimeSpan.Zero;
        var left = (timeout / 2) - used;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    [LoggerMessage(87, LogLevel.Warning, "The drain before the stop has run out of time after {Moved} grains, so Orleans deactivates the others. "
        + "Raise HostOptions.ShutdownTimeout or GossipPlacementOptions.MaxMovesPerSecond.")]
    private partial void LogOutOfTime(int moved);

    [LoggerMessage(88, LogLevel.Warning, "The drain before the stop has failed, so Orleans deactivates the remaining grains.")]
    private partial void LogFailed(Exception error);
}
