using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Prepares a silo's stop: other silos end their migrations to it, and then it drains if <see cref="GossipPlacementOptions.DrainOnStop"/> is set. That comes
/// before each <c>StopAsync</c>, because the silo serves meanwhile. Only the <c>StoppingAsync</c> of services that were registered later comes earlier.
/// </summary>
internal sealed class SiloShutdownPreparer(IServiceProvider services) : IHostedLifecycleService, ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The name in Orleans' log of the lifecycle.</summary>
    private const string ObserverName = "SiloStop";

    /// <summary>Stands for no limit. A timer accepts it.</summary>
    private static readonly TimeSpan Forever = TimeSpan.FromDays(40);

    /// <summary>Leaves the other grains most of Docker's grace period of 10 s.</summary>
    private static readonly TimeSpan DefaultDrainTime = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private Task? _preparing;
    private long? _stoppingSince;
    private volatile bool _hasStarted;

    private GossipPlacementOptions Options => services.GetRequiredService<IOptions<GossipPlacementOptions>>().Value;

    /// <summary>A silo can also be stopped without its host.</summary>
    public void Participate(ISiloLifecycle lifecycle)
    {
        if (Options.DrainOnStopTimeout <= TimeSpan.Zero)
        {
            throw new OrleansConfigurationException(
                $"GossipPlacementOptions.DrainOnStopTimeout is {Options.DrainOnStopTimeout}. Set a positive time, or null for the default.");
        }

        lifecycle.Subscribe(ObserverName, ServiceLifecycleStage.Active + 1, OnSiloStarted, StoppingAsync);
        lifecycle.Subscribe(ObserverName, ServiceLifecycleStage.RuntimeServices, static _ => Task.CompletedTask, OnGrainsDeactivated);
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

    private static TimeSpan GetTimeLeft(TimeSpan limit, long since)
    {
        var left = limit - TimeProvider.System.GetElapsedTime(since);
        return TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, Forever.Ticks));
    }

    private Task OnSiloStarted(CancellationToken cancellationToken)
    {
        _hasStarted = true;
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(() => RecordStopping());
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
    private long RecordStopping()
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

        var stoppingSince = RecordStopping();
        var beganAt = TimeProvider.System.GetTimestamp();
        await services.GetRequiredService<StoppingSilos>().AnnounceAsync(outOfTime).ConfigureAwait(false);
        if (Options.DrainOnStop)
        {
            await services.GetRequiredService<DrainOnStop>().RunAsync(GetDrainTime(stoppingSince), outOfTime).ConfigureAwait(false);
        }

        if (outOfTime.IsCancellationRequested)
        {
            await services.GetRequiredService<CancelledStop>().DeactivateAllAsync(GetTimeLeft(GetShutdownTimeout() / 2, beganAt)).ConfigureAwait(false);
        }
    }

    /// <summary>The second half of the host's time is for the hosted services, Orleans and the node.</summary>
    private TimeSpan GetDrainTime(long stoppingSince)
    {
        var limit = Options.DrainOnStopTimeout ?? DefaultDrainTime;
        var byHost = GetTimeLeft(GetShutdownTimeout(), stoppingSince) / 2;
        var byOption = GetTimeLeft(limit, stoppingSince);
        return byHost < byOption ? byHost : byOption;
    }

    private TimeSpan GetShutdownTimeout()
    {
        var timeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        return timeout == Timeout.InfiniteTimeSpan ? Forever : timeout;
    }
}
