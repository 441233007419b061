using System.Collections.Concurrent;
using Gossip;
using Gossip.Coordination;
using Gossip.Operations;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Serialization;

namespace Orleans.Streaming.Gossip;

/// <summary>A silo's part in the delivery of one provider's events. It puts the parts together, and runs their background work.</summary>
internal sealed class StreamDelivery : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    /// <summary>The time between two looks at what the node knows. Most find no change, and then cause no traffic.</summary>
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan CheckPause = TimeSpan.FromSeconds(1);

    private readonly string _provider;
    private readonly IServiceProvider _services;
    private readonly GossipNode _node;
    private readonly StreamLog _log;
    private readonly BackgroundJobs _jobs;
    private readonly SubscriberDirectory _directory;
    private readonly ImplicitSubscriberRecorder? _recorder;
    private readonly DeliveryHost _host;
    private readonly BacklogCommands _commands;
    private readonly ConcurrentDictionary<PartitionReader, CancellationToken> _readers = [];
    private readonly CancellationTokenSource _stop = new();

    public StreamDelivery(string provider, IServiceProvider services)
    {
        _provider = provider;
        _services = services;
        _node = StreamServices.GetNode(services, provider);
        _log = new StreamLog(provider, services);
        _jobs = new BackgroundJobs(_node, _log);
        _directory = new SubscriberDirectory(provider, services);
        _recorder = _directory.Classes is { } classes ? new ImplicitSubscriberRecorder(provider, classes, services) : null;
        var agents = services.GetOptionsByName<StreamPullingAgentOptions>(provider);
        var limits = new DeliveryLimits { BatchesPerCall = Math.Max(1, agents.BatchContainerBatchSize) };
        var calls = new SubscriberCalls(provider, _directory, _log, services);
        var metrics = services.GetRequiredService<StreamMetrics>().Of(provider);
        _host = new DeliveryHost(limits, _directory, calls, new EntryRemover(_node.Store.Queues), _log, metrics);
        metrics.ListWaiting = () => _host.Run(static (engine, _) => BacklogReport.ListUnconfirmed(engine).ToList());
        _commands = new BacklogCommands(provider, _host, services.GetRequiredService<Serializer>(), _log);
        Balancer = new PartitionBalancer(provider, services);
    }

    public string Provider => _provider;

    public PartitionBalancer Balancer { get; }

    /// <inheritdoc cref="EntryRemover.Done"/>
    public Task Removed => _host.Removed;

    /// <inheritdoc cref="BackgroundJobs.Problems"/>
    public IEnumerable<string> Problems => _jobs.Problems;

    /// <summary>Lists what waits on this silo.</summary>
    public List<WaitingQueue> ListWaiting() => _host.Run(static (engine, _) => BacklogReport.List(engine, new(BacklogVerb.List)));

    /// <summary>Answers a skip or a discard only when the store has it, so that no crash brings the events back.</summary>
    public async Task<BacklogReply> AnswerAsync(BacklogRequest request, string sender, CancellationToken cancellationToken)
    {
        var reply = _commands.Run(request, sender);
        if (request is { Verb: BacklogVerb.Discard, Namespace: null, Stream: null, Subscriber: { } grainClass } && _recorder is not null
            && await _recorder.ForgetAsync(grainClass, cancellationToken).ConfigureAwait(false))
        {
            _log.OnForgotten(grainClass, sender);
        }

        if (request.Verb is BacklogVerb.Skip or BacklogVerb.Discard && reply.Namespaces.Length > 0)
        {
            var copies = _readers.Select(static each => each.Key.CopyAsync(CompactionRule.AtOnce, each.Value));
            await Task.WhenAll(copies).WaitAsync(cancellationToken).ConfigureAwait(false);
            await Removed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        return reply;
    }

    /// <summary>The others know this silo's provider and classes before it becomes active, and so before it can publish to them.</summary>
    public void Participate(ISiloLifecycle lifecycle)
    {
        var name = $"{nameof(StreamDelivery)}-{_provider}";
        lifecycle.Subscribe(name, ServiceLifecycleStage.ApplicationServices, AnnounceAsync);
        lifecycle.Subscribe(name, _services.GetOptionsByName<StreamLifecycleOptions>(_provider).StartStage, StartAsync, StopAsync);
    }

    /// <summary>Delivers the events of a partition until the token fires.</summary>
    public async Task ReadAsync(int partition, CancellationToken stop)
    {
        var reader = new PartitionReader(_provider, partition, _host, _log, _services);
        _readers[reader] = stop;
        List<Task> jobs =
        [
            _jobs.RepeatAsync($"read partition {partition}", reader.FollowAsync, CheckPause, stop),
            _jobs.RepeatAsync($"look for deleted entries in partition {partition}", reader.DropDeletedAsync, CheckPause, stop),
            _jobs.RepeatAsync($"store what waits in partition {partition}", token => reader.CopyAsync(CompactionRule.Usual, token), CheckPause, stop),
        ];
        if (partition == 0 && _directory.OwnStorage is { } storage)
        {
            var rows = new PullingAgentCleanup(_provider, storage, _directory.PubSub, _services);
            jobs.Add(_jobs.RepeatAsync("remove the rows of version 0.14", rows.CleanAsync, 5 * CheckPause, stop));
        }

        await Task.WhenAll(jobs).ConfigureAwait(false);
        _readers.TryRemove(reader, out _);
        reader.DropAll();
    }

    public void Dispose()
    {
        _stop.Cancel();
        _host.Dispose();
    }

    private async Task AnnounceAsync(CancellationToken cancellationToken)
    {
        await StreamReaderMetadata.AnnounceAsync(_node.Context, _provider, isReading: true, cancellationToken).ConfigureAwait(false);

        // Beside a database, a silo may start without the store. The background job then catches up.
        if (_recorder is not null && (await _node.GetTableStatusAsync(cancellationToken).ConfigureAwait(false)).HasQuorum)
        {
            await _recorder.UpdateAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task StartAsync(CancellationToken cancellationToken)
    {
        Run("follow the membership", Balancer.FollowMembershipAsync, CheckPause);
        Run("share the partitions", Balancer.LookAsync, LookPause);
        if (_recorder is not null)
        {
            Run("record the classes with implicit subscriptions", _recorder.UpdateAsync, LookPause);
            Run("watch the classes with implicit subscriptions", WatchClassesAsync, CheckPause);
        }

        if (_directory.IdleGrains is { } idle)
        {
            Run("deactivate the grains of ended streams", idle.RunAsync, CheckPause);
        }

        return Task.CompletedTask;

        void Run(string job, Func<CancellationToken, Task> run, TimeSpan pause) =>
            _ = Task.Run(() => _jobs.RepeatAsync(job, run, pause, _stop.Token), CancellationToken.None);
    }

    /// <summary>The other silos take the partitions over at once, and not only when this one has drained.</summary>
    private async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        try
        {
            await StreamReaderMetadata.AnnounceAsync(_node.Context, _provider, isReading: false, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            // The node has left, or is about to. That tells them too.
        }
    }

    private async Task WatchClassesAsync(CancellationToken stop)
    {
        var cursor = new WatchCursor(ClassRecord.PrefixOf(_provider), position: 0);
        await foreach (var answer in _node.Store.Source.WatchAsync(_node.Context, () => cursor.Question, stop).ConfigureAwait(false))
        {
            if (cursor.Read(answer).ToList() is not [])
            {
                await _directory.Classes!.CatchUpAsync(long.MaxValue).ConfigureAwait(false);
            }
            else
            {
                // Each event wakes all watches of its node. This one would then ask the voters as often as events are written.
                await Task.Delay(CheckPause, TimeProvider.System, stop).ConfigureAwait(false);
            }
        }
    }
}
