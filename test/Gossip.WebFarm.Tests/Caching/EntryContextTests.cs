using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static Microsoft.Extensions.Caching.Hybrid.HybridCacheEntryFlags;

namespace Gossip.WebFarm.Tests.Caching;

/// <summary>Factories that get a <see cref="HybridCacheEntryContext"/>.</summary>
[Virtual]
public sealed class EntryContextTests
{
    private static readonly HybridCacheEntryOptions Lookup = new() { Flags = DisableUnderlyingData };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Value_that_was_computed_during_a_removal_is_not_stored()
    {
        await using var script = await CacheScript.StartAsync("abc");
        var began = new TaskCompletionSource();
        var database = new TaskCompletionSource<string>();
        var slow = script.Hybrid("a").GetOrCreateAsync("key", ComputeAsync, tags: ["tag"], cancellationToken: Token).AsTask();
        await script.Cluster.RunAsync(began.Task, Token);

        await script.Cluster.RunAsync(script.Hybrid("b").RemoveByTagAsync("tag", Token).AsTask(), Token);
        database.SetResult("old");

        Assert.Equal("old", await script.Cluster.RunAsync(slow, Token));
        foreach (var node in script.Nodes.Keys)
        {
            Assert.Equal("new", await GetAsync(script, script.Hybrid(node), "new"));
        }

        ValueTask<string> ComputeAsync(HybridCacheEntryContext entry, CancellationToken token)
        {
            entry.Expiration = TimeSpan.FromHours(1);
            began.SetResult();
            return new(database.Task);
        }
    }

    [Fact]
    public async Task Other_node_keeps_a_local_copy_until_the_tag_is_removed()
    {
        await using var script = await CacheScript.StartAsync("ab");
        await GetAsync(script, script.Hybrid("a"), "first", static entry => entry.Expiration = TimeSpan.FromHours(1));

        var read = await GetAsync(script, script.Hybrid("b"), "second");

        Assert.Equal("first", read);
        Assert.Same(read, await GetAsync(script, script.Hybrid("b"), "third"));
        await script.Cluster.RunAsync(script.Hybrid("a").RemoveByTagAsync("tag", Token).AsTask(), Token);
        Assert.Equal("fourth", await GetAsync(script, script.Hybrid("b"), "fourth"));
    }

    [Fact]
    public async Task Node_that_is_cut_off_computes_the_value()
    {
        await using var script = await CacheScript.StartAsync("abc");
        script.Cluster.Cut("c");
        await script.SettledAsync("a", "b");

        Assert.Equal("computed", await GetAsync(script, script.Hybrid("c"), "computed"));
    }

    [Fact]
    public async Task Factory_sees_the_defaults_and_chooses_the_lifetime()
    {
        await using var script = await CacheScript.StartAsync("a");
        var cache = script.Services("a", services => services.AddSingleton(script.Cluster.Time)
            .Configure<HybridCacheOptions>(static options => options.DefaultEntryOptions = new() { Expiration = TimeSpan.FromHours(1) }))
            .GetRequiredService<HybridCache>();

        await GetAsync(script, cache, "brief", static entry => entry.Expiration /= 360);

        await script.Cluster.AdvanceAsync(TimeSpan.FromSeconds(8), Token);
        Assert.Equal("brief", await GetAsync(script, cache, "other", options: Lookup));
        await script.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3), Token);
        Assert.Null(await GetAsync(script, cache, "other", options: Lookup));
    }

    [Theory]
    [InlineData(None, DisableDistributedCacheWrite, "value", null)]
    [InlineData(None, DisableDistributedCacheWrite | DisableLocalCacheWrite, null, null)]
    [InlineData(DisableDistributedCacheWrite, None, "value", "value")]
    public async Task Factory_chooses_where_its_value_is_kept(HybridCacheEntryFlags asked, HybridCacheEntryFlags chosen, string? here, string? elsewhere)
    {
        await using var script = await CacheScript.StartAsync("ab");

        await GetAsync(script, script.Hybrid("a"), "value", entry => entry.Flags = chosen, new() { Flags = asked });

        Assert.Equal(here, await GetAsync(script, script.Hybrid("a"), "other", options: Lookup));
        Assert.Equal(elsewhere, await GetAsync(script, script.Hybrid("b"), "other", options: Lookup));
    }

    private static Task<string> GetAsync(
        CacheScript script, HybridCache cache, string computed, Action<HybridCacheEntryContext>? choose = null, HybridCacheEntryOptions? options = null)
    {
        return script.Cluster.RunAsync(cache.GetOrCreateAsync("key", ComputeAsync, options, ["tag"], Token).AsTask(), Token);

        ValueTask<string> ComputeAsync(HybridCacheEntryContext entry, CancellationToken token)
        {
            choose?.Invoke(entry);
            return new(computed);
        }
    }
}
