using System.Globalization;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Logging;
using Samples;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>
/// The harness for whole nodes, in a cluster of their own. It owns the nodes, the hosts that they run in and their directories. They have sockets on
/// loopback, or in a <see cref="VirtualRun"/> its network and clock. Thread-safe.
/// </summary>
/// <param name="configureAll">Changes the options of every node.</param>
internal sealed class LocalCluster(Action<GossipOptions>? configureAll = null) : IAsyncDisposable
{
    public const string AnyPort = "127.0.0.1:0";

    private const int FirstVirtualPort = 10_000;

    private static readonly TimeSpan KillPause = TimeSpan.FromMilliseconds(50);
    private static int _count;

    private readonly List<(GossipNode Node, IAsyncDisposable Host)> _nodes = [];
    private readonly Lazy<DirectoryInfo> _directory = new(static () => Directory.CreateTempSubdirectory("gossip-cluster-"));
    private Task _killing = Task.CompletedTask;
    private volatile bool _isEnding;

    public string Name { get; init; } = NewName();

    /// <summary>Whether the nodes end without an orderly stop, which would wait for held locks and for other voters.</summary>
    public bool StopsAtOnce { get; init; }

    /// <summary>The number of coordinators that <see cref="KeepKillingCoordinator"/> has killed.</summary>
    public int Kills { get; private set; }

    /// <summary>The nodes that were added and not killed, in that order.</summary>
    public IEnumerable<GossipNode> Nodes => Snapshot().Select(static entry => entry.Node);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static ClusterMember Unknown { get; } = new()
    {
        Instance = default,
        Address = new System.Net.IPEndPoint(0, 0),
        State = MemberState.Joining,
        Incarnation = 0,
        IsLocal = false,
    };

    public GossipNode this[Index index] => Snapshot()[index].Node;

    /// <summary>Creates a cluster name that differs from that of every other test, in other processes too.</summary>
    public static string NewName() =>
        VirtualRun.Current?.NewName() ?? string.Create(CultureInfo.InvariantCulture, $"test-{Environment.ProcessId}-{Interlocked.Increment(ref _count)}");

    /// <summary>Creates an address that no other test gets, not even after its node has ended. So another node can start there.</summary>
    public static string NewAddress() =>
        string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{FirstVirtualPort + VirtualRun.Current?.NextNumber() ?? FreePorts.FindConsecutive(1)}");

    public static string Address(GossipNode node) => node.View.Local.Address.ToString();

    /// <summary>Starts nodes, and waits until they know each other.</summary>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="profile">The timing.</param>
    public static Task<LocalCluster> StartAsync(int nodes, GossipProfile profile = GossipProfile.Local) =>
        new LocalCluster().SetUpAsync(cluster => cluster.FormAsync(nodes, options => options.Profile = profile));

    /// <summary>Gets a node in the view of another one, or <see cref="Unknown"/> until its present generation is known there.</summary>
    public static ClusterMember Sees(GossipNode node, GossipNode other) =>
        node.View.Find(other.Id) is { } member && member.Instance == other.Instance ? member : Unknown;

    /// <summary>Waits until each of some nodes sees the others as alive.</summary>
    public static Task FormedAsync(GossipNode first, params GossipNode[] others) => Awaiting.UntilAsync(() => AreFormed([first, .. others]));

    /// <summary>Sets the address and the timing of a node whose options belong to its host.</summary>
    public static void SetDefaults(GossipOptions options)
    {
        (options.BindAddress, options.Profile, options.SilenceTimeout) = (NewAddress(), GossipProfile.Local, Awaiting.Silence);
        if (VirtualRun.Current is { } run)
        {
            (options.Network, options.Machine) = (run.Network, run.NewMachine());
        }
    }

