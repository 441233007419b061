using System.Diagnostics.Metrics;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Some nodes on one network that all see each other, and one clock for all.</summary>
internal sealed class MessagingCluster
{
    public const int Type = 300;

    private const int FirstPort = 10_000;

    /// <summary>A far timer is approached in steps, because a real thread may be about to set a nearer one, such as that of the next attempt.</summary>
    private static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(1);

    /// <summary>Null in virtual time, where the only thread shows whether work is left.</summary>
    private readonly TestThreads? _threads = VirtualRun.Current is null ? TestThreads.OfThisTest() : null;

    private long _version;

    public MessagingCluster(int seed = 1) => Network = new TestNetwork(seed);

    public TestClock Clock { get; } = new();

    public TestNetwork Network { get; }

    public List<TestNode> Nodes { get; } = [];

    /// <summary>The features of the nodes that are added.</summary>
    /// <summary>Whether the nodes that are added have the defaults of a silo.</summary>
    public bool HasOrleans { get; set; }

    /// <summary>Creates some nodes.</summary>
    public static MessagingCluster Of(int count, int seed = 1, MessagingOptions? options = null)
    {
        var cluster = new MessagingCluster(seed);
        for (var i = 0; i < count; i++)
        {
            cluster.Add([], options);
        }

        return cluster;
    }

    public TestNode Add(string[] tags, MessagingOptions? options = null)
    {
        var number = Nodes.Count + 1;
        return Add(new NodeInstance(new NodeId((UInt128)(uint)number), 7), number, tags, options);
    }

    /// <summary>Starts the next generation of a node. Others see it after <see cref="Publish"/>.</summary>
    public TestNode Restart(TestNode node)
    {
        Network.Leave(node);
        Nodes.Remove(node);
        var next = node.Self with { Generation = node.Self.Generation + 1 };
        var restarted = new TestNode(this, Network, next, node.LocalEndpoint, [.. node.Tags], null);
        Nodes.Add(restarted);
        restarted.See(++_version, Nodes);
        return restarted;
    }

    /// <summary>Shows every node the members as they are.</summary>
    public void Publish()
    {
        _version++;
        foreach (var node in Nodes)
        {
            node.See(_version, Nodes);
        }
    }

    /// <summary>The meter of all nodes, or null if the test reads no metrics.</summary>
    public Meter? Meter { get; init; }

    /// <summary>How long a disposal waits for running calls. Most tests leave a handler hanging when they end.</summary>
    public TimeSpan StopTimeout { get; init; }

    /// <summary>Whether the clock stands still, so that no timer adds packets however slow the machine is.</summary>
    public bool HoldsTime { get; set; }

    /// <summary>Carries packets, and moves the clock when nothing else can happen, until a task ends.</summary>
    public async Task<T> Run<T>(Task<T> task)
    {
        await RunUntil(() => task.IsCompleted);
        return await task;
    }

    public async Task Run(Task task)
    {
        await RunUntil(() => task.IsCompleted);
        await task;
    }

    /// <summary>
    /// Ends the faults of the network after a second. The order of threads decides which packets are lost, and a few losses in a row would use up the
    /// fixed timeout of a posted message.
    /// </summary>
    public async Task RunWithBriefFaultsUntil(Func<bool> condition)
    {
        var start = Clock.GetTimestamp();
        await RunUntil(() => condition() || Clock.GetElapsedTime(start) >= TimeSpan.FromSeconds(1));
        Network.Faults = new Faults();
        await RunUntil(condition);
    }

    public Task RunUntil(Func<bool> condition) => _threads is null ? RunAloneAsync(condition) : RunBesideThreadsAsync(_threads, condition);

    private async Task RunAloneAsync(Func<bool> condition)
    {
        var pool = VirtualRun.Current!.Clock;
        while (!condition())
        {
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            if (TryCarry())
            {
                continue;
            }

            await pool.WhenQuietAsync();
            if (!condition() && !TryCarry())
            {
                Assert.False(HoldsTime, "The condition waits for the clock, which this test holds.");
                Clock.AdvanceToNext(LongestStep);
            }
        }
    }

    /// <summary>For the tests whose subject is threads. It can only guess when the nodes are idle.</summary>
    private async Task RunBesideThreadsAsync(TestThreads threads, Func<bool> condition)
    {
        const int BusyWaits = 200; // a handler may block its thread on purpose
        const int IdleWaits = 3; // a thread shows no work between taking it from the pool and beginning it
        var (idle, busy) = (0, 0);
        while (true)
        {
            // First, so that the checks below see all that another thread did before it ended.
            var hasHandlers = Nodes.Any(static node => node.Messages.Service.RunningHandlers > node.Hanging);
            var isBusy = Network.IsEmpty
                && (Nodes.Any(static node => node.Messages.Service.IsBusy || node.Messages.Service.IsResumingCallers) || threads.HasOtherWork);
            if (condition())
            {
                return;
            }

            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            if (TryCarry())
            {
                (idle, busy) = (0, 0);
                continue;
            }

            // Time stands still until handlers have ended, except those that are meant to hang.
            if (HoldsTime || hasHandlers || (isBusy ? busy++ < BusyWaits : idle++ < IdleWaits))
            {
                await TestThreads.PauseAsync(TestContext.Current.CancellationToken);
                continue;
            }

            Clock.AdvanceToNext(LongestStep);
            (idle, busy) = (IdleWaits - 1, 0);
        }
    }

    private bool TryCarry() => Nodes.Any(static node => node.DoDeferred()) || Network.Step();

    private TestNode Add(NodeInstance instance, int number, string[] tags, MessagingOptions? options)
    {
        var node = new TestNode(this, Network, instance, NodeEndpoint.FromIpv4(0x0A000000u + (uint)number, FirstPort), tags, options);
        Nodes.Add(node);
        Publish();
        return node;
    }
}
