using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class DrainOnStopTests : IAsyncDisposable
{
    private readonly PlacementCluster _cluster = new();
    private readonly TaskCompletionSource _savesEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync()
    {
        _savesEnd.TrySetResult();
        return _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stopping_silo_hands_over_its_grains_only_with_the_option(bool drains)
    {
        await StartAsync(options => options.DrainOnStop = drains);
        List<ITallyGrain> grains = [.. await _cluster.FillAsync<PlainTally>(1, 100), .. await _cluster.FillAsync<AskingSavingTally>(1, 20)];
        var others = await _cluster.FillAsync<SavingTally>(1, 20);

        await _cluster.StopAsync(1).WaitAsync(Token);

        Assert.Equal([0], await _cluster.FindAsync(grains, expectedCount: drains ? 2 : 1));
        Assert.Equal([0], await _cluster.FindAsync(others, expectedCount: 1));
        Assert.Equal(40, _cluster.Life.Saves.Count);
    }

    [Fact]
    public async Task Slow_drain_leaves_the_silo_time_to_stop()
    {
        await _cluster.StartAsync(2, static silo => silo
            .Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.FromSeconds(16))
            .AddGossipPlacement(static options => (options.DrainOnStop, options.MaxMovesPerSecond) = (true, 1)));
        var grains = await _cluster.FillAsync<PlainTally>(1, 100);
        var stopping = _cluster[1].Address();

        await _cluster.StopAsync(1).WaitAsync(Token);

        Assert.Contains(_cluster.Hosts.Warnings.Lines, static line => line.Contains("drain timed out", StringComparison.Ordinal));
        await Awaiting.UntilAsync(() => _cluster[0].Membership().GetSiloStatus(stopping) == SiloStatus.Dead);
        Assert.Equal([0], await _cluster.FindAsync(grains));
    }

    [Fact]
    public async Task Grains_that_do_not_ask_stay_active_beside_a_slow_drain()
    {
        await StartAsync(static options => options.MaxMovesPerSecond = 1);
        await _cluster.FillAsync<PlainTally>(1, 500);
        var others = await _cluster.FillAsync<SavingTally>(1, 400);
        await _cluster.FillAsync<FixedSavingTally>(1, 10);
        var silo = _cluster[1];
        var drain = silo.Get<SiloDrain>();

        var stopping = silo.StopAsync(Token);
        await Awaiting.UntilAsync(() => drain.Job is { Progress.Moved: >= 2 });

        Assert.Empty(_cluster.Life.Saves);
        Assert.Equal([1], await _cluster.FindAsync(others, expectedCount: 2));
        Assert.True(drain.Job!.IsRunning);
        Assert.Equal(SiloStatus.Active, silo.Get<ISiloStatusOracle>().CurrentStatus);
        await drain.CancelAsync(Token);
        await stopping.WaitAsync(Token);
        Assert.Equal(410, _cluster.Life.Saves.Count);
    }

    [Fact]
    public async Task Grain_that_arrives_after_the_drain_stays_until_the_stop_of_Orleans()
    {
        await StartAsync(static _ => { });
        await _cluster.FillAsync<PlainTally>(1, 5);
        var late = await _cluster.FillAsync<SavingTally>(1, 1);
        await PrepareStopAsync(Token);
        await _cluster.FindAsync(late); // the caller remembers this address
        var first = _cluster[1].Get<LocalGrains>().All.Single(static grain => grain.Instance is SavingTally).Context;
        first.Deactivate(new(DeactivationReasonCode.ActivationIdle, "idle"), Token);
        await first.Deactivated;
        Assert.Equal([1], await _cluster.FindAsync(late));

        await Task.Delay(TimeSpan.FromSeconds(2.5), TimeProvider.System, Token); // two rounds of StrayGrainMover

        Assert.Single(_cluster.Life.Saves);
    }

    [Fact]
    public async Task Drain_has_three_seconds_from_the_signal_by_default()
    {
        await StartAsync(static options => options.DrainOnStopTimeout = null);
        await _cluster.FillAsync<PlainTally>(1, 5);
        _cluster[1].Get<IHostApplicationLifetime>().StopApplication();
        await Task.Delay(TimeSpan.FromSeconds(3.1), TimeProvider.System, Token); // as a service that waits for a load balancer

        await PrepareStopAsync(Token);

        Assert.Null(_cluster[1].Get<SiloDrain>().Job);
        Assert.Contains(_cluster.Hosts.Warnings.Lines, static line => line.Contains("drain timed out (grains moved: 0)", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Drain_that_begins_late_gets_the_rest_of_its_timeout()
    {
        await StartAsync(static options => options.DrainOnStopTimeout = TimeSpan.FromSeconds(25));
        var grains = await _cluster.FillAsync<PlainTally>(1, 5);
        _cluster[1].Get<IOptions<HostOptions>>().Value.ShutdownTimeout = TimeSpan.FromSeconds(30);
        _cluster[1].Get<IHostApplicationLifetime>().StopApplication();
        await Task.Delay(TimeSpan.FromSeconds(15), TimeProvider.System, Token); // as a service that waits for a load balancer

        await PrepareStopAsync(Token);

        Assert.Equal([0], await _cluster.FindAsync(grains, expectedCount: 2));
    }

    [Fact]
    public async Task Drain_ends_at_its_timeout_and_the_other_grains_save()
    {
        await StartAsync(static options => (options.MaxMovesPerSecond, options.DrainOnStopTimeout) = (1, TimeSpan.FromSeconds(4)));
        await _cluster.FillAsync<PlainTally>(1, 100);
        await _cluster.FillAsync<SavingTally>(1, 20);

        await _cluster.StopAsync(1).WaitAsync(Token);

        Assert.Equal(20, _cluster.Life.Saves.Count);
        Assert.Contains(_cluster.Hosts.Warnings.Lines, static line => line.Contains("drain timed out", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Timeout_of_zero_prevents_the_start()
    {
        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => StartAsync(static options => options.DrainOnStopTimeout = TimeSpan.Zero));

        Assert.Contains("DrainOnStopTimeout", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Drain_that_is_out_of_time_ends_before_the_stop_of_Orleans()
    {
        await StartAsync(static options => options.MaxMovesPerSecond = 1);
        await _cluster.FillAsync<PlainTally>(1, 500);
        var job = await _cluster[1].Get<SiloDrain>().StartAsync(Token);

        await _cluster[1].Get<DrainOnStop>().RunAsync(TimeSpan.FromMilliseconds(100), Token);

        await Awaiting.UntilAsync(() => !job.IsRunning);
        Assert.Null(await job.Result);
        _cluster[1].Get<IOptions<GossipPlacementOptions>>().Value.DrainOnStop = false;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Timeout_after_a_drain_warns_unless_the_silo_has_stopped(bool hasStopped)
    {
        await StartAsync(static _ => { });
        await _cluster.FillAsync<PlainTally>(1, 5);
        using var limit = new CancellationTokenSource();
        await PrepareStopAsync(limit.Token);
        if (hasStopped)
        {
            await _cluster[1].StopAsync(Token);
        }

        await limit.CancelAsync();

        var warnings = _cluster.Hosts.Warnings.Lines.Where(
            static line => line.Contains("may not have saved their state. Raise HostOptions.ShutdownTimeout", StringComparison.Ordinal));
        Assert.Equal(hasStopped ? 0 : 1, warnings.Count());
    }

    [Fact]
    public async Task Grains_save_although_the_drain_has_used_up_the_token_of_the_stop()
    {
        await StartAsync(static options => options.MaxMovesPerSecond = 1);
        await _cluster.FillAsync<AskingSavingTally>(1, 200);
        await _cluster.FillAsync<FixedSavingTally>(1, 10);
        var drain = _cluster[1].Get<SiloDrain>();
        using var limit = new CancellationTokenSource();

        var stopping = _cluster[1].Get<SiloShutdownPreparer>().StoppingAsync(limit.Token);
        await Awaiting.UntilAsync(() => drain.Job is not null);
        await limit.CancelAsync();
        await stopping.WaitAsync(Token);

        Assert.Equal(210, _cluster.Life.Saves.Count);
    }

    [Fact]
    public async Task Silo_without_grains_that_ask_stops_without_a_drain()
    {
        await StartAsync(static _ => { });
        await Task.WhenAll(_cluster.FillAsync<SavingTally>(1, 5), _cluster.FillAsync<LoadingTally>(1, 5));
        var silent = await _cluster.FillAsync<SilentTally>(1, 5);
        var drain = _cluster[1].Get<SiloDrain>();

        await _cluster.StopAsync(1).WaitAsync(Token);

        Assert.Null(drain.Job);
        Assert.Equal(5, _cluster.Life.Saves.Count);
        Assert.Equal([0], await _cluster.FindAsync(silent, expectedCount: 1));
    }

    [Fact]
    public async Task Grain_that_cannot_leave_saves_once_in_the_stop_of_Orleans()
    {
        await StartAsync(static _ => { });
        await _cluster.TagAsync(1, "gpu");
        await _cluster.FillAsync<GpuSavingTally>(1, 1);
        var asking = await _cluster.FillAsync<PlainTally>(1, 5);

        await _cluster.StopAsync(1).WaitAsync(Token);

        Assert.Single(_cluster.Life.Saves);
        Assert.Equal([0], await _cluster.FindAsync(asking, expectedCount: 2));
    }

    [Fact]
    public async Task Drain_ends_before_any_hosted_service_stops()
    {
        var remaining = -1;
        await _cluster.StartAsync(2, silo => silo.AddGossipPlacement(static options => options.DrainOnStop = true).Services.AddHostedService(services =>
            new StopHook(() =>
            {
                remaining = services.GetRequiredService<LocalGrains>().All.Count(static grain => grain.Instance is Tally);
                return Task.CompletedTask;
            })));
        await _cluster.FillAsync<PlainTally>(1, 20);

        await _cluster.StopAsync(1).WaitAsync(Token);

        Assert.Equal(0, remaining);
    }

    [Fact]
    public async Task Stopping_silo_takes_no_migration_although_it_has_nothing_to_drain()
    {
        var isHeld = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await _cluster.StartAsync(1);
        await _cluster.StartAsync(1, silo => silo.Services.AddHostedService(_ => new StopHook(() =>
        {
            isHeld.SetResult();
            return _savesEnd.Task;
        })));
        await _cluster.FillAsync<PlainTally>(0, 20);
        var stopped = _cluster[1].Address();
        var stopping = _cluster.StopAsync(1);
        await isHeld.Task.WaitAsync(Token);
        Assert.Equal(SiloStatus.Active, _cluster[0].Membership().GetSiloStatus(stopped));

        var result = await _cluster.DrainAsync(0);

        Assert.Equal((0, StayReason.NoOtherSilo), (result.Moved, Assert.Single(result.Stayed).Reason));
        _savesEnd.SetResult();
        await stopping.WaitAsync(Token);
    }

    [Fact]
    public async Task Stop_waits_for_the_migrations_that_are_on_their_way()
    {
        await _cluster.StartAsync(2);
        await _cluster.FillAsync<AskingSavingTally>(0, 20);
        _cluster.Life.SavesEnd = _savesEnd.Task;
        var drain = _cluster.DrainAsync(0);
        await Awaiting.UntilAsync(() => _cluster.Life.Saves.Count == 20);
        var stopped = _cluster[1].Address();

        var stopping = _cluster.StopAsync(1);
        await Awaiting.UntilAsync(() => _cluster[0].Get<StoppingSilos>().Contains(stopped));
        await Task.Delay(TimeSpan.FromMilliseconds(500), TimeProvider.System, Token); // time for a stop that would not wait
        _savesEnd.SetResult();
        await Task.WhenAll(drain, stopping).WaitAsync(Token);

        Assert.Equal(20, _cluster.Life.Saves.Count(static reason => reason != DeactivationReasonCode.Migrating));
    }

    /// <summary>Runs the part of the second silo's stop that comes before its hosted services. The rest gets ample time.</summary>
    private async Task PrepareStopAsync(CancellationToken outOfTime)
    {
        await _cluster[1].Get<SiloShutdownPreparer>().StoppingAsync(outOfTime);
        _cluster[1].Get<IOptions<HostOptions>>().Value.ShutdownTimeout = TimeSpan.FromMinutes(10);
    }

#pragma warning disable ORLEANSEXP003 // Orleans' default directory deactivates the grains whose entries a stopping silo has
    private Task StartAsync(Action<GossipPlacementOptions> configure) => _cluster.StartAsync(2, silo => silo
        .AddDistributedGrainDirectory()
        .Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.FromMinutes(10))
        .AddGossipPlacement(static options => (options.DrainOnStop, options.DrainOnStopTimeout) = (true, TimeSpan.FromMinutes(5)))
        .AddGossipPlacement(configure));
#pragma warning restore ORLEANSEXP003

    /// <summary>Is registered after the silo, and so stops before it.</summary>
    private sealed class StopHook(Func<Task> onStop) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => onStop();
    }
}
