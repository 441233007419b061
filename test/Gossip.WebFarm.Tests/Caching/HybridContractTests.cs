using System.ComponentModel;
using Gossip.Caching;
using Gossip.Tests.Security;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.WebFarm.Tests.Caching;

/// <summary>Code that was written for .NET's own HybridCache.</summary>
[Virtual]
public sealed class HybridContractTests : IAsyncLifetime
{
    private static readonly HybridCacheEntryOptions Local = new() { Flags = HybridCacheEntryFlags.DisableDistributedCache };

    private readonly LogLines _log = new();
    private CacheScript _script = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _script = await CacheScript.StartAsync("ab", new() { MaxBytes = 32 << 20 });

    public ValueTask DisposeAsync()
    {
        _log.Dispose();
        return _script.DisposeAsync();
    }

    [Fact]
    public async Task Immutable_value_is_reused_on_each_node()
    {
        var (a, b, tax) = (_script.Hybrid("a"), _script.Hybrid("b"), new Tax(19));
        await SetAsync(a, "key", tax);

        Assert.Same(tax, await GetAsync(a, "key", new Tax(0)));
        var read = await GetAsync(b, "key", new Tax(0));
        Assert.Equal(tax, read);
        Assert.Same(read, await GetAsync(b, "key", new Tax(0)));
    }

    [Fact]
    public async Task Local_entries_belong_to_their_node_until_a_removal()
    {
        var (a, b, tax) = (_script.Hybrid("a"), _script.Hybrid("b"), new Tax(19));
        Assert.Same(tax, await GetAsync(a, "key", tax, Local));
        await SetAsync(b, "key", new Tax(7), Local);

        Assert.Same(tax, await GetAsync(a, "key", new Tax(0), Local));
        Assert.Equal(7, (await GetAsync(b, "key", new Tax(0), Local)).Rate);
        await _script.Cluster.RunAsync(b.RemoveAsync("key", Token).AsTask(), Token);
        Assert.Equal(0, (await GetAsync(a, "key", new Tax(0), Local)).Rate);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("a\nb")]
    [InlineData("long")]
    public async Task Invalid_key_is_logged_and_not_cached(string? key)
    {
        var cache = Create(static services => services.AddHybridCache(static options => options.MaximumKeyLength = 3));
        await SetAsync(cache, key!, 1);

        Assert.Equal(2, await GetAsync(cache, key!, 2));
        Assert.Equal(3, await GetAsync(cache, key!, 3));
        Assert.Equal(3, _log.Count("MaximumKeyLength"));
    }

    [Theory]
    [InlineData(8, 9)]
    [InlineData(int.MaxValue, GossipCacheOptions.MaxValueBytes + 1)]
    public async Task Oversized_value_is_logged_stays_local_and_removes_the_old_one(int limit, int size)
    {
        var (cache, large) = (Create(services => services.AddHybridCache(options => options.MaximumPayloadBytes = limit)), new string('x', size));
        await SetAsync(_script.Hybrid("b"), "key", "old");
        await SetAsync(cache, "key", large);

        Assert.Same(large, await GetAsync(cache, "key", "computed"));
        Assert.Equal("computed", await GetAsync(_script.Hybrid("b"), "key", "computed"));
        Assert.Equal(1, _log.Count("MaximumPayloadBytes"));
    }

    [Theory]
    [InlineData(25L, 10)]
    [InlineData(null, 3 << 20)]
    public async Task Copies_beyond_SizeLimit_or_a_quarter_of_MaxBytes_evict_an_unused_one(long? limit, int size)
    {
        var (cache, value) = (Create(services => services.AddMemoryCache(options => options.SizeLimit = limit)), new string('x', size));
        foreach (var key in new[] { "used", "unused", "used", "third" })
        {
            await GetAsync(cache, key, value, Local);
        }

        Assert.Same(value, await GetAsync(cache, "used", "gone", Local));
        Assert.Same(value, await GetAsync(cache, "third", "gone", Local));
        Assert.Equal("gone", await GetAsync(cache, "unused", "gone", Local));
    }

