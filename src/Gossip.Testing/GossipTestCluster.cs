using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Gossip.Paxos;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Testing;

/// <summary>
/// A cluster for tests: real nodes that run in this process on an in-memory network, without sockets. The cluster has a virtual clock, which normally
/// follows real time. While an asynchronous method of this class is running, the clock is fast-forwarded, so long timeouts pass quickly. Thread-safe.
/// </summary>
/// <example>
/// <code>
/// await using var cluster = await GossipTestCluster.StartAsync("a", "b", "c");
/// await cluster.KillAsync("b");
/// await cluster.UntilAsync(() => cluster["a"].View.Find(cluster.IdOf("b"))?.State == MemberState.Dead);
/// </code>
/// </example>
public sealed class GossipTestCluster : IAsyncDisposable
{
    /// <summary>The default time limit of <see cref="UntilAsync"/>, in virtual time.</summary>
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(10);

    private static int _clusterCount;

    private readonly InMemoryNetwork _network = new();
    private readonly IClusterTime _time;
    private readonly Action<GossipOptions>? _configure;
    private readonly ILoggerFactory? _loggerFactory;
    private readonly ConcurrentDictionary<string, GossipNode> _nodes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<GossipNode, bool> _stopping = [];
    private readonly ConcurrentDictionary<string, NodeEndpoint> _endpoints = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, NodeId> _ids = new(StringComparer.Ordinal);
    private readonly string[] _initialNames;

    // Node ids depend on the cluster name. A unique name keeps the ids, and thus the metrics, of different test clusters apart.
    private readonly string _name = string.Create(CultureInfo.InvariantCulture, $"test-{Interlocked.Increment(ref _clusterCount)}");
    private int _lastAddressNumber;

    private GossipTestCluster(string[] names, Action<GossipOptions>? configure, ILoggerFactory? loggerFactory, IClusterTime? time)
    {
        _initialNames = names;
        _configure = configure;
        _loggerFactory = loggerFactory;
        _time = time ?? new ClusterTime(_network, _nodes.Select(static pair => pair.Value).Concat(_stopping.Select(static pair => pair.Key)));
    }

    /// <summary>Gets the clock of the cluster, for code under test that takes a <see cref="TimeProvider"/>.</summary>
    public TimeProvider Time => _time.Clock;

    /// <summary>Gets the running nodes by their names.</summary>
    public IReadOnlyDictionary<string, GossipNode> Nodes => _nodes;

