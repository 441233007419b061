using Gossip.Caching;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

[Virtual]
public sealed class GossipHybridCacheTests
{
    private static readonly HybridCacheEntryOptions CopyOnly =
        new() { Flags = HybridCacheEntryFlags.DisableDistributedCache | HybridCacheEntryFlags.DisableUnderlyingData };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("key")]
    [InlineData("tag")]
    [InlineData("wildcard")]
    [InlineData("refresh")]
    [InlineData("overwrite")]
    public async Task Local_copies_are_gone_on_all_nodes_when_the_call_returns(string way)
    {
        await using var script = await CacheScript.StartAsync("abcd", new() { Copies = 1 });
        foreach (var node in script.Nodes.Keys)
        {
            Assert.Equal("a", await GetAsync(script, node, computed: node));
            Assert.Equal("a", await GetAsync(script, node, "computed", CopyOnly));
        }

        await script.Cluster.RunAsync(ChangeAsync(script.Hybrid("b"), way), Token);
        foreach (var node in script.Nodes.Keys)
        {
            Assert.Equal("new", await GetAsync(script, node, computed: "new"));
        }
    }

    [Theory]
    [InlineData("key")]
    [InlineData("tag")]
    [InlineData("overwrite")]
    public async Task Value_that_was_computed_during_a_removal_is_neither_stored_nor_shared(string way)
    {
        await using var script = await CacheScript.StartAsync("abc", new() { Copies = 1 });
        var (began, database) = (new TaskCompletionSource(), new TaskCompletionSource<string>());
        var slow = script.Hybrid("a").GetOrCreateAsync("key", Compute, tags: ["tag"], cancellationToken: Token).AsTask();
        await script.Cluster.RunAsync(began.Task, Token);

        await script.Cluster.RunAsync(ChangeAsync(script.Hybrid("b"), way), Token);
        var later = script.Hybrid("a").GetOrCreateAsync("key", _ => ValueTask.FromResult("new"), tags: ["tag"], cancellationToken: Token).AsTask();
        Assert.Equal("new", await script.Cluster.RunAsync(later, Token));
        database.SetResult("old");
        Assert.Equal("old", await script.Cluster.RunAsync(slow, Token));
        foreach (var node in script.Nodes.Keys)
        {
            Assert.Equal("new", await GetAsync(script, node, computed: "again"));
        }

        ValueTask<string> Compute(CancellationToken token)
        {
            began.SetResult();
            return new(database.Task);
        }
    }

    /// <summary>The longer delay outlasts the reader's memory of the removal.</summary>
    [Theory]
    [InlineData(0.1)]
    [InlineData(4.5)]
    public async Task Old_value_that_is_read_while_its_removal_is_on_the_way_to_the_owner_does_not_stay(double seconds)
    {
        await using var script = await CacheScript.StartAsync("abc", new() { Copies = 1 });
        var names = script.Nodes.Keys.OrderByDescending(name => IsOwner(script.Nodes[name].Manager.Leased!)).ToList();
        var (owner, remover, reader) = (names[0], names[1], names[2]);
        await GetAsync(script, owner, "old");
        var arrival = new TaskCompletionSource();
        Intercept(script, owner, Operation.Write, () => arrival.Task);

        var removal = ChangeAsync(script.Hybrid(remover), "key");
        await script.Cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds), Token);
        Assert.Equal("old", await GetAsync(script, reader, "computed"));
        arrival.SetResult();
        await script.Cluster.RunAsync(removal, Token);

        Assert.Equal("new", await GetAsync(script, reader, "new"));
        Assert.Equal("new", await GetAsync(script, reader, "computed", CopyOnly));

        static bool IsOwner(CacheLink link) => (link.PartitionOf("hkey").Writers & link.OwnBit) != 0;
    }

    [Fact]
    public async Task Removal_needs_no_second_round()
    {
        await using var script = await CacheScript.StartAsync("abcd");
        await script.SettledAsync();
        var seen = 0;
        foreach (var node in script.Nodes.Keys)
        {
            Intercept(script, node, Operation.Invalidate, () => Task.FromResult(seen++));
        }

        await script.Cluster.RunAsync(ChangeAsync(script.Hybrid("a"), "key"), Token);

        Assert.Equal(0, seen);
    }

    [Fact]
    public async Task Callers_share_one_computation_which_outlives_one_that_gives_up_and_each_gets_its_own_object()
    {
        await using var script = await CacheScript.StartAsync("a");
        var (database, calls) = (new TaskCompletionSource<List<int>>(), 0);
        using var impatient = new CancellationTokenSource();
        var callers = new[] { impatient.Token, Token, Token }
            .Select(token => script.Hybrid("a").GetOrCreateAsync("key", Compute, cancellationToken: token).AsTask())
            .ToList();

        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => callers[0]);
        database.SetResult([7]);
        Assert.Equal([7], await callers[1]);
        Assert.NotSame(await callers[1], await callers[2]);
        Assert.Equal(1, calls);

        ValueTask<List<int>> Compute(CancellationToken token)
        {
            Interlocked.Increment(ref calls);
            return new(database.Task.WaitAsync(token));
        }
    }

    [Fact]
    public async Task Null_is_cached_but_a_failure_and_an_oversized_value_are_not()
    {
        await using var script = await CacheScript.StartAsync("a", new() { MaxBytes = 8 << 20 });
        var cache = script.Hybrid("a");
        await Assert.ThrowsAsync<IOException>(() => cache.GetOrCreateAsync<string>("key", _ => throw new IOException(), cancellationToken: Token).AsTask());
        var oversized = new string('x', 5 << 20);
        Assert.Equal(oversized.Length, (await GetAsync(script, "a", oversized))?.Length);
        Assert.Null(await GetAsync(script, "a", computed: null));
        Assert.Null(await GetAsync(script, "a", computed: "other"));
    }

    [Fact]
    public async Task Entry_expires_and_flags_keep_it_local_or_skip_the_computation()
    {
        await using var script = await CacheScript.StartAsync("ab");
        var local = new HybridCacheEntryOptions { Flags = HybridCacheEntryFlags.DisableDistributedCacheWrite, Expiration = TimeSpan.FromMinutes(2) };
        var lookup = new HybridCacheEntryOptions { Flags = HybridCacheEntryFlags.DisableUnderlyingData };
        var cache = script.Services("a", services => services.AddSingleton(script.Cluster.Time)).GetRequiredService<HybridCache>();
        await script.Cluster.RunAsync(cache.SetAsync("key", "mine", local, cancellationToken: Token).AsTask(), Token);

        Assert.Equal("mine", await GetAsync(script, cache, "computed", lookup));
        Assert.Null(await GetAsync(script, "b", "computed", lookup));
        await script.Cluster.AdvanceAsync(TimeSpan.FromMinutes(2), Token);
        Assert.Null(await GetAsync(script, cache, "computed", lookup));
    }

    [Fact]
    public async Task Node_that_missed_a_removal_serves_no_copy_during_the_cut_or_after_it()
    {
        await using var script = await CacheScript.StartAsync("abc");
        await GetAsync(script, "c", "old");
        Assert.Equal("old", await GetAsync(script, "c", null, CopyOnly));

        script.Cluster.Cut("c");
        await script.SettledAsync("a", "b");
        await script.Cluster.RunAsync(ChangeAsync(script.Hybrid("a"), "key"), Token);
        Assert.Null(await GetAsync(script, "c", null, CopyOnly));
        script.Cluster.Heal();
        await script.SettledAsync();
        Assert.Null(await GetAsync(script, "c", null, CopyOnly));
    }

    [Fact]
    public async Task Caller_without_tags_does_not_get_a_shared_value_whose_tag_was_removed()
    {
        await using var script = await CacheScript.StartAsync("a");
        var (cache, began, database) = (script.Hybrid("a"), new TaskCompletionSource(), new TaskCompletionSource<string>());
        var slow = cache.GetOrCreateAsync("key", Compute, tags: ["tag"], cancellationToken: Token).AsTask();
        await script.Cluster.RunAsync(began.Task, Token);

        await script.Cluster.RunAsync(ChangeAsync(cache, "tag"), Token);
        var later = cache.GetOrCreateAsync("key", _ => ValueTask.FromResult("new"), cancellationToken: Token).AsTask();
        database.SetResult("old");
        Assert.Equal("old", await script.Cluster.RunAsync(slow, Token));
        Assert.Equal("new", await script.Cluster.RunAsync(later, Token));

        ValueTask<string> Compute(CancellationToken token)
        {
            began.SetResult();
            return new(database.Task);
        }
    }

    private static Task<string?> GetAsync(CacheScript script, string node, string? computed, HybridCacheEntryOptions? options = null) =>
        GetAsync(script, script.Hybrid(node), computed, options);

    private static Task<string?> GetAsync(CacheScript script, HybridCache cache, string? computed, HybridCacheEntryOptions? options) =>
        script.Cluster.RunAsync(cache.GetOrCreateAsync("key", _ => ValueTask.FromResult(computed), options, ["tag"], Token).AsTask(), Token);

    private static void Intercept(CacheScript script, string node, Operation operation, Func<Task> before) =>
        script.Cluster[node].Messages.Use(async (context, next, token) =>
        {
            if (context.Type == CacheWire.QuickType && CacheRequest.TryRead(context.ReadBytes().Span, out var request) && request.Operation == operation)
            {
                await before();
            }

            return await next(context, token);
        });

    private static Task ChangeAsync(HybridCache cache, string way) => way switch
    {
        "key" => cache.RemoveAsync("key", Token).AsTask(),
        "overwrite" => cache.SetAsync("key", "new", cancellationToken: Token).AsTask(),
        "refresh" => cache.GetOrCreateAsync(
            "key",
            _ => ValueTask.FromResult("new"),
            new() { Flags = HybridCacheEntryFlags.DisableLocalCacheRead | HybridCacheEntryFlags.DisableDistributedCacheRead },
            cancellationToken: Token).AsTask(),
        _ => cache.RemoveByTagAsync(way == "tag" ? "tag" : "*", Token).AsTask(),
    };
}
