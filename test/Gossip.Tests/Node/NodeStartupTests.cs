using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Gossip.Node;
using Gossip.Paxos;
using Gossip.Tests.Discovery.Dns;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>A start that fails or is cancelled releases all that it has opened, at each of its steps.</summary>
[Real]
public sealed class NodeStartupTests : IAsyncDisposable
{
    private readonly FakeDns _emptyDns = new(static (query, _) => [DnsBytes.Reply(query)]);
    private readonly LocalCluster _cluster = new();
    private readonly string _address = LocalCluster.NewAddress();
    private readonly WatchedMeters _meters = new();
    private readonly TaskCompletionSource _isWaiting = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>What the test holds to keep the start from going on.</summary>
    private IDisposable? _obstacle;

    /// <summary>The steps of a start, in their order.</summary>
    public enum StartStep
    {
        ChooseDirectory,
        Bind,
        CreateRuntime,
        OpenTable,
        WriteNote,
        PollProviders,
        SetMetadata,
        Join,
        StartServices,
    }

    public enum Ending
    {
        Failure,
        Cancellation,
        Stop,
    }

    /// <summary>Only a step that waits can be cancelled. The failure of a seed provider does not end a start.</summary>
    public static TheoryData<StartStep, Ending, GossipNodeState> Cases => new()
    {
        { StartStep.ChooseDirectory, Ending.Failure, GossipNodeState.Created },
        { StartStep.ChooseDirectory, Ending.Cancellation, GossipNodeState.Created },
        { StartStep.ChooseDirectory, Ending.Stop, GossipNodeState.Stopped },
        { StartStep.Bind, Ending.Failure, GossipNodeState.Created },
        { StartStep.CreateRuntime, Ending.Failure, GossipNodeState.Created },
        { StartStep.OpenTable, Ending.Failure, GossipNodeState.Stopped },
        { StartStep.OpenTable, Ending.Cancellation, GossipNodeState.Stopped },
        { StartStep.OpenTable, Ending.Stop, GossipNodeState.Stopped },
        { StartStep.WriteNote, Ending.Failure, GossipNodeState.Stopped },
        { StartStep.PollProviders, Ending.Cancellation, GossipNodeState.Stopped },
        { StartStep.PollProviders, Ending.Stop, GossipNodeState.Stopped },
        { StartStep.SetMetadata, Ending.Failure, GossipNodeState.Stopped },
        { StartStep.Join, Ending.Failure, GossipNodeState.Stopped },
        { StartStep.Join, Ending.Cancellation, GossipNodeState.Stopped },
        { StartStep.Join, Ending.Stop, GossipNodeState.Stopped },
        { StartStep.StartServices, Ending.Failure, GossipNodeState.Stopped },
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string DataDirectory => _cluster.DirectoryOf("node");

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Ended_start_releases_port_directory_timers_and_meter(StartStep step, Ending ending, GossipNodeState state)
    {
        var clock = new WatchedClock();
        await using var node = await EndStartAsync(step, ending, clock);

        Assert.Equal(state, node.State);
        AssertPortIsFree();
        AssertDirectoryIsFree();
        await Awaiting.UntilAsync(() => clock.RunningTimers == 0);
        Assert.Equal(state == GossipNodeState.Stopped, _meters.IsDisposed); // a node that can start again keeps its instruments
    }

    /// <summary>A thread, a timer of the system clock, an instrument or a static event that is left would keep the node from being collected.</summary>
    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Ended_start_leaves_nothing_that_holds_the_node(StartStep step, Ending ending, GossipNodeState state)
    {
        var context = await EndStartAndForgetAsync(step, ending, state);

        await Awaiting.UntilAsync(() =>
        {
            GC.Collect();
            return !context.IsAlive;
        });
    }

    public async ValueTask DisposeAsync()
    {
        _obstacle?.Dispose();
        _meters.Dispose();
        await _cluster.DisposeAsync();
        await _emptyDns.DisposeAsync();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private async Task<WeakReference> EndStartAndForgetAsync(StartStep step, Ending ending, GossipNodeState state)
    {
        await using var node = await EndStartAsync(step, ending, TimeProvider.System);
        Assert.Equal(state, node.State);
        return new WeakReference(node.Context);
    }

    /// <summary>Starts a voter with a data directory, and ends its start at a step.</summary>
    private async Task<GossipNode> EndStartAsync(StartStep step, Ending ending, TimeProvider time)
    {
        var options = CreateOptions();
        options.Machine = new SimulatedMachine(time, RandomSeed: 1, static (_, _) => Task.CompletedTask);
        var node = new GossipNode(options, new TestLog(_address), meterFactory: _meters); // first, because it would refuse some of the options below
        var expected = ending == Ending.Failure ? await PrepareFailureAsync(step, options) : typeof(OperationCanceledException);
        var isAtStep = ending == Ending.Failure ? null : await PrepareWaitAsync(step, options);
        using var cancellation = new CancellationTokenSource();

        var start = node.StartAsync(cancellation.Token);
        if (isAtStep is not null)
        {
            await Awaiting.UntilAsync(isAtStep);
            Assert.False(start.IsCompleted);
            await (ending == Ending.Stop ? node.StopAsync(Token) : cancellation.CancelAsync()).InTime();
        }

        Assert.IsAssignableFrom(expected, await Record.ExceptionAsync(() => start.InTime()));
        _obstacle?.Dispose();
        return node;
    }

    private GossipOptions CreateOptions() => _cluster.Options(options =>
    {
        options.BindAddress = _address;
        options.Table = new TableOptions { DataDirectory = DataDirectory, Founding = TableFounding.Single };
    });

    /// <summary>Makes a step fail, and returns the type of its exception.</summary>
    private async Task<Type> PrepareFailureAsync(StartStep step, GossipOptions options)
    {
        switch (step)
        {
            case StartStep.ChooseDirectory:
                await RunOnceAsync();
                options.ServiceId = "another";
                return typeof(TableStoreException);
            case StartStep.Bind:
                _obstacle = new UdpClient(IPEndPoint.Parse(_address));
                return typeof(GossipBindException);
            case StartStep.CreateRuntime:
                options.SeedProviders.Add(new NamelessProvider());
                return typeof(NotSupportedException);
            case StartStep.OpenTable:
                options.Machine = options.Machine! with { DiskDelay = static (_, _) => throw new IOException("The disk has failed.") };
                return typeof(IOException);
            case StartStep.WriteNote:
                BlockFile("replica");
                return typeof(TableStoreException);
            case StartStep.SetMetadata:
                options.Metadata["large"] = new string('x', options.MaxMetadataBytes);
                return typeof(MetadataLimitException);
            case StartStep.Join:
                options.DnsServers.Add(_emptyDns.Endpoint.ToString());
                options.Seeds.Add("seed.example:1");
                options.SeedsMustResolve = true;
                return typeof(SeedUnresolvableException);
            case StartStep.StartServices:
                await RunOnceAsync(); // a later opening is counted only when the services start
                options.SeedProviders.Add(SeedProvider.From(_ =>
                {
                    BlockFile("identity");
                    return new([]);
                }));
                return typeof(TableStoreException);
            default:
                throw new ArgumentOutOfRangeException(nameof(step));
        }
    }

    /// <summary>Makes a step wait, and returns the condition that the start has reached it.</summary>
    private async Task<Func<bool>> PrepareWaitAsync(StartStep step, GossipOptions options)
    {
        switch (step)
        {
            case StartStep.ChooseDirectory:
                _obstacle = await ReplicaDirectory.TakeTurnAsync(DataDirectory, TimeProvider.System, Token);
                return static () => true; // it is the first step
            case StartStep.OpenTable:
                options.Machine = options.Machine! with { DiskDelay = (_, _) => WaitAsync(CancellationToken.None) };
                return () => _isWaiting.Task.IsCompleted;
            case StartStep.PollProviders:
                options.SeedProviders.Add(SeedProvider.From(async token =>
                {
                    await WaitAsync(token);
                    return [];
                }));
                return () => _isWaiting.Task.IsCompleted;
            case StartStep.Join:
                var silent = new TcpListener(IPAddress.Loopback, 0);
                _obstacle = silent;
                silent.Start();
                options.Seeds.Add(silent.LocalEndpoint.ToString()!);
                return silent.Pending;
            default:
                throw new ArgumentOutOfRangeException(nameof(step));
        }
    }

    private Task WaitAsync(CancellationToken cancellationToken)
    {
        _isWaiting.TrySetResult();
        return Task.Delay(Timeout.Infinite, cancellationToken);
    }

    private async Task RunOnceAsync()
    {
        var node = await _cluster.AddAsync(CreateOptions());
        await node.Table.ReadAllAsync(Token);
        await node.StopAsync(Token);
    }

    /// <summary>Makes each write of a file fail. Permissions would not stop a test that runs as root.</summary>
    private void BlockFile(string name) => Directory.CreateDirectory(Path.Combine(DataDirectory, $"{name}.tmp"));

    private void AssertPortIsFree()
    {
        var endpoint = IPEndPoint.Parse(_address);
        using var datagrams = new UdpClient(endpoint);
        using var connections = new TcpListener(endpoint);
        connections.Start();
    }

    private void AssertDirectoryIsFree()
    {
        using var turn = StorageDirectory.TryLock(DataDirectory, "replicas.lock");
        using var storage = StorageDirectory.TryLock(DataDirectory, DirectoryLock.Name);
        Assert.NotNull(turn);
        Assert.NotNull(storage);
    }

    /// <summary>The runtime reads the names of its providers when it is created.</summary>
    private sealed class NamelessProvider : ISeedProvider
    {
        public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) => new([]);

        public override string ToString() => throw new NotSupportedException();
    }

    /// <summary>The system clock. It counts the timers that were set, and neither stopped nor disposed.</summary>
    private sealed class WatchedClock : TimeProvider
    {
        private readonly ConcurrentQueue<WatchedTimer> _timers = new();

        public int RunningTimers => _timers.Count(static timer => timer.IsRunning);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new WatchedTimer(System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
            _timers.Enqueue(timer);
            timer.Change(dueTime, period);
            return timer;
        }
    }

    private sealed class WatchedTimer(ITimer timer) : ITimer
    {
        private volatile bool _isSet;
        private volatile bool _isDisposed;

        public bool IsRunning => _isSet && !_isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _isSet = dueTime != Timeout.InfiniteTimeSpan;
            return timer.Change(dueTime, period);
        }

        public void Dispose()
        {
            _isDisposed = true;
            timer.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            _isDisposed = true;
            return timer.DisposeAsync();
        }
    }

    /// <summary>Notes whether the meter was disposed, without holding it.</summary>
    private sealed class WatchedMeters : IMeterFactory
    {
        public bool IsDisposed { get; private set; }

        public Meter Create(MeterOptions options) => new WatchedMeter(options, this);

        public void Dispose()
        {
            // The node disposes its meter.
        }

        private sealed class WatchedMeter(MeterOptions options, WatchedMeters owner) : Meter(options)
        {
            protected override void Dispose(bool disposing)
            {
                owner.IsDisposed = true;
                base.Dispose(disposing);
            }
        }
    }
}
