using Gossip.Tests.Transport;
using Microsoft.Extensions.Hosting;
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

        Assert.Contains(_cluster.Hosts.Warnings.Lines, static line => line.Contains("run out of time", StringComparison.Ordinal));
        await Awaiting.UntilAsync(() => _cluster[0].Membership().GetSiloStatus(stopping) == SiloStatus.Dead);
        Assert.Equal([0], await _cluster.FindAsync(grains));
    }

    [Fact]
    public async Task Grains_that_must_save_all_begin_at_once_and_end_before_others_migrate()
    {
        await StartAsync(static _ => { });
        await _cluster.FillAsync<PlainTally>(1, 500);
        await _cluster.FillAsync<SavingTally>(1, 400);
        await _cluster.FillAsync<FixedSavingTally>(1, 10);
        await _cluster.FindAsync(_cluster.New<SavingWorkerTally>(10, caller: 1));

        await ExpectSavesDuringTheDrainAsync(420);
    }

    [Fact]
    public async Task Grains_that_ask_and_must_save_are_deactivated_if_they_migrate_too_slowly()
    {
        await StartAsync(static options => (options.MaxMovesPerSecond, options.ConfirmationTimeout) = (1, TimeSpan.FromSeconds(5)));
        await _cluster.FillAsync<PlainTally>(1, 500);
        await _cluster.FillAsync<AskingSavingTally>(1, 400);

        await ExpectSavesDuringTheDrainAsync(400);
    }

    [Fact]
    public async Task Grains_that_ask_and_must_save_do_not_wait_if_they_are_too_many()
    {
        await StartAsync(static options => (options.MaxMovesPerSecond, options.ConfirmationTimeout) = (1, TimeSpan.FromMinutes(10)));
        await _cluster.FillAsync<AskingSavingTally>(1, 1100);
        var silo = _cluster[1];

        var stopping = _cluster.StopAsync(1);
        await Awaiting.UntilAsync(() => _cluster.Life.Saves.Count(static reason => reason == DeactivationReasonCode.ShuttingDown) == 100
            && silo.Get<SiloDrain>().Job is not null);

        Assert.Equal(SiloStatus.Active, silo.Get<ISiloStatusOracle>().CurrentStatus);
        await silo.Get<SiloDrain>().CancelAsync(Token);
        await stopping.WaitAsync(Token);
    }

    [Fact]
    public async Task Silo_with_nothing_to_migrate_stops_without_a_drain()
    {
        await StartAsync(static _ => { });
        await Task.WhenAll(_cluster.FillAsync<SavingTally>(1, 5), _cluster.FillAsync<LoadingTally>(1, 5), _cluster.FillAsync<JsonTally>(1, 5));
        var drain = _cluster[1].Get<SiloDrain>();

        await _cluster.StopAsync(1).WaitAsync(Token);

        Assert.Null(drain.Job);
        Assert.Equal(5, _cluster.Life.Saves.Count);
    }

    [Fact]
    public async Task Silo_stops_without_a_drain_if_a_grain_that_must_save_cannot_leave()
    {
        await StartAsync(static _ => { });
        await _cluster.TagAsync(1, "gpu");
        await Task.WhenAll(_cluster.FillAsync<GpuSavingTally>(1, 1), _cluster.FillAsync<PlainTally>(1, 5));
        var drain = _cluster[1].Get<SiloDrain>();

        await _cluster.StopAsync(1).WaitAsync(Token);

        Assert.Null(drain.Job);
        Assert.Single(_cluster.Life.Saves);
    }

    private async Task ExpectSavesDuringTheDrainAsync(int saves)
    {
        _cluster.Life.SavesEnd = _savesEnd.Task;
        var silo = _cluster[1];
        var drain = silo.Get<SiloDrain>();

        var stopping = _cluster.StopAsync(1);
        await Awaiting.UntilAsync(() => _cluster.Life.Saves.Count == saves && drain.Job is not null);

        Assert.True(drain.Job!.IsRunning);
        Assert.Equal(500, silo.Get<LocalGrains>().All.Count(static grain => grain.Instance is PlainTally));
        Assert.Equal(SiloStatus.Active, silo.Get<ISiloStatusOracle>().CurrentStatus);
        _savesEnd.SetResult();
        await drain.CancelAsync(Token);
        await stopping.WaitAsync(Token);
    }

#pragma warning disable ORLEANSEXP003 // Orleans' default directory deactivates the grains whose entries a stopping silo has
    private Task StartAsync(Action<GossipPlacementOptions> configure) => _cluster.StartAsync(2, silo => silo
        .AddDistributedGrainDirectory()
        .Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.FromMinutes(10))
        .AddGossipPlacement(static options => options.DrainOnStop = true)
        .AddGossipPlacement(configure));
#pragma warning restore ORLEANSEXP003
}
