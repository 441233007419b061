using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Prepares a silo's stop: other silos end their migrations to it, and then it drains if <see cref="GossipPlacementOptions.DrainOnStop"/> is set. That comes
/// before any hosted service stops, because the silo serves meanwhile, and its grains may need those services.
/// </summary>
internal sealed class SiloStop(IServiceProvider services) : IHostedLifecycleService, ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>Stands for no limit. A timer accepts it.</summary>
    private static readonly TimeSpan Forever = TimeSpan.FromDays(40);

    private readonly Lock _gate = new();
    private Task? _preparing;
    private volatile bool _hasStarted;

    /// <summary>A silo can also be stopped without its host.</summary>
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(SiloStop), ServiceLifecycleStage.Active + 1, OnSiloStarted, StoppingAsync);

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            return _preparing ??= Task.Run(() => PrepareAsync(cancellationToken), CancellationToken.None);
        }
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private Task OnSiloStarted(CancellationToken cancellationToken)
    {
        _hasStarted = true;
        return Task.CompletedTask;
    }

    private async Task PrepareAsync(CancellationToken outOfTime)
    {
        if (!_hasStarted || outOfTime.IsCancellationRequested || services.GetRequiredService<ISiloStatusOracle>().CurrentStatus != SiloStatus.Active)
        {
            return;
        }

        var beganAt = TimeProvider.System.GetTimestamp();
        await services.GetRequiredService<StoppingSilos>().AnnounceAsync(outOfTime).ConfigureAwait(false);
        if (services.GetRequiredService<IOptions<GossipPlacementOptions>>().Value.DrainOnStop)
        {
            await services.GetRequiredService<DrainOnStop>().RunAsync(GetDrainTime(beganAt), outOfTime).ConfigureAwait(false);
        }

        if (outOfTime.IsCancellationRequested)
        {
            await services.GetRequiredService<CancelledStop>().DeactivateAllAsync(GetDrainTime(beganAt)).ConfigureAwait(false);
        }
    }

    /// <summary>The second half of the host's time is for the hosted services, Orleans and the node.</summary>
    private TimeSpan GetDrainTime(long beganAt)
    {
        var timeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        if (timeout == Timeout.InfiniteTimeSpan)
        {
            return Forever;
        }

        var left = (timeout / 2) - TimeProvider.System.GetElapsedTime(beganAt);
        return TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, Forever.Ticks));
    }
}