    /// <summary>
    /// The fraction of datagrams that the network drops, from 0 to 1. Probes and best-effort messages use datagrams. Reliable messages, streams and
    /// the table use connections, which are not affected. If nearly all datagrams are lost for some seconds, nodes fall back to connections. Default: 0.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is below 0 or above 1.</exception>
    public double Loss
    {
        get => _network.DropRate;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, 1);
            _network.DropRate = value;
        }
    }

    /// <summary>Gets a running node.</summary>
    /// <param name="name">The name of the node.</param>
    /// <exception cref="ArgumentException">No node with this name is running.</exception>
    public GossipNode this[string name] => _nodes.TryGetValue(name, out var node) ? node : throw UnknownNodeError(name);

    /// <summary>Gets the identity of a node, even after it has been killed or stopped.</summary>
    /// <param name="name">The name of the node.</param>
    /// <returns>The identity.</returns>
    /// <exception cref="ArgumentException">The cluster never had a node with this name.</exception>
    public NodeId IdOf(string name) => _ids.TryGetValue(name, out var id) ? id : throw UnknownNodeError(name);

    /// <summary>Starts a cluster, and waits until its nodes know each other and the cluster's table is available.</summary>
    /// <param name="names">The names of the initial nodes.</param>
    /// <returns>The cluster.</returns>
    public static Task<GossipTestCluster> StartAsync(params string[] names) => StartAsync(names, null);

    /// <summary>Starts a cluster, and waits until its nodes know each other and the cluster's table is available.</summary>
    /// <param name="names">The names of the initial nodes.</param>
    /// <param name="configure">
    /// Configures each node's options, for example to register message types. When the delegate runs, <see cref="GossipOptions.NodeId"/> is the node's name,
    /// and the address and seeds are already set.
    /// </param>
    /// <param name="loggerFactory">The logger factory for all nodes. If null (the default), nothing is logged.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <returns>The cluster.</returns>
    /// <exception cref="GossipOptionsException">An option is not valid.</exception>
    /// <exception cref="ArgumentException">A name is empty, or occurs twice.</exception>
    public static Task<GossipTestCluster> StartAsync(
        IEnumerable<string> names, Action<GossipOptions>? configure, ILoggerFactory? loggerFactory = null, CancellationToken cancellationToken = default) =>
        StartAsync(names, configure, loggerFactory, time: null, cancellationToken);

    /// <summary>The library's own tests give the time, because they own the thread pool, and so know exactly when the nodes are idle.</summary>
    internal static async Task<GossipTestCluster> StartAsync(
        IEnumerable<string> names, Action<GossipOptions>? configure, ILoggerFactory? loggerFactory, IClusterTime? time, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(names);
        var cluster = new GossipTestCluster([.. names], configure, loggerFactory, time);
        try
        {
            foreach (var name in cluster._initialNames)
            {
                cluster.AssignEndpoint(name);
            }

            await cluster.RunAsync(Task.WhenAll(cluster._initialNames.Select(name => cluster.StartNodeAsync(name, null, cancellationToken))), cancellationToken)
                .ConfigureAwait(false);
            await cluster.WaitUntilReadyAsync(cancellationToken).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Starts a new node, or restarts one that was killed or stopped. A restarted node keeps its <see cref="NodeId"/> and gets a new generation.
    /// </summary>
    /// <param name="name">The name of the node.</param>
    /// <param name="configure">Configures this node's options. It runs after the delegate that was passed to <c>StartAsync</c>.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <returns>
    /// The node, once it has joined the cluster or has tried all its seeds. The seeds are the cluster's initial nodes (at most 64), not those added
    /// later.
    /// </returns>
    /// <exception cref="ArgumentException">The name is empty, or a node with this name is already running.</exception>
    public Task<GossipNode> AddAsync(string name, Action<GossipOptions>? configure = null, CancellationToken cancellationToken = default)
    {
        if (!_endpoints.ContainsKey(name))
        {
            AssignEndpoint(name);
        }
        else if (_nodes.ContainsKey(name))
        {
            throw DuplicateNodeError(name);
        }

        return RunAsync(StartNodeAsync(name, configure, cancellationToken), cancellationToken);
    }

    /// <summary>Kills a node, as if its process had crashed. The other nodes are not told, and have to detect the failure.</summary>
    /// <param name="name">The name of the node.</param>
    /// <returns>A task that completes when all of the node's work has stopped.</returns>
    /// <exception cref="ArgumentException">No node with this name is running.</exception>
    public Task KillAsync(string name)
    {
        var node = Remove(name);
        _network.SimulateCrash(_endpoints[name]);
        return RunStopAsync(node, new CancellationToken(canceled: true));
    }

    /// <summary>Shuts a node down gracefully, as <see cref="GossipNode.StopAsync"/> does.</summary>
    /// <param name="name">The name of the node.</param>
    /// <returns>A task that completes when the node has stopped.</returns>
    /// <exception cref="ArgumentException">No node with this name is running.</exception>
    public Task StopAsync(string name) => RunStopAsync(Remove(name), CancellationToken.None);

    /// <summary>Cuts a node off from all other nodes until <see cref="Heal"/> is called. Nodes that are added later can still reach it.</summary>
    /// <param name="name">The name of the node.</param>
    /// <exception cref="ArgumentException">The cluster never had a node with this name.</exception>
    public void Cut(string name) => Cut([name]);

    /// <summary>Cuts the link between two nodes until <see cref="Heal"/> is called.</summary>
    /// <param name="one">The name of a node.</param>
    /// <param name="other">The name of the other one.</param>
    /// <exception cref="ArgumentException">The cluster never had a node with one of the names.</exception>
    public void Cut(string one, string other) => _network.Cut(EndpointOf(one), EndpointOf(other));

    /// <summary>
    /// Partitions the network between the given nodes and all others until <see cref="Heal"/> is called. Nodes that are added later can reach both
    /// sides.
    /// </summary>
    /// <param name="names">The names of the nodes on one side.</param>
    /// <exception cref="ArgumentException">The cluster never had a node with one of the names.</exception>
    public void Cut(IEnumerable<string> names)
    {
        ArgumentNullException.ThrowIfNull(names);
        var side = names.Select(EndpointOf).ToHashSet();
        foreach (var endpoint in _endpoints.Values.Where(endpoint => !side.Contains(endpoint)))
        {
            foreach (var inside in side)
            {
                _network.Cut(inside, endpoint);
            }
        }
    }

    /// <summary>Repairs all cut links.</summary>
    public void Heal() => _network.HealAll();

    /// <summary>Fast-forwards the cluster's clock, as quickly as the nodes can keep up.</summary>
    /// <param name="time">The amount of virtual time to advance.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A task that completes when the time has passed.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="time"/> is negative.</exception>
    public Task AdvanceAsync(TimeSpan time, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        return _time.RunAsync(time, static () => false, cancellationToken);
    }

    /// <summary>Fast-forwards the cluster's clock, as quickly as the nodes can keep up, until a condition is true.</summary>
    /// <param name="condition">The condition. It is called often, from any thread.</param>
    /// <param name="within">The time limit, in virtual time. Default: 10 minutes.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A task that completes when the condition is true.</returns>
    /// <exception cref="TimeoutException">The condition did not become true. The message contains what each node sees.</exception>
    public async Task UntilAsync(Func<bool> condition, TimeSpan? within = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        var timeout = within ?? DefaultTimeout;
        if (!await _time.RunAsync(timeout, condition, cancellationToken).ConfigureAwait(false))
        {
            throw new TimeoutException(
                string.Create(
                    CultureInfo.InvariantCulture, $"The condition was not true within {timeout.TotalSeconds:0.#} s of the cluster's time. {Describe()}"));
        }
    }

    /// <summary>Fast-forwards the cluster's clock, as quickly as the nodes can keep up, until a task completes.</summary>
    /// <param name="task">The task, for example a request to a node that was killed.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A task with the outcome of <paramref name="task"/>.</returns>
    public async Task RunAsync(Task task, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(task);
        await _time.RunAsync(Timeout.InfiniteTimeSpan, () => task.IsCompleted, cancellationToken).ConfigureAwait(false);
        await task.ConfigureAwait(false);
    }

    /// <summary>Fast-forwards the cluster's clock, as quickly as the nodes can keep up, until a task completes.</summary>
    /// <typeparam name="T">The type of the result.</typeparam>
    /// <param name="task">The task, for example a request to a node that was killed.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A task with the outcome of <paramref name="task"/>.</returns>
    public async Task<T> RunAsync<T>(Task<T> task, CancellationToken cancellationToken = default)
    {
        await RunAsync((Task)task, cancellationToken).ConfigureAwait(false);
        return await task.ConfigureAwait(false);
    }

    /// <summary>Kills all nodes.</summary>
    /// <returns>A task that completes when all nodes and the clock have stopped.</returns>
    public async ValueTask DisposeAsync()
    {
        foreach (var endpoint in _endpoints.Values)
        {
            _network.SimulateCrash(endpoint);
        }

        await RunAsync(Task.WhenAll(_nodes.Values.Select(static node => node.StopAsync(new CancellationToken(canceled: true))))).ConfigureAwait(false);
        _nodes.Clear();
        await _time.DisposeAsync().ConfigureAwait(false);
    }

    private static ArgumentException DuplicateNodeError(string name) =>
        new($"The cluster already has a node '{name}'. Choose another name, or call KillAsync or StopAsync first.", nameof(name));

    private async Task<GossipNode> StartNodeAsync(string name, Action<GossipOptions>? configure, CancellationToken cancellationToken)
    {
        var options = new GossipOptions
        {
            ClusterName = _name,
            NodeId = name,
            Network = _network,
            BindAddress = _endpoints[name].ToString(),
            AllowPlaintext = true,
            Table = new TableOptions(),
        };
        foreach (var seedName in _initialNames.Take(Configuration.MaxBootstrapNodes)) // the seeds create the first table, so their number is limited
        {
            options.Seeds.Add(_endpoints[seedName].ToString());
        }

        _configure?.Invoke(options);
        configure?.Invoke(options);
        var node = GossipNode.Create(options, _loggerFactory, Time);
        node.Messages.Service.Silos.MembersStandForSilos = true;
        if (!_nodes.TryAdd(name, node))
        {
            throw DuplicateNodeError(name);
        }

        try
        {
            await node.StartAsync(cancellationToken).ConfigureAwait(false);
            _ids[name] = node.Id;
            return node;
        }
        catch
        {
            _nodes.TryRemove(name, out _);
            throw;
        }
    }

    /// <summary>Waits until all nodes know all members, and the table has a majority.</summary>
    private async Task WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        await UntilAsync(
            () => _nodes.Values.All(node => _nodes.Values.All(other => other.Options.Client || node.View.Find(other.Id)?.State == MemberState.Alive)),
            null,
            cancellationToken).ConfigureAwait(false);
        var voters = _nodes.Values.Where(static node => node.Options is { Client: false, Table.Votes: true }).ToArray();
        if (voters.Length > 0)
        {
            await RunAsync(WaitForQuorumAsync(), cancellationToken).ConfigureAwait(false);
        }

        async Task WaitForQuorumAsync()
        {
            while (!(await voters[0].GetTableStatusAsync(cancellationToken).ConfigureAwait(false)).HasQuorum)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), Time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Assigns a private IP address to a new node. The address exists only in the in-memory network.</summary>
    private void AssignEndpoint(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        var number = Interlocked.Increment(ref _lastAddressNumber);
        if (!_endpoints.TryAdd(name, NodeEndpoint.From(new IPAddress([10, 0, (byte)(number >> 8), (byte)number]), GossipAddress.DefaultPort)))
        {
            throw DuplicateNodeError(name);
        }
    }

    private NodeEndpoint EndpointOf(string name) => _endpoints.TryGetValue(name, out var endpoint) ? endpoint : throw UnknownNodeError(name);

    /// <summary>Stops a node that is no longer listed. The clock still waits for its work, such as a last write to its disk.</summary>
    private async Task RunStopAsync(GossipNode node, CancellationToken deadline)
    {
        _stopping[node] = true;
        try
        {
            await RunAsync(node.StopAsync(deadline), CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            _stopping.TryRemove(node, out _);
        }
    }

    private GossipNode Remove(string name) => _nodes.TryRemove(name, out var node) ? node : throw UnknownNodeError(name);

    private ArgumentException UnknownNodeError(string name) =>
        new($"The cluster has no node '{name}'. Its running nodes are {string.Join(", ", _nodes.Keys.Order(StringComparer.Ordinal))}.", nameof(name));

    private string Describe() =>
        string.Join(' ', _nodes.OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key} sees {DescribeView(pair.Value.View)}."));

    private string DescribeView(ClusterView view) => string.Join(
        ", ", _ids.OrderBy(static id => id.Key, StringComparer.Ordinal).Select(id => $"{id.Key} {view.Find(id.Value)?.State.ToString() ?? "unknown"}"));
}
