using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Prepares a silo's stop: other silos end their migrations to it, and then it drains if <see cref="GossipPlacementOptions.DrainOnStop"/> is set. That comes
/// before each <c>StopAsync</c>, because the silo serves meanwhile. Only the <c>StoppingAsync</c> of services that were registered later comes earlier.
/// </summary>
internal sealed class SiloStop(IServiceProvider services) : IHostedLifecycleService, ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>Stands for no limit. A timer accepts it.</summary>
    private static readonly TimeSpan Forever = TimeSpan.FromDays(40);

    private readonly Lock _gate = new();
    private Task? _preparing;
    private long? _stoppingSince;
    private volatile bool _hasStarted;

    /// <summary>A silo can also be stopped without its host.</summary>
    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(SiloStop), ServiceLifecycleStage.Active + 1, OnSiloStarted, StoppingAsync);
        lifecycle.Subscribe(nameof(SiloStop), ServiceLifecycleStage.RuntimeServices, static _ => Task.CompletedTask, OnGrainsDeactivated);
    }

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
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(() => NoteStopping());
        return Task.CompletedTask;
    }

    private Task OnGrainsDeactivated(CancellationToken outOfTime)
    {
        if (!outOfTime.IsCancellationRequested)
        {
            services.GetRequiredService<DrainOnStop>().OnGrainsSaved();
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns the time of the first call. A direct <c>IHost.StopAsync</c> raises <c>ApplicationStopping</c> only after the drain.</summary>
    private long NoteStopping()
    {
        lock (_gate)
        {
            return _stoppingSince ??= TimeProvider.System.GetTimestamp();
        }
    }

    private async Task PrepareAsync(CancellationToken outOfTime)
    {
        if (!_hasStarted || outOfTime.IsCancellationRequested || services.GetRequiredService<ISiloStatusOracle>().CurrentStatus != SiloStatus.Active)
        {
            return;
        }

        var stoppingSince = NoteStopping();
        var beganAt = TimeProvider.System.GetTimestamp();
        await services.GetRequiredService<StoppingSilos>().AnnounceAsync(outOfTime).ConfigureAwait(false);
        if (services.GetRequiredService<IOptions<GossipPlacementOptions>>().Value.DrainOnStop)
        {
            await services.GetRequiredService<DrainOnStop>().RunAsync(GetDrainTime(stoppingSince), outOfTime).ConfigureAwait(false);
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
