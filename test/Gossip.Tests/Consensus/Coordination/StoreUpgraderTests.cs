using System.Diagnostics.Metrics;
using Gossip.Coordination;
using Gossip.Hosting;
using Gossip.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The limits of the store and the reports of its usage, on whole nodes in virtual time.</summary>
[Virtual]
public sealed class StoreUpgraderTests
{
    private const int MiB = 1024 * 1024;
    private const int Small = CoordinationLimits.SmallValueBytes;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task New_store_is_large_after_its_first_write()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");

        await WriteAsync(cluster, "a", "small", size: 1);
        Assert.True((await UsageAsync(cluster, "a", static _ => true)).IsLarge);

        await WriteAsync(cluster, "a", "large", MiB);
        Assert.Equal(MiB, (await cluster.RunAsync(cluster["a"].Store.GetAsync("large0", Token), Token))!.Value.Size);
    }

    [Fact]
    public void Each_write_spares_the_entries_of_the_application() => Assert.True(new StoreTransaction().Delete("key").Build().SparesOwnEntries);

    [Fact]
    public async Task Own_entries_in_the_prefix_of_the_cache_outgrow_it_on_all_voters()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        var expiring = new SetOptions { TimeToLive = TimeSpan.FromHours(1) };
        await cluster.RunAsync(
            Task.WhenAll(Enumerable.Range(0, 6).Select(i => cluster["a"].Store.SetAsync($"cache/{i}", new byte[MiB], expiring, Token))),
            Token);

        foreach (var name in cluster.Nodes.Keys)
        {
            await UsageAsync(cluster, name, static usage => usage.Shares.Any(static share => share is { Name: "application", Size: > 6 * MiB }));
            await WriteAsync(cluster, name, "other", Small);
            Assert.Equal(6, (await cluster.RunAsync(cluster[name].Store.ListAsync("cache/", Token), Token)).Count);
        }
    }

    [Fact]
    public async Task Client_commits_the_largest_transaction_to_three_voters()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        var client = await cluster.AddAsync("client", static options => options.Client = true, Token);
        var sizes = new[] { MiB, MiB, StoreTransaction.MaxSize - (2 * MiB) - (3 * (1 + CoordinationLimits.Overhead)) };

        Assert.True(await cluster.RunAsync(
            client.Store.CommitAsync(three => three.Set("x", new byte[sizes[0]]).Set("y", new byte[sizes[1]]).Set("z", new byte[sizes[2]]), Token), Token));

        Assert.Equal(sizes, (await cluster.RunAsync(cluster["c"].Store.ListAsync(cancellationToken: Token), Token)).Select(static entry => entry.Value.Size));
    }

    [Fact]
    public async Task Locks_have_room_beside_megabytes_of_entries()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        await WriteAsync(cluster, "a", "small", Small, count: 43);

        for (var i = 0; i < 600; i++)
        {
            await cluster.RunAsync(cluster["a"].Locks.AcquireAsync($"{i}".PadRight(512), cancellationToken: Token), Token);
        }

        Assert.True((await UsageAsync(cluster, "a", static _ => true)).IsLarge);
    }

    [Fact]
    public async Task Nearly_full_share_degrades_every_node_and_shows_in_the_metrics()
    {
        await using var cluster = await MemoryNodes.StartAsync("measured-voter");
        await cluster.AddAsync("measured-reader", static options => options.Table!.Votes = false, Token);
        await WriteAsync(cluster, "measured-voter", "orleans/state/", MiB, count: 42);
        await UsageAsync(cluster, "measured-reader", static usage => usage.Shares.Any(static share => share is { Name: "grain-state", Percent: 79 }));
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(cluster, "measured-reader")).Status);

        await WriteAsync(cluster, "measured-voter", "orleans/state/more", MiB);
        await UsageAsync(cluster, "measured-reader", static usage => usage.Warning != "");

        foreach (var name in cluster.Nodes.Keys)
        {
            var health = await CheckAsync(cluster, name);
            Assert.Equal(HealthStatus.Degraded, health.Status);
            Assert.Contains("share 'grain-state' is 81 % full", health.Description, StringComparison.Ordinal);
            Assert.InRange(Measure(cluster[name], "gossip.store.size", "grain-state"), 43 * MiB, (43 * MiB) + UsageAnnouncement.Step);
            Assert.Equal(53 * MiB, Measure(cluster[name], "gossip.store.max.size", "grain-state"));
        }

        var cache = new StoreCache(cluster["measured-voter"].Store.Unrestricted, cluster.Time);
        for (var i = 0; i < 5; i++)
        {
            await cluster.RunAsync(cache.SetAsync($"{i}", new byte[MiB - 24], new(), Token), Token);
        }

        Assert.Equal(2, Measure(cluster["measured-voter"], "gossip.store.evictions", share: null));
    }

    private static async Task WriteAsync(GossipTestCluster cluster, string node, string prefix, int size, int count = 1)
    {
        var value = new byte[size];
        for (var i = 0; i < count; i++)
        {
            await cluster.RunAsync(cluster[node].Store.Unrestricted.SetAsync($"{prefix}{i}", value, Token), Token);
        }
    }

    private static async Task<StoreUsage> UsageAsync(GossipTestCluster cluster, string node, Func<StoreUsage, bool> condition)
    {
        await cluster.UntilAsync(() => cluster[node].Coordination.Monitor.Usage is { } usage && condition(usage), cancellationToken: Token);
        return (await cluster.RunAsync(cluster[node].GetTableStatusAsync(Token), Token)).StoreUsage!;
    }

    private static Task<HealthCheckResult> CheckAsync(GossipTestCluster cluster, string node) =>
        cluster.RunAsync(new GossipHealthCheck(cluster[node]).CheckHealthAsync(new HealthCheckContext(), Token), Token);

    private static long Measure(GossipNode node, string metric, string? share)
    {
        List<long> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == metric)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) =>
        {
            var labels = tags.ToArray().ToDictionary();
            if (Equals(labels["gossip.node"], node.View.Local.Name) && Equals(labels.GetValueOrDefault("gossip.share"), share))
            {
                values.Add(value);
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return Assert.Single(values);
    }
}