    /// <summary>Runs the first steps of a test, and ends the cluster if they fail.</summary>
    public async Task<LocalCluster> SetUpAsync(Func<LocalCluster, Task> setUp)
    {
        try
        {
            await setUp(this);
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    public GossipOptions Options(Action<GossipOptions>? configure = null)
    {
        var options = new GossipOptions { ClusterName = Name };
        SetDefaults(options);
        configureAll?.Invoke(options);
        configure?.Invoke(options);
        return options;
    }

    /// <summary>Makes all running nodes the seeds of a new one.</summary>
    public void AddSeeds(GossipOptions options)
    {
        foreach (var node in Nodes.Where(static node => node.State == GossipNodeState.Running && !node.Options.Client))
        {
            options.Seeds.Add(Address(node));
        }
    }

    /// <summary>Gets the path of a data directory, which is deleted with the cluster.</summary>
    public string DirectoryOf(object node) => Path.Combine(_directory.Value.FullName, $"{node}");

    /// <summary>Starts a node that joins through the first one.</summary>
    public Task<GossipNode> AddAsync(Action<GossipOptions>? configure = null, ILoggerFactory? logs = null)
    {
        var options = Options(configure);
        if (Nodes.FirstOrDefault() is { } first)
        {
            options.Seeds.Add(Address(first));
        }

        return AddAsync(options, logs);
    }

    /// <summary>Starts a node that has only the seeds which the test gives it.</summary>
    public Task<GossipNode> AddAloneAsync(Action<GossipOptions>? configure = null, ILoggerFactory? logs = null) => AddAsync(Options(configure), logs);

    public Task<GossipNode> AddAsync(GossipOptions options, ILoggerFactory? logs = null) => AddAsync(options, null, Token, logs);

    public async Task<GossipNode> AddAsync(GossipOptions options, TimeProvider? time, CancellationToken token, ILoggerFactory? logs = null) =>
        Adopt(await GossipNode.StartAsync(options, logs ?? new TestLog(options.BindAddress), time, token));

    /// <summary>Starts a node that joins through another, and waits until the two know each other.</summary>
    public async Task<GossipNode> JoinAsync(GossipNode seed, Action<GossipOptions>? configure = null, ILoggerFactory? logs = null)
    {
        var options = Options(configure);
        options.Seeds.Add(Address(seed));
        var node = await AddAsync(options, logs);
        await FormedAsync(seed, node);
        return node;
    }

    /// <summary>Starts some nodes, and waits until all nodes know each other.</summary>
    public async Task FormAsync(int nodes, Action<GossipOptions>? configure = null, ILoggerFactory? logs = null)
    {
        for (var i = 0; i < nodes; i++)
        {
            await AddAsync(configure, logs);
        }

        await FormedAsync();
    }

    /// <summary>Takes over a node that the test has created, alone or in a host such as a container of services.</summary>
    public GossipNode Adopt(GossipNode node, IAsyncDisposable? host = null)
    {
        lock (_nodes)
        {
            _nodes.Add((node, host ?? node));
        }

        return node;
    }

    /// <summary>Gets the hosts of one kind, of the nodes that were not killed.</summary>
    public T[] Hosts<T>() => [.. Snapshot().Select(static entry => entry.Host).OfType<T>()];

    /// <summary>Waits until every node sees every other as alive.</summary>
    public Task FormedAsync() => Awaiting.UntilAsync(() => AreFormed([.. Nodes]));

    public Task UntilAllAsync(Func<GossipNode, bool> condition) => Awaiting.UntilAsync(() => Nodes.All(condition));

    /// <summary>Waits until no node has anything left to pass on.</summary>
    public async Task QuietAsync()
    {
        foreach (var node in Nodes)
        {
            await Awaiting.UntilAsync(async () => await node.RuntimeOrNull!.Pump.CallAsync((engine, _) => engine.SystemRumours.Count, Token) == 0);
        }
    }

    /// <summary>Ends a node as a crash would, without a leave message.</summary>
    public async Task KillAsync(GossipNode node)
    {
        lock (_nodes)
        {
            _nodes.RemoveAll(entry => entry.Node == node);
        }

        await node.RuntimeOrNull!.DisposeAsync();
    }

    /// <summary>Kills the coordinator of the table again and again, until the cluster ends.</summary>
    /// <param name="voters">The voters. A restarted one takes the place of its predecessor.</param>
    /// <param name="restart">Starts the voter with an index again.</param>
    public void KeepKillingCoordinator(GossipNode[] voters, Func<int, Task<GossipNode>> restart) => _killing = Task.Run(async () =>
    {
        while (!_isEnding)
        {
            for (var i = 0; i < voters.Length; i++)
            {
                if (await voters[i].TableOrNull!.Agreement.Pump.InvokeAsync(static (engine, _) => engine.IsLeading, CancellationToken.None))
                {
                    Kills++;
                    await KillAsync(voters[i]);
                    voters[i] = await restart(i);
                }
            }

            await Task.Delay(KillPause, VirtualRun.TimeOfTest, CancellationToken.None);
        }
    });

    /// <summary>Ends the nodes, the latest first, so that each still has its seed when it leaves.</summary>
    public async ValueTask DisposeAsync()
    {
        _isEnding = true;
        await _killing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (StopsAtOnce)
        {
            await Task.WhenAll(Nodes.Select(static node => node.StopAsync(new CancellationToken(canceled: true))));
        }

        foreach (var (_, host) in Enumerable.Reverse(Snapshot()))
        {
            await host.DisposeAsync();
        }

        if (_directory.IsValueCreated && Directory.Exists(_directory.Value.FullName))
        {
            _directory.Value.Delete(recursive: true);
        }

        await _killing;
    }

    private static bool AreFormed(GossipNode[] nodes) => nodes.All(node => nodes.All(other => Sees(node, other).State == MemberState.Alive));

    private (GossipNode Node, IAsyncDisposable Host)[] Snapshot()
    {
        lock (_nodes)
        {
            return [.. _nodes];
        }
    }
}
