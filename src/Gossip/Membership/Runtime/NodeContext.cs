using System.Diagnostics.Metrics;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>The parts of a node that exist from its creation, and the way to the <see cref="NodeRuntime"/>, which exists from its start.</summary>
internal sealed class NodeContext : INodeContext
{
    /// <summary>The delay before a broadcast is retried if the engine's queue is full.</summary>
    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>The shortest time between two log messages about errors that do not stop the node.</summary>
    private static readonly TimeSpan ErrorLogPeriod = TimeSpan.FromMinutes(1);

    private readonly Throttle _callbackLogs = new(TimeProvider.System, ErrorLogPeriod);
    private readonly Throttle _workLogs = new(TimeProvider.System, ErrorLogPeriod);
    private volatile NodeRuntime? _runtime;
    private volatile Exception? _endedLoop;
    private volatile GossipNodeState _state;

    public NodeContext(ILogger logger, TimeProvider time, TimeProvider threadTime, IMeterFactory? meterFactory)
    {
        var safeLogger = new SafeLogger(logger);
        Hooks = new HookFeed(Views, safeLogger);
        Logger = new WarningHookLogger(safeLogger, Hooks);
        Guard = new BackgroundExceptionHandler(OnStepFailed, OnLoopFailed, OnCallbackFailed);
        TimeProvider = new GuardedTimeProvider(time, Guard);
        ThreadTime = new GuardedTimeProvider(threadTime, Guard);
        ClientDirectory = new(this);
        Meter = new NodeMeter(meterFactory?.Create(new MeterOptions(NodeMeter.Name)) ?? new Meter(NodeMeter.Name), Logger);
        Meter.Counter("gossip.hooks.dropped", "{event}", "Events that were dropped because a hook was too slow.", () => Hooks.Dropped);
    }

    public GossipNodeState State => _state;

    public TimeProvider ThreadTime { get; }

    public BackgroundExceptionHandler Guard { get; }

    /// <summary>The error that has ended a background loop permanently, while the rest of the node went on.</summary>
    public Exception? EndedLoop => _endedLoop;

    public NodeRuntime? RuntimeOrNull => _runtime;

    public NodeRuntime Runtime => _runtime ?? throw new GossipStateException("This operation", _state);

    public NodeInstance Self => Runtime.Identity.Instance;

    public NodeEndpoint Endpoint => Runtime.Identity.Endpoint;

    public ClusterView View => Views.Current;

    public ObservableValue<ClusterView> Views { get; } = new(ClusterView.Empty);

    public required bool SpreadsMetadata { get; init; }

    public JoinResult? LastFailedJoin => _runtime?.Seeds.LastFailure;

    public IReadOnlyList<string> SilentSeeds => _runtime?.Seeds.FindSilentHalf() ?? [];

    public TimeSpan? LowestTableAge => _runtime?.LowestTableAge;

    public ulong ClusterHash => Runtime.Identity.ClusterHash;

    public ITransport Transport => Runtime.Transport;

    public IClientLinks Clients => Runtime.Pump.Links;

    public ClientDirectory ClientDirectory { get; }

    public int MaxDatagramSize => Runtime.MaxDatagramSize;

    public required bool MayRelay { get; init; }

    public TimeProvider TimeProvider { get; }

    public ILogger Logger { get; }

    public HookFeed Hooks { get; }

    INodeHooks INodeContext.Hooks => Hooks;

    public NodeMeter Meter { get; }

    public CancellationToken Stopped => Runtime.Stopped;

    public NodeRuntime GetRunningRuntime(string operation) => _state == GossipNodeState.Running ? Runtime : throw new GossipStateException(operation, _state);

