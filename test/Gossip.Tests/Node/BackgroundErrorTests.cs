using System.Diagnostics;
using System.Diagnostics.Metrics;
using Gossip.Hosting;
using Gossip.Primitives;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>An exception of the application's code leaves a node running. One of the node's own work stops that node. Neither ends the process.</summary>
[Real]
public sealed class BackgroundErrorTests : IDisposable
{
    private const int Type = 1000;
    private const string Stopped = "stopped because of an internal error";
    private const string CallbackFailed = "A callback threw";

    private readonly InvalidOperationException _error = new("broken on purpose");
    private readonly LogLines _log = new();

    public enum Work
    {
        Timer,
        OwnTimer,
        Deferred,
        StrandStep,
        ChainedWork,
        EndOfBurst,
        Loop,
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Work.Timer)]
    [InlineData(Work.OwnTimer)]
    [InlineData(Work.Deferred)]
    [InlineData(Work.StrandStep)]
    [InlineData(Work.ChainedWork)]
    [InlineData(Work.EndOfBurst)]
    [InlineData(Work.Loop)]
    public async Task Failed_work_stops_only_its_node_and_fails_waiting_calls(Work work)
    {
        await using var cluster = new LocalCluster(static options => options.StopTimeout = TimeSpan.FromSeconds(1));
        await cluster.FormAsync(2, logs: _log);
        var node = cluster[1];
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster[0].Messages.HandleRequest(Type, async (_, token) =>
        {
            arrived.SetResult();
            await Task.Delay(Timeout.Infinite, token);
            return MessagePayload.Empty;
        });
        var waiting = node.Messages.RequestAsync(cluster[0].Id, Type, MessagePayload.Empty, new() { Timeout = TimeSpan.FromMinutes(10) }, Token);
        await arrived.Task.InTime();

        using var timer = Start(work, node);

        await Assert.ThrowsAnyAsync<GossipException>(() => waiting.InTime());
        await Awaiting.UntilAsync(() => node.State == GossipNodeState.Stopped);
        var liveness = await new GossipLivenessCheck(node).CheckHealthAsync(new(), Token);
        Assert.Equal(HealthStatus.Unhealthy, liveness.Status);
        Assert.Same(_error, liveness.Exception);
        Assert.Equal(1, _log.Count(Stopped));
        Assert.Equal(GossipNodeState.Running, cluster[0].State);
    }

    [Fact]
    public async Task Loop_that_ends_with_a_failed_call_is_logged()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(logs: _log);

        _ = Scheduler.For(node.Context.TimeProvider).Start(static () => Task.FromException(new GossipStoppedException()));

        await _log.FirstAsync("Background work of the node has ended");
        Assert.Null(node.FatalError);
    }

    [Fact]
    public async Task Failed_work_of_no_node_stops_the_nodes_and_not_the_process()
    {
        var (exitCode, output) = await ChildTest.RunAsync(typeof(BackgroundErrorTests), nameof(Process_with_a_failing_worker), ("GOSSIP_CHILD", "1"));
        Assert.True(exitCode == 0, output);
    }

    [Fact]
    public async Task Callback_that_throws_at_a_timeout_is_logged_once()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(logs: _log);
        var sender = await cluster.AddAsync();
        await cluster.FormedAsync();
        node.Messages.LimitTime(TimeSpan.FromMilliseconds(200));
        node.Messages.HandleRequest(Type, async (_, token) =>
        {
            var called = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            token.Register(() =>
            {
                called.SetResult();
                throw _error;
            });
            await called.Task;
            return MessagePayload.Empty;
        });

        await sender.Messages.RequestAsync(node.Id, Type, MessagePayload.Empty, cancellationToken: Token);
        await _log.FirstAsync(CallbackFailed);
        await sender.Messages.RequestAsync(node.Id, Type, MessagePayload.Empty, cancellationToken: Token);

        Assert.Equal(1, _log.Count(CallbackFailed));
        Assert.Null(node.FatalError);
    }

    [Fact]
    public async Task Callback_of_a_seed_provider_does_not_abort_the_stop()
    {
        await using var cluster = new LocalCluster();
        var provider = new HangingProvider();
        var node = cluster.Adopt(GossipNode.Create(cluster.Options(options => options.SeedProviders.Add(provider)), _log));
        var starting = node.StartAsync(Token);
        await provider.Called.Task.InTime();

        await node.StopAsync(Token).InTime();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
        Assert.Equal(GossipNodeState.Stopped, node.State);
        Assert.Equal(1, _log.Count(CallbackFailed));
    }

    [Fact]
    public async Task Meter_listener_that_throws_fails_no_call_and_no_probe()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var meters = services.GetRequiredService<IMeterFactory>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == meters)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => throw _error);
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => throw _error);
        listener.Start();
        await using var cluster = new LocalCluster();
        var node = cluster.Adopt(new GossipNode(cluster.Options(), _log, timeProvider: null, meters));
        await node.StartAsync(Token);
        node.Messages.MeasureHandlers(meters.Create("handlers"));
        var other = await cluster.AddAsync();

        await AskEachOtherAsync(node, other);
        await Awaiting.UntilAsync(() => _log.Count("gossip.probe.duration") > 0 || node.FatalError is not null);

        Assert.Null(node.FatalError);
        Assert.Equal(1, _log.Count("gossip.message.size"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Trace_listener_that_throws_fails_no_call(bool throwsAtStart)
    {
        await using var cluster = new LocalCluster();
        await cluster.FormAsync(2, logs: _log);
        using var root = new Activity("test").Start();
        var trace = root.TraceId; // other tests run meanwhile
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == "Gossip",
            Sample = (ref options) => options.Parent.TraceId == trace ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStarted = throwsAtStart ? Throw : null,
            ActivityStopped = throwsAtStart ? null : Throw,
        };
        ActivitySource.AddActivityListener(listener);

        await AskEachOtherAsync(cluster[0], cluster[1]);

        Assert.InRange(_log.Count("ActivityListener"), 2, 4); // each node logs once as a sender, and at most once as a receiver

        void Throw(Activity activity)
        {
            if (activity.TraceId == trace)
            {
                throw _error;
            }
        }
    }

    internal static async Task Process_with_a_failing_worker()
    {
        await using var cluster = new LocalCluster();
        await cluster.FormAsync(2);

        DedicatedThreadPool.Queue(new WorkItem(static () => throw new InvalidOperationException("broken on purpose")));

        await cluster.UntilAllAsync(static node => node is { State: GossipNodeState.Stopped, FatalError: InvalidOperationException });
    }

    public void Dispose() => _log.Dispose();

    private static async Task AskEachOtherAsync(GossipNode first, GossipNode second)
    {
        await LocalCluster.FormedAsync(first, second);
        first.Messages.HandleRequest(Type, static (_, _) => new(MessagePayload.Empty));
        second.Messages.HandleRequest(Type, static (_, _) => new(MessagePayload.Empty));
        for (var i = 0; i < 5; i++)
        {
            await first.Messages.RequestAsync(second.Id, Type, MessagePayload.Empty, cancellationToken: Token);
            await second.Messages.RequestAsync(first.Id, Type, MessagePayload.Empty, cancellationToken: Token);
        }
    }

    private ITimer? Start(Work work, GossipNode node)
    {
        var context = node.Context;
        var scheduler = Scheduler.For(context.TimeProvider);
        var period = TimeSpan.FromMilliseconds(10);
        switch (work)
        {
            case Work.Timer:
                return context.TimeProvider.CreateTimer(_ => Fail(), state: null, period, period);
            case Work.OwnTimer:
                return scheduler.Time.CreateTimer(_ => Fail(), state: null, period, period);
            case Work.Deferred:
                context.Defer(new WorkItem(Fail));
                break;
            case Work.StrandStep:
                new Strand(scheduler).Post(new WorkItem(Fail));
                break;
            case Work.ChainedWork:
                new OrderedWorkQueue(context.ThreadTime).Add(new Chained(Fail));
                break;
            case Work.EndOfBurst:
                new OrderedWorkQueue(context.ThreadTime, afterBurst: Fail).Add(new Chained(static () => { }));
                break;
            default:
                _ = scheduler.Start(() => Task.FromException(_error));
                break;
        }

        return null;

        void Fail() => throw _error;
    }

    private sealed class Chained(Action action) : IOrderedWorkItem
    {
        public int Run()
        {
            action();
            return 1;
        }
    }

    private sealed class HangingProvider : ISeedProvider
    {
        public TaskCompletionSource Called { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken)
        {
            cancellationToken.Register(static () => throw new InvalidOperationException("broken on purpose"));
            Called.TrySetResult();
            return new(new TaskCompletionSource<IReadOnlyList<string>>().Task);
        }
    }
}
