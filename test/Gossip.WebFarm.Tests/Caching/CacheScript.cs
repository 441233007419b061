using System.Diagnostics.Metrics;
using System.Text;
using Gossip.Caching;
using Gossip.Testing;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

/// <summary>Gives the nodes of a <see cref="GossipTestCluster"/> a cache, in virtual time.</summary>
internal sealed class CacheScript(GossipTestCluster cluster, GossipCacheOptions options) : IAsyncDisposable
{

    private readonly SortedDictionary<string, CacheNode> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HybridCache> _hybrids = [];
    private readonly List<ServiceProvider> _containers = [];
    private readonly Meter _meter = new("cache-script");

    public GossipTestCluster Cluster => cluster;

    public IReadOnlyDictionary<string, CacheNode> Nodes => _nodes;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public IBufferDistributedCache this[string name] => new GossipDistributedCache(_nodes[name].Cache, cluster.Time);

    public static async Task<CacheScript> StartAsync(string names, GossipCacheOptions? options = null)
    {
        var script = new CacheScript(await MemoryNodes.StartAsync([.. names.Select(static name => $"{name}")]), options ?? new());
        foreach (var name in script.Cluster.Nodes.Keys)
        {
            script.Attach(name);
        }

        await script.SettledAsync();
        return script;
    }

    public HybridCache Hybrid(string name) => _hybrids[name];

    /// <summary>Builds a further container with <see cref="HybridCache"/> for a node.</summary>
    public ServiceProvider Services(string name, Action<IServiceCollection>? configure = null)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton(_nodes[name].Cache).AddSingleton(Options.Create(options));
        configure?.Invoke(services);
        HybridRegistration.Add(services);
        _containers.Add(services.BuildServiceProvider());
        return _containers[^1];
    }

    public static bool IsSettled(CacheNode node, int nodes, int copies) => node.Manager.Leased?.Table is { } table && table.Members.Length == nodes
        && table.Partitions.All(partition => partition.Readers == partition.Writers && PartitionTable.CountOf(partition.Readers) == Math.Min(nodes, copies));

    /// <param name="name">The node.</param>
    /// <param name="clockError">How far the node's wall clock is ahead.</param>
    /// <param name="configure">Changes the node's options.</param>
    public async Task AddAsync(string name, TimeSpan clockError = default, Action<GossipOptions>? configure = null)
    {
        await cluster.AddAsync(name, configure, Token);
        Attach(name, clockError);
        await cluster.UntilAsync(() => _nodes[name].Manager.Leased?.Table.Members.Length == _nodes.Count, cancellationToken: Token);
    }

    /// <summary>Adds a node that cannot reach another one.</summary>
    public async Task AddBehindCutAsync(string name, string unreachable)
    {
        var adding = cluster.AddAsync(name, cancellationToken: Token);
        cluster.Cut(name, unreachable);
        await adding;
        Attach(name);
    }

    public async Task KillAsync(string name)
    {
        await cluster.KillAsync(name);
        Detach(name);
    }

    public async Task StopAsync(string name)
    {
        await cluster.RunAsync(_nodes[name].StoppingAsync(Token), Token);
        await cluster.StopAsync(name);
        Detach(name);
    }

    /// <summary>Waits until some nodes, by default all, are the whole cache for each other, and have handed over.</summary>
    public Task SettledAsync(params string[] names) => cluster.UntilAsync(
        () => (names.Length > 0 ? names : [.. _nodes.Keys]) is var side
            && side.All(name => IsSettled(_nodes[name], side.Length, options.Copies)),
        cancellationToken: Token);

    public Task SetAsync(string node, string key, string value, DistributedCacheEntryOptions? entry = null) =>
        cluster.RunAsync(this[node].SetStringAsync(key, value, entry ?? new(), Token), Token);

    public async Task<string?> GetAsync(string node, string key) =>
        await cluster.RunAsync(this[node].GetAsync(key, Token), Token) is { } bytes ? Encoding.UTF8.GetString(bytes) : null;

    /// <summary>Writes the keys 0, 1, 2 and so on, each with itself as the value.</summary>
    public Task FillAsync(string node, int count) =>
        cluster.RunAsync(Parallel.ForAsync(0, count, Token, async (i, token) => await this[node].SetStringAsync($"{i}", $"{i}", token)), Token);

    /// <summary>Counts the keys of <see cref="FillAsync"/> that a node reads with their value.</summary>
    public async Task<int> CountAsync(string node, int count) =>
        (await cluster.RunAsync(Task.WhenAll(Enumerable.Range(0, count).Select(async i => await this[node].GetStringAsync($"{i}", Token) == $"{i}")), Token))
            .Count(static isFound => isFound);

    public async ValueTask DisposeAsync()
    {
        _nodes.Keys.ToList().ForEach(Detach);
        _containers.ForEach(static container => container.Dispose());
        _meter.Dispose();
        await cluster.DisposeAsync();
    }

    private void Attach(string name, TimeSpan clockError = default)
    {
        var time = new WrongClock(cluster.Time, clockError);
        _nodes[name] = new CacheNode(cluster[name], options, application: "", long.MaxValue, _meter, NullLogger.Instance, time);
        _hybrids[name] = Services(name).GetRequiredService<HybridCache>();
    }

    private void Detach(string name)
    {
        _nodes[name].Dispose();
        _nodes.Remove(name);
    }

    private sealed class WrongClock(TimeProvider time, TimeSpan error) : TimeProvider
    {
        public override long TimestampFrequency => time.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + error;

        public override long GetTimestamp() => time.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            time.CreateTimer(callback, state, dueTime, period);
    }
}