    /// <summary>Connects the features to the runtime of a node that is starting, and publishes the first view, which has only this node.</summary>
    public void Attach(NodeRuntime runtime)
    {
        var identity = runtime.Identity;
        _runtime = runtime;
        if (GuardedTimeProvider.IsSystem(TimeProvider))
        {
            DedicatedThreadPool.Failed += OnStepFailed;
        }

        var local = new ClusterMember
        {
            Instance = identity.Instance,
            Address = identity.Endpoint.SocketPart.ToIPEndPoint(),
            Web = identity.Endpoint.Web,
            State = MemberState.Joining,
            Incarnation = 0,
            IsLocal = true,
            OwnName = identity.Name,
        };
        Meter.Begin(local.Name);
        Views.Publish(new ClusterView(0, local, [local]));
        NodeNameLookup.AddSource(Views, id => View.FindName(id) is var (name, generation) ? (name, generation, _state != GossipNodeState.Stopped) : null);
        Hooks.ForwardMemberChanges();
    }

    public void SetState(GossipNodeState state)
    {
        var previous = _state;
        _state = state;
        if (previous != state)
        {
            Hooks.Publish(new NodeStateChanged(previous, state));
        }

        if (state == GossipNodeState.Stopped)
        {
            DedicatedThreadPool.Failed -= OnStepFailed;
            Views.Complete();
            ClientDirectory.Close();
            Hooks.Complete();
            Meter.Dispose();
        }
    }

    public void ThrowIfNotMember()
    {
        var state = _state;
        if (_runtime is null || state is GossipNodeState.Left or GossipNodeState.Stopped)
        {
            throw new GossipStateException("Sending", state);
        }
    }

    public PacketHeader Header() => Runtime.Identity.Header();

    public void Defer(IThreadPoolWorkItem work) => Guard.Defer(work);

    public Task AnnounceAsync(string key, MetadataValue? value, CancellationToken cancellationToken) =>
        Runtime.ChangeMetadataAsync([new MetadataEdit(MetadataKind.System, key, value)], cancellationToken);

    public void RequestViewFrom(NodeInstance member) => Runtime.Pump.Tell((engine, now) => engine.RequestViewFrom(now, member));

    public async ValueTask<bool> TryBroadcastAsync(ReadOnlyMemory<byte> envelope, CancellationToken cancellationToken)
    {
        while (SpreadsMetadata) // a client does not gossip, and sends to each member instead
        {
            var outcome = await Runtime.Pump.CallAsync((engine, now) => engine.TryBroadcast(now, envelope.Span), cancellationToken).ConfigureAwait(false);
            if (outcome == BroadcastOutcome.Accepted)
            {
                Runtime.Counters.BroadcastsSent.Add();
            }

            if (outcome != BroadcastOutcome.Busy)
            {
                return outcome == BroadcastOutcome.Accepted;
            }

            await Task.Delay(BusyDelay, TimeProvider, cancellationToken).ConfigureAwait(false);
        }

        return false;
    }

    /// <summary>Fails the liveness check, because only a restart brings a loop back. The caller logs the error.</summary>
    public void OnLoopEnded(Exception error) => _endedLoop ??= error;

    private void OnStepFailed(Exception error)
    {
        if (_runtime is { Stopped.IsCancellationRequested: false } runtime)
        {
            runtime.Fail(error);
        }
        else
        {
            LogFailedWork(error); // there is nothing to stop
        }
    }

    private void OnLoopFailed(Exception error)
    {
        if (error is GossipStateException || _state is GossipNodeState.Stopping or GossipNodeState.Stopped || _runtime?.Stopped.IsCancellationRequested == true)
        {
            return; // a shutdown fails the calls that loops wait for
        }

        if (error is GossipException || _state == GossipNodeState.Left)
        {
            OnLoopEnded(error); // a call that has failed in an orderly way leaves no broken state
            LogFailedWork(error);
        }
        else
        {
            OnStepFailed(error);
        }
    }

    private void LogFailedWork(Exception error)
    {
        if (_workLogs.TryAcquire())
        {
            GossipLog.BackgroundWorkFailed(Logger, error);
        }
    }

    private void OnCallbackFailed(Exception error)
    {
        if (_callbackLogs.TryAcquire())
        {
            GossipLog.TokenCallbackFailed(Logger, error);
        }
    }
}
