using Gossip;
using Gossip.Tests.Transport;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class GrainTagTests : IAsyncDisposable
{
    private readonly PlacementCluster _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private GossipSilos Silos => _cluster[0].Get<GossipSilos>();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Tag_follows_the_key_and_one_call_migrates_the_misplaced()
    {
        await _cluster.StartAsync(1, static silo => silo.Configure<GrainTypeOptions>(static options => options.Classes.Remove(typeof(RegionTally))));
        await _cluster.StartAsync(2, static silo => silo.AddGossip(static options => options.AllowLeaveRequests = false));
        await Task.WhenAll(_cluster.TagAsync(1, "region-eu"), _cluster.TagAsync(1, "gpu"), _cluster.TagAsync(2, "region-us"));
        List<ITallyGrain> tagged = [.. _cluster.New<RegionTally>(30, prefix: "eu/"), .. _cluster.New<GpuTally>(5)];
        var others = await _cluster.FillAsync<PlainTally>(1, 5);

        Assert.Equal([1], await _cluster.FindAsync(tagged));
        Assert.Equal([2], await _cluster.FindAsync(_cluster.New<RegionTally>(30, caller: 1, "us/")));
        var error = await Assert.ThrowsAnyAsync<OrleansException>(() => _cluster.New<RegionTally>(1, prefix: "mars/")[0].AddAsync());
        Assert.Contains("'region-mars'", error.Message, StringComparison.Ordinal);

        await _cluster[1].Get<GossipNode>().UpdateAsync(static update => update.RemoveTag("region-eu").RemoveTag("gpu"), Token);
        await Task.WhenAll(_cluster.TagAsync(2, "region-eu"), _cluster.TagAsync(2, "gpu"));
        var result = await Silos.MigrateMisplacedGrainsAsync(Token);

        Assert.Equal("35 moved", $"{result}");
        Assert.Equal([2], await _cluster.FindAsync(tagged, expectedCount: 2));
        Assert.Equal([1], await _cluster.FindAsync(others, expectedCount: 2));
    }

    [Fact]
    public async Task Burst_spreads_over_the_tagged_silos_by_the_strategy_of_Orleans()
    {
        await _cluster.StartAsync(4);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(silo => _cluster.TagAsync(silo, "render")));

        // The strategy skips a silo whose statistics it lacks, and of two silos always takes the same. Its first use makes sure that it listens.
        await _cluster.FindAsync(_cluster.New<RenderTally>(1));
        await _cluster[0].Get<IGrainFactory>().GetGrain<IManagementGrain>(0).ForceRuntimeStatisticsCollection([_cluster[0].Address()], Token);

        var used = await _cluster.FindAsync(_cluster.New<RenderTally>(60));

        Assert.DoesNotContain(0, used);
        Assert.InRange(used.Count, 2, 3);
        Assert.Equal([1, 2, 3], await _cluster.FindAsync(_cluster.New<RandomRenderTally>(60)));
    }

    [Fact]
    public async Task Rule_holds_without_AddGossipPlacement()
    {
        await _cluster.AddAsync(static silo => silo.AddGossip(static options => options.Tags.Add("region-us")));
        var error = await Assert.ThrowsAnyAsync<OrleansException>(() => _cluster.New<RegionTally>(1, prefix: "eu/")[0].AddAsync());
        Assert.Contains("'region-eu'", error.Message, StringComparison.Ordinal);

        await _cluster.AddAsync(static silo => silo.AddGossip());
        await _cluster.TagAsync(1, "region-eu");
        Assert.Equal([1], await _cluster.FindAsync(_cluster.New<RegionTally>(30, prefix: "eu/")));
    }

    [Fact]
    public async Task Grain_that_a_silo_without_its_rule_misplaces_runs_no_call_there()
    {
        var plain = await _cluster.Hosts.AddSiloAsync(
            static silo => silo.Configure<GrainTypeOptions>(static options => options.Classes.Remove(typeof(RegionTally))));
        await _cluster.StartAsync(2);
        await Task.WhenAll(_cluster.TagAsync(0, "region-us"), _cluster.TagAsync(1, "region-eu"));
        await Awaiting.UntilAsync(() => plain.Get<IClusterManifestProvider>().Current.Silos.Count == 3);

        var grains = Enumerable.Range(0, 40).Select(i => plain.Get<IGrainFactory>().GetGrain<ITallyGrain>($"eu/{i}", typeof(RegionTally).FullName));

        Assert.Equal([1], await _cluster.FindAsync(grains, expectedCount: 1));
        Assert.Equal(40, _cluster.Storage.Reads);
    }

    [Fact]
    public async Task Remembered_address_brings_no_grain_to_a_silo_that_has_lost_its_tag()
    {
        await _cluster.StartAsync(3);
        await _cluster.TagAsync(1, "gpu");
        var grains = _cluster.New<GpuTally>(20);
        Assert.Equal([1], await _cluster.FindAsync(grains));
        await _cluster[1].Get<GossipNode>().RemoveTagAsync("gpu", Token);
        await _cluster.TagAsync(2, "gpu");
        await Awaiting.UntilAsync(() => !Silos.TagsOf(_cluster[1].Address()).Contains("gpu"));
        await _cluster[1].Get<IGrainFactory>().GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero, Token);
        await Awaiting.UntilAsync(() => _cluster.CountOn(1) == 0);

        Assert.Equal([2], await _cluster.FindAsync(grains, expectedCount: 1));
    }

    [Fact]
    public async Task Tag_from_the_context_travels_with_the_grain()
    {
        await _cluster.StartAsync(3);
        await Task.WhenAll(_cluster.TagAsync(0, "default"), _cluster.TagAsync(1, "acme"));
        var grains = _cluster.New<TenantTally>(30);
        RequestContext.Set("tenant", "acme");
        Assert.Equal([1], await _cluster.FindAsync(grains));
        RequestContext.Clear();
        Assert.Equal([0], await _cluster.FindAsync(_cluster.New<TenantTally>(5)));

        Assert.Contains("'acme'", Assert.Single((await _cluster.DrainAsync(1)).Stayed).Explanation, StringComparison.Ordinal);
        await _cluster.TagAsync(2, "acme");
        await _cluster.DrainAsync(1);
        Assert.Equal([2], await _cluster.FindAsync(grains, expectedCount: 2));

        await Silos.UncordonAsync(_cluster[1].Address(), Token);
        await _cluster.DrainAsync(2);
        Assert.Equal([1], await _cluster.FindAsync(grains, expectedCount: 3));
    }
}
