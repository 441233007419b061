using System.Buffers.Binary;
using Gossip.Coordination;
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
[Real]
public sealed class StoreCacheTests
{
    private readonly MemoryCoordination _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Named_applications_have_their_own_entries()
    {
        var store = new MemoryUser(_cluster).Store.Unrestricted;
        string?[] names = [null, "shop", "shop/a", "billing"];
        var caches = Array.ConvertAll(names, name => new StoreCache(store, new TestClock(), name));
        string[] keys = ["b", "a/b", "#application/shop/b", new('x', 600)];
        var entries = caches.SelectMany(_ => keys, static (cache, key) => (Cache: cache, Key: key)).Index().ToList();

        foreach (var (index, (cache, key)) in entries)
        {
            await cache.SetAsync(key, [(byte)index], new(), Token);
        }

        Assert.All(entries, static entry => Assert.Equal([(byte)entry.Index], entry.Item.Cache.Get(entry.Item.Key)!));
    }

    [Fact]
    public async Task Cache_prolongs_sliding_entries_until_their_absolute_end()
    {
        var time = new TestClock();
        var user = new MemoryUser(_cluster);
        var cache = new StoreCache(user.Store.Unrestricted, time);
        var start = time.GetUtcNow();
        await cache.SetAsync("a", [1, 2], new() { SlidingExpiration = TimeSpan.FromMinutes(10), AbsoluteExpiration = start.AddMinutes(15) }, Token);
        Assert.Equal(TimeSpan.FromMinutes(11), Left());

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

    [Theory]
    [InlineData(1)]
    [InlineData(59)]
    [InlineData(60)]
    [InlineData(61)]
    [InlineData(599)]
    public async Task Sliding_entry_lasts_its_whole_time_after_each_read(int readAfterSeconds)
    {
        var (time, sliding) = (new TestClock(), TimeSpan.FromMinutes(10));
        var cache = new StoreCache(new MemoryUser(_cluster).Store.Unrestricted, time);
        await cache.SetAsync("new", [1], new() { SlidingExpiration = sliding }, Token);
        await WriteAsReleasedAsync("old", [2], sliding, time.GetUtcNow());

        foreach (var pause in new[] { TimeSpan.FromSeconds(readAfterSeconds), sliding - TimeSpan.FromTicks(1), sliding - TimeSpan.FromTicks(1) })
        {
            Advance(pause);
            Assert.Equal([1], await cache.GetAsync("new", Token));
            Assert.Equal([2], await cache.GetAsync("old", Token));
        }

        Advance(sliding * 1.1);
        Assert.Empty(_cluster.State.List(""));

        void Advance(TimeSpan pause)
        {
            time.Advance(pause);
            _cluster.Apply(new AdvanceTime([], _cluster.State.Clock + pause, EndsPause: false));
        }
    }

    [Fact]
    public async Task Longest_sliding_expiration_does_not_overflow()
    {
        var cache = new StoreCache(new MemoryUser(_cluster).Store.Unrestricted, new TestClock());

        await cache.SetAsync("a", [1], new() { SlidingExpiration = TimeSpan.MaxValue }, Token);

        Assert.Equal([1], await cache.GetAsync("a", Token));
    }

    [Fact]
    public async Task Any_key_has_an_entry_of_its_own()
    {
        var cache = new StoreCache(new MemoryUser(_cluster).Store.Unrestricted, new TestClock());
        await cache.SetAsync("\uD800", [0], new(), Token);
        var hashed = _cluster.State.List("").Single().Key["cache/".Length..];
        string[] plain = ["", new('x', 506), "\uD83D\uDE00"];
        string[] keys = ["\uD800", "\uD801", "\uFFFD", hashed, new('x', 507), new('x', 100_000), new('\u00E9', 300), .. plain];

        foreach (var (index, key) in keys.Index())
        {
            await cache.SetAsync(key, [(byte)index], new(), Token);
        }

        Assert.All(plain, key => Assert.NotNull(_cluster.State.Find("cache/" + key))); // where older versions look for them
        foreach (var (index, key) in keys.Index())
        {
            Assert.Equal(index, (await cache.GetAsync(key, Token))!.Single());
            await cache.RemoveAsync(key, Token);
        }

        Assert.Empty(_cluster.State.List(""));
    }

    [Fact]
    public async Task Full_cache_evicts_its_oldest_entries()
    {
        var store = new MemoryUser(_cluster).Store.Unrestricted;
        var cache = new StoreCache(store, new TestClock());
        await store.SetAsync("cache/own", "no expiry", Token);

        for (var i = 0; i < 600; i++)
        {
            await cache.SetAsync($"{i}", new byte[10_000], new(), Token);
        }

        var kept = _cluster.State.List("cache/").Where(static entry => entry.Key != "cache/own").Select(static entry => entry.Key).ToHashSet();
        Assert.InRange(_cluster.State.Shares.Cache, ShareSizes.CacheBytes * 8 / 10, ShareSizes.CacheBytes);
        Assert.Equal(Enumerable.Range(600 - kept.Count, kept.Count).Select(static i => $"cache/{i}").ToHashSet(), kept);
        Assert.Equal("no expiry", await store.GetAsync<string>("cache/own", Token));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(120)] // more than the cache holds
    public async Task Full_cache_spares_the_applications_entries_with_its_prefix(int count)
    {
        var store = new MemoryUser(_cluster).Store.Unrestricted;
        var cache = new StoreCache(store, new TestClock());
        for (var i = 0; i < count; i++)
        {
            await store.SetAsync($"cache/own/{i}", new byte[50_000], new() { TimeToLive = TimeSpan.FromHours(1) }, Token);
        }

        for (var i = 0; i < 100; i++)
        {
            await cache.SetAsync($"{i}", new byte[50_000], new(), Token);
        }

        await store.SetAsync("other", "any write can evict", Token);
        Assert.Equal(count, _cluster.State.List("cache/own/").Count());
        Assert.InRange(_cluster.State.Shares.Application, count * 50_000, count * 51_000);
        Assert.Null(await cache.GetAsync("0", Token));
        Assert.NotNull(await cache.GetAsync("80", Token));
    }

    [Fact]
    public async Task Null_key_is_refused()
    {
        var cache = new StoreCache(new MemoryUser(_cluster).Store.Unrestricted, new TestClock());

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
        var store = host.Services.GetRequiredService<GossipStore>().Unrestricted;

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
        var cache = new StoreCache(new MemoryUser(_cluster).Store.Unrestricted, time);
        await cache.SetAsync("sliding", [1], new() { SlidingExpiration = TimeSpan.FromMinutes(1) }, Token);
        await cache.SetAsync("absolute", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(1) }, Token);
        await cache.SetAsync("long", [1], new() { AbsoluteExpiration = DateTimeOffset.MaxValue }, Token);
        await cache.SetAsync("longer", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue }, Token);

        time.Advance(TimeSpan.FromSeconds(66)); // the clock of the store stands still

        Assert.NotNull(_cluster.State.Find("cache/sliding"));
        Assert.Null(await cache.GetAsync("sliding", Token));
        Assert.Null(await cache.GetAsync("absolute", Token));
        Assert.Equal([1], await cache.GetAsync("long", Token));
        Assert.Equal([1], await cache.GetAsync("longer", Token));
    }

    /// <summary>Writes an entry as version 0.2 does: it counts from the write, and lives no longer than its sliding expiration.</summary>
    private Task<StoreEntry?> WriteAsReleasedAsync(string key, byte[] value, TimeSpan sliding, DateTimeOffset now)
    {
        byte[] entry = [.. new byte[24], .. value];
        BinaryPrimitives.WriteInt64LittleEndian(entry, sliding.Ticks);
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(16), now.UtcTicks);
        return new MemoryUser(_cluster).Store.Unrestricted.SetAsync("cache/" + key, entry, new() { TimeToLive = sliding }, Token);
    }
}