    [Fact]
    public async Task Copy_and_shared_entry_expire_by_the_clock_of_the_application()
    {
        var clock = new Clock();
        var cache = Create(services => services.AddSingleton<TimeProvider>(clock));
        var options = new HybridCacheEntryOptions { Expiration = TimeSpan.FromHours(4), LocalCacheExpiration = TimeSpan.FromHours(2) };
        var first = await GetAsync(cache, "key", new Tax(1), options);

        clock.Hours = 3;
        var second = await GetAsync(cache, "key", new Tax(2), options);
        Assert.Equal(first, second);
        Assert.NotSame(first, second);
        clock.Hours = 4;
        Assert.Equal(3, (await GetAsync(cache, "key", new Tax(3), options)).Rate);
    }

    [Fact]
    [Real]
    public async Task Blocking_factory_blocks_no_caller()
    {
        using var database = new ManualResetEventSlim();
        var first = _script.Hybrid("a").GetOrCreateAsync("key", Query, Local, cancellationToken: Token).AsTask();
        var second = _script.Hybrid("a").GetOrCreateAsync("key", Query, Local, cancellationToken: Token).AsTask();

        database.Set();
        Assert.True(await first);
        Assert.True(await second);

        ValueTask<bool> Query(CancellationToken token) => new(database.Wait(TimeSpan.FromMinutes(1), token));
    }

    [Fact]
    public async Task Keyed_cache_has_its_options_and_is_invalidated_and_a_late_one_is_refused()
    {
        var services = new ServiceCollection().AddSingleton(_script.Nodes["a"].Cache).AddSingleton<ILoggerFactory>(_log);
        services.AddKeyedHybridCache("prices", "short keys", static options => options.MaximumKeyLength = 3);
        HybridRegistration.Add(services);
        services.AddKeyedHybridCache("late");
        await using var provider = services.BuildServiceProvider();
        var cache = provider.GetRequiredKeyedService<HybridCache>("prices");

        await SetAsync(cache, "tea", "old");
        await SetAsync(_script.Hybrid("b"), "tea", "new");
        Assert.Equal("new", await GetAsync(cache, "tea", "computed"));
        await SetAsync(cache, "coffee", "ignored");
        Assert.Equal(1, _log.Count("MaximumKeyLength"));
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => provider.GetRequiredService<IHostedService>().StartAsync(Token));
        Assert.Contains("'late'", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task FusionCache_stays_the_HybridCache_in_any_order(bool isFusionFirst)
    {
        var services = new ServiceCollection();
        _ = isFusionFirst ? services.AddFusionCache().AsHybridCache() : null;
        HybridRegistration.Add(services);
        _ = isFusionFirst ? null : services.AddFusionCache().AsHybridCache();
        await using var provider = services.BuildServiceProvider();

        Assert.Same(typeof(IFusionCache).Assembly, provider.GetRequiredService<HybridCache>().GetType().Assembly);
    }

    private HybridCache Create(Action<IServiceCollection> configure) =>
        _script.Services("a", services => configure(services.AddSingleton<ILoggerFactory>(_log))).GetRequiredService<HybridCache>();

    private Task SetAsync<T>(HybridCache cache, string key, T value, HybridCacheEntryOptions? options = null) =>
        _script.Cluster.RunAsync(cache.SetAsync(key, value, options, cancellationToken: Token).AsTask(), Token);

    private Task<T> GetAsync<T>(HybridCache cache, string key, T computed, HybridCacheEntryOptions? options = null) =>
        _script.Cluster.RunAsync(cache.GetOrCreateAsync(key, _ => ValueTask.FromResult(computed), options, cancellationToken: Token).AsTask(), Token);

    [ImmutableObject(true)]
    private sealed record Tax(int Rate);

    private sealed class Clock : TimeProvider
    {
        public int Hours { get; set; }

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddHours(Hours);
    }
}
