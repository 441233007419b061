using Gossip.Hosting;
using Gossip.Tests.Coordination;
using Gossip.Tests.Messaging;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>Tests the store behind <c>IDistributedCache</c>.</summary>
public sealed class StoreCacheTests
{
    private readonly MemoryCoordination _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Cache_prolongs_sliding_entries_until_their_absolute_end()
    {
        var time = new TestClock();
        var user = new MemoryUser(_cluster);
        var cache = new StoreCache(user.Store, time);
        var start = time.GetUtcNow();
        await cache.SetAsync("a", [1, 2], new() { SlidingExpiration = TimeSpan.FromMinutes(10), AbsoluteExpiration = start.AddMinutes(15) }, Token);
        Assert.Equal(TimeSpan.FromMinutes(10), Left());

        time.Advance(TimeSpan.FromSeconds(30));
        var version = _cluster.State.Version;
        Assert.Equal([1, 2], await cache.GetAsync("a", Token));
        Assert.Equal(version, _cluster.State.Version);

        time.Advance(TimeSpan.FromMinutes(8));
        Assert.Equal([1, 2], cache.Get("a"));
        Assert.Equal(TimeSpan.FromMinutes(6.5), Left());

        await cache.RemoveAsync("a", Token);
        Assert.Null(await cache.GetAsync("a", Token));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cache.SetAsync("a", [1], new() { AbsoluteExpiration = start }, Token));

        TimeSpan Left() => _cluster.State.Find("cache/a")!.Expires - _cluster.State.Clock;
    }

    [Fact]
    public async Task Null_key_is_refused()
    {
        var cache = new StoreCache(new MemoryUser(_cluster).Store, new TestClock());

        await Assert.ThrowsAsync<ArgumentNullException>("key", () => cache.GetAsync(null!, Token));
        await Assert.ThrowsAsync<ArgumentNullException>("key", () => cache.SetAsync(null!, [1], new(), Token));
        await Assert.ThrowsAsync<ArgumentNullException>("key", () => cache.RemoveAsync(null!, Token));
    }

    /// <summary>With the clocks of the machine and of the register. The other tests here check the times.</summary>
    [Fact]
    public async Task Registered_cache_keeps_refreshes_and_expires_entries_on_a_real_node()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddGossip(static options => (options.BindAddress, options.Profile) = (LocalCluster.AnyPort, GossipProfile.Local));
        builder.Services.AddGossipDistributedCache();
        using var host = builder.Build();
        await host.StartAsync(Token);
        var cache = host.Services.GetRequiredService<IDistributedCache>();
        var store = host.Services.GetRequiredService<GossipStore>();

        await cache.SetAsync("kept", [1, 2], new() { SlidingExpiration = TimeSpan.FromSeconds(20) }, Token);
        await cache.SetAsync("absolute", [3], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(1) }, Token);
        await cache.SetAsync("sliding", [4], new() { SlidingExpiration = TimeSpan.FromSeconds(1) }, Token);
        var version = (await store.GetAsync("cache/kept", Token))!.Version;

        await Awaiting.UntilAsync(async () => await cache.GetAsync("absolute", Token) is null);
        await Awaiting.UntilAsync(async () => await store.GetAsync("cache/sliding", Token) is null); // a look at the store prolongs no entry
        Assert.Null(await cache.GetAsync("sliding", Token));
        await Awaiting.UntilAsync(async () =>
        {
            await cache.RefreshAsync("kept", Token);
            return (await store.GetAsync("cache/kept", Token))!.Version > version;
        });
        Assert.Equal([1, 2], await cache.GetAsync("kept", Token));
        await host.StopAsync(Token);
    }

    [Fact]
    public async Task Cache_hides_expired_entries_that_the_store_still_has()
    {
        var time = new TestClock();
        var cache = new StoreCache(new MemoryUser(_cluster).Store, time);
        await cache.SetAsync("sliding", [1], new() { SlidingExpiration = TimeSpan.FromMinutes(1) }, Token);
        await cache.SetAsync("absolute", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(1) }, Token);
        await cache.SetAsync("long", [1], new() { AbsoluteExpiration = DateTimeOffset.MaxValue }, Token);
        await cache.SetAsync("longer", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue }, Token);

        time.Advance(TimeSpan.FromMinutes(1)); // the clock of the store stands still

        Assert.NotNull(_cluster.State.Find("cache/sliding"));
        Assert.Null(await cache.GetAsync("sliding", Token));
        Assert.Null(await cache.GetAsync("absolute", Token));
        Assert.Equal([1], await cache.GetAsync("long", Token));
        Assert.Equal([1], await cache.GetAsync("longer", Token));
    }
}
