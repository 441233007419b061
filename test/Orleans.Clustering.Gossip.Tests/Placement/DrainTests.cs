using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Placement.Rebalancing;
using Orleans.Runtime.Placement;
using Orleans.Serialization;
using Orleans.Storage;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class DrainTests : IAsyncDisposable
{
    private readonly PlacementCluster _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private GossipSilos Silos => _cluster[0].Get<GossipSilos>();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Drain_moves_the_state_and_names_what_stayed()
    {
        await _cluster.StartAsync(2, static silo => silo.AddMemoryGrainStorage("memory"));
        await _cluster.TagAsync(1, "gpu");
        var grains = await _cluster.FillAsync<PlainTally>(1, 300);
        List<ITallyGrain> staying =
        [
            .. await _cluster.FillAsync<FixedTally>(1, 2),
            .. await _cluster.FillAsync<GpuTally>(1, 3),
            .. await _cluster.FillAsync<LocalTally>(1, 1),
        ];
        RequestContext.Set(IPlacementDirector.PlacementHintKey, _cluster[1].Address());
        await _cluster[0].Get<IGrainFactory>().GetGrain<IMemoryStorageGrain>(1).WriteStateAsync("key", new GrainState<string>("value"));
        RequestContext.Clear();
        var waiting = staying[^1].WaitForReleaseAsync();
        await Awaiting.UntilAsync(staying[^1].IsWaitingAsync);
        var reads = _cluster.Storage.Reads;
        List<MigrationReport> reports = [];

        var result = await Silos.DrainAsync(_cluster[1].Address(), new Reports(reports.Add), Token);

        Assert.Equal(300, result.Moved);
        Assert.Equal(
            ["FixedTally 2 Immovable", "GpuTally 3 MissingTag", "LocalTally 1 Busy", "MemoryStorageGrain 1 Immovable"],
            result.Stayed.Select(static each => $"{each.GrainClass} {each.Count} {each.Reason}"));
        Assert.Contains("'gpu'", result.Stayed[1].Explanation, StringComparison.Ordinal);
        Assert.Contains(reports, static report => report.Waiting > 0);
        Assert.Equal($"{result}", $"{_cluster[0].Get<Serializer>().Deserialize<MigrationReport>(_cluster[0].Get<Serializer>().SerializeToArray(result))}");
        await Task.WhenAll(staying[^1].ReleaseAsync(), waiting);
        Assert.Equal([0], await _cluster.FindAsync(grains, expectedCount: 2));
        Assert.Equal([1], await _cluster.FindAsync(staying, expectedCount: 2));
        Assert.Equal((reads, "cordoned"), (_cluster.Storage.Reads, _cluster.StateOf(1)));
    }

    [Fact]
    public async Task Drain_leaves_the_grains_that_a_move_would_harm()
    {
        await _cluster.StartAsync(1, static silo => silo.UseTransactions().Services.AddSingleton<IGrainInterfacePropertiesProvider, OlderVersion>());
        await _cluster.StartAsync(1, static silo => silo.UseTransactions());
        await Task.WhenAll(_cluster.FillAsync<TransactionTally>(1, 1), _cluster.FillAsync<LossyTally>(1, 1), _cluster.FillAsync<VersionedTally>(1, 1));
        var withJson = await _cluster.FillAsync<JsonTally>(1, 1);
        var listing = await _cluster.FillAsync<PlainTally>(1, 2);
        Assert.Equal(1000, await listing[0].ListAsync().CountAsync(Token));
        await using var items = listing[1].ListAsync().WithBatchSize(1).GetAsyncEnumerator(Token);
        Assert.True(await items.MoveNextAsync());
        var reads = _cluster.Storage.Reads;

        var result = await _cluster.DrainAsync(1);

        Assert.Equal(
            ["PlainTally 1 Busy", "TransactionTally 1 Immovable", "VersionedTally 1 NoOtherSilo"],
            result.Stayed.Select(static each => $"{each.GrainClass} {each.Count} {each.Reason}"));
        Assert.Contains("PartlyNumbered.Note", Assert.Single(result.Deactivated).Explanation, StringComparison.Ordinal);
        Assert.True(await items.MoveNextAsync());
        Assert.Equal([0], await _cluster.FindAsync(withJson));
        Assert.True(_cluster.Storage.Reads > reads, "State that Orleans cannot send must be read again.");
    }

    [Theory]
    [InlineData(true, "120 moved")]
    [InlineData(null, "20 moved, 100 deactivated")]
    public async Task Grains_that_call_others_while_they_activate_leave_without_a_deadlock(bool? isAsked, string expected)
    {
        await _cluster.StartAsync(2, silo => silo.AddGossipPlacement(options => options.ShouldMigrate = _ => isAsked));
        var parents = await _cluster.FillAsync<PlainTally>(1, 20);
        var children = await Task.WhenAll(parents.Select(parent => _cluster.FillAsync<ChildTally>(1, 5, $"{parent.GetPrimaryKeyString()}/")));

        Assert.Equal(expected, $"{await _cluster.DrainAsync(1)}".Split(';')[0]);

        Assert.Equal([0], await _cluster.FindAsync(parents, expectedCount: 2));
        Assert.Equal([0], await _cluster.FindAsync(children.SelectMany(static some => some), expectedCount: isAsked is true ? 2 : 1));
    }

    [Fact]
    public async Task No_call_goes_to_the_old_address_after_a_drain()
    {
        await _cluster.StartAsync(3, static silo => silo.Configure<SiloMessagingOptions>(static options => options.MaxForwardCount = 0));
        await _cluster.CordonAsync(0);
        var grains = await _cluster.FillAsync<PlainTally>(1, 1);
        var waiting = grains[0].WaitForReleaseAsync();
        await Awaiting.UntilAsync(grains[0].IsWaitingAsync);
        await _cluster[1].Get<SiloDrain>().StartAsync(Token);

        await Task.WhenAll(grains[0].ReleaseAsync(), waiting); // the caller learns the old address during the drain
        await _cluster[1].Get<SiloDrain>().Job!.Result;

        Assert.Equal([2], await _cluster.FindAsync(grains, expectedCount: 2));
    }

    [Fact]
    public async Task Drain_keeps_its_rate_and_ends_at_a_cancellation_or_an_uncordon()
    {
        await _cluster.StartAsync(2, static silo => silo.AddGossipPlacement(static options => options.MaxMovesPerSecond = 10));
        var grains = await _cluster.FillAsync<PlainTally>(1, 500);
        using var cancellation = new CancellationTokenSource();
        var since = TimeProvider.System.GetTimestamp();

        var drain = Silos.DrainAsync(_cluster[1].Address(), null, cancellation.Token);
        await Awaiting.UntilAsync(() => _cluster.CountOn(0) >= 10);
        Assert.Equal("draining", _cluster.StateOf(1));
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => drain);

        Assert.InRange(500 - _cluster.CountOn(1), 10, 2 + (10 * TimeProvider.System.GetElapsedTime(since).TotalSeconds));
        Assert.Equal(("cordoned", false), (_cluster.StateOf(1), _cluster[1].Get<SiloDrain>().Job!.IsRunning));

        drain = _cluster.DrainAsync(1);
        await Awaiting.UntilAsync(() => _cluster.StateOf(1) == "draining");
        await Silos.UncordonAsync(_cluster[1].Address(), Token);
        await Assert.ThrowsAsync<GossipClusteringException>(() => drain);
        Assert.Equal("", _cluster.StateOf(1));
        Assert.Equal([0, 1], await _cluster.FindAsync(grains, expectedCount: 2));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(0, 1, 2)]
    public async Task Drains_at_once_fail_no_call_and_lose_no_state(params int[] drained)
    {
        await _cluster.StartAsync(3);
        var groups = Enumerable.Range(0, 12).Select(group => _cluster.New<PlainTally>(50, caller: group % 3)).ToList();
        await _cluster.FindAsync(groups.SelectMany(static group => group));

        var drains = Task.WhenAll(drained.Select(_cluster.DrainAsync));
        await Task.WhenAll(groups.Select(CallAsync)).WaitAsync(Token);

        Assert.Equal(600, _cluster.Storage.Reads);
        var stayed = (await drains).SelectMany(static result => result.Stayed).Select(static each => each.Reason).Distinct();
        Assert.Equal(drained.Length == 3 ? [StayReason.NoOtherSilo] : [], stayed);
        Assert.NotEmpty(await _cluster.FindAsync(_cluster.New<PlainTally>(20)));
        if (drained.Length < 3)
        {
            await Awaiting.UntilAsync(() => drained.Sum(_cluster.CountOn) == 0);
            Assert.All(drained, silo => Assert.Equal("drained", _cluster.StateOf(silo)));
        }

        async Task CallAsync(List<ITallyGrain> grains)
        {
            var isLastRound = false;
            for (var count = 2; !isLastRound; count++)
            {
                isLastRound = drains.IsCompleted;
                foreach (var grain in grains)
                {
                    Assert.Equal(count, (await grain.AddAsync()).Count);
                }
            }
        }
    }

    [Fact]
    public async Task Grain_that_arrives_as_a_drain_ends_is_not_reported_as_busy()
    {
        await _cluster.StartAsync(1);
        await _cluster.FillAsync<PlainTally>(0, 1);
        var looks = 0;

        var report = await new GrainMoveLoop(_cluster[0].Get<GrainMover>(), ArriveLate(), StayReason.Busy).RunAsync(Token);

        Assert.Empty(report.Stayed);

        // The first round finds nothing, and neither does the question whether a second one is needed.
        IEnumerable<LocalGrain> ArriveLate()
        {
            foreach (var grain in ++looks > 2 ? _cluster[0].Get<LocalGrains>().All : [])
            {
                yield return grain;
            }
        }
    }

    [Fact]
    public async Task Rebalancer_moves_nothing_back_until_the_cordon_is_lifted()
    {
#pragma warning disable ORLEANSEXP002 // the rebalancer is experimental
        await _cluster.StartAsync(2, static silo => silo.AddActivationRebalancer()
            .Configure<DeploymentLoadPublisherOptions>(static options => options.DeploymentLoadPublisherRefreshTime = TimeSpan.FromMilliseconds(200))
            .Configure<ActivationRebalancerOptions>(static options => options.RebalancerDueTime = options.SessionCyclePeriod = TimeSpan.FromMilliseconds(500)));
#pragma warning restore ORLEANSEXP002
        var rebalancer = _cluster[0].Get<IActivationRebalancer>();
        Assert.Empty((await _cluster.DrainAsync(1)).Stayed);
        await Awaiting.UntilAsync(async () => (await rebalancer.GetRebalancingReport(force: true)).SuspensionDuration > TimeSpan.FromSeconds(10));
        var grains = await _cluster.FillAsync<PlainTally>(0, 500);

        await Task.Delay(TimeSpan.FromSeconds(3), TimeProvider.System, Token); // six cycles
        Assert.Equal([0], await _cluster.FindAsync(grains, expectedCount: 2));

        await Silos.UncordonAsync(_cluster[1].Address(), Token);
        await rebalancer.ResumeRebalancing();
        await Awaiting.UntilAsync(() => _cluster.CountOn(1) > 0);
    }

    [Fact]
    public async Task Repartitioner_moves_nothing_until_the_cordon_is_lifted()
    {
#pragma warning disable ORLEANSEXP001 // the repartitioner is experimental
        await _cluster.StartAsync(3, static silo => silo.AddActivationRepartitioner().Configure<ActivationRepartitionerOptions>(static options =>
            (options.MinRoundPeriod, options.MaxRoundPeriod, options.RecoveryPeriod) =
                (TimeSpan.FromSeconds(0.3), TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(0.1))));
#pragma warning restore ORLEANSEXP001
        await _cluster.CordonAsync(0);
        var grains = await _cluster.FillAsync<PlainTally>(1, 20);

        // The calls come from the cordoned silo, so the repartitioner wants the grains there.
        await Awaiting.UntilAsync(async () =>
            await _cluster.FindAsync(grains) is not [1]
            || _cluster.Hosts.Warnings.Lines.Count(static line => line.Contains("exchange", StringComparison.Ordinal)) >= 3);
        Assert.Equal([1], await _cluster.FindAsync(grains));

        await Silos.UncordonAsync(_cluster[0].Address(), Token);
        await Awaiting.UntilAsync(async () => (await _cluster.FindAsync(grains)).Contains(0));
    }

    private sealed class OlderVersion : IGrainInterfacePropertiesProvider
    {
        public void Populate(Type interfaceType, GrainInterfaceType grainInterfaceType, Dictionary<string, string> properties)
        {
            if (interfaceType == typeof(IVersionedGrain))
            {
                properties[WellKnownGrainInterfaceProperties.Version] = "1";
            }
        }
    }

    private sealed class Reports(Action<MigrationReport> take) : IProgress<MigrationReport>
    {
        public void Report(MigrationReport value) => take(value);
    }
}
