using System.Collections.Immutable;
using Gossip.Discovery;
using Gossip.Primitives;
using Gossip.Security;
using Gossip.Swim;
using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>The running part of a node. It connects the network, the membership engine on its pump, and the services that plug into them.</summary>
internal sealed class NodeRuntime : IAsyncDisposable
{
    private readonly RuntimeSetup _setup;
    private readonly SealedTransport _transport;
    private readonly PendingJoins _joins = new();
    private readonly RuntimeReport _report;
    private readonly ClientDirectory _clients;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private TaskCompletionSource _leaveSettled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _seedLoop = Task.CompletedTask;
    private bool _hasFailed;

    public NodeRuntime(
        RuntimeSetup setup, ObservableValue<ClusterView> views, ClientDirectory clients, TimeProvider time, BackgroundExceptionHandler guard, ILogger logger)
    {
        _clients = clients;
        Services = [clients];
        _setup = setup with { Engine = setup.Engine with { IsReceivingFrom = peer => setup.Transport.IsReceivingFrom(peer) } };
        Identity = setup.Identity;
        Views = views;
        _time = time;
        Guard = guard;
        _logger = logger;
        Stopped = _stop.Token;
        _report = new RuntimeReport(_joins, Identity, setup.Engine.MaxMembers, time, logger);
        var inquiry = new KeyMismatchProbe(setup.Transport, setup.Keys, setup.Names, () => Identity.Instance, _report.OnOtherCluster, OnOtherNames);
        var scope = new SealScope(setup.Names.ClusterName, setup.Names.ServiceId);
        _transport = new SealedTransport(setup.Transport, setup.Keys, scope, SealCapacity.For(setup.Engine.MaxMembers), _report, time) { Inquiry = inquiry };
        Pump = new Pump(_transport, _setup.Engine, time)
        {
            ViewChanged = OnViewChanged,
            EventRaised = OnEngineEvent,
            Undeliverable = _report.OnUndeliverable,
            Failed = Fail,
        };
        _transport.Targets = new DatagramTargets(time, Pump.OnDatagramsUsed);
        Add(new ClientExpiry(Pump.Links, views, time, Forget));
        if (setup.Engine.IsClient)
        {
            Add(new ConnectionChecks(_transport, views, time));
        }

        Joiner = new Joiner(Pump, _joins, setup.Resolver, () => Identity.Endpoint, time)
        {
            ExplainKeyMismatch = (endpoint, token) => inquiry.ExplainAsync(endpoint, setup.Engine.Timing.JoinTimeout, time, token),
        };
        var isUrgent = setup.Engine.IsClient || setup.AllNodes is not null; // a new table waits until all listed nodes have met
        Seeds = new SeedRetry(Joiner, views, setup.SeedSources, time, logger, isUrgent ? SeedRetry.ClientMaxDelay : SeedRetry.MemberMaxDelay)
        {
            WarnsOnlyAfterGrace = setup.WarnsOfSeedsOnlyAfterGrace,
        };
        Entry = new ClusterJoiner(Pump, Joiner, Seeds, setup.Engine.Timing.JoinTimeout, time, logger);
        Generations = new EngineRestarter(_setup, Identity, Pump, time, logger);
    }

    public NodeIdentity Identity { get; }

    public BackgroundExceptionHandler Guard { get; }

    public Pump Pump { get; }

    public Joiner Joiner { get; }

    public SeedRetry Seeds { get; }

    public ClusterJoiner Entry { get; }

    public EngineRestarter Generations { get; }

    /// <summary>Null for a node that cannot vote. Such a node waits alone while another process has its id.</summary>
    public ClaimDriver? Claim { get; private set; }

    /// <summary>The latest names that <see cref="RuntimeCallbacks.OtherNamesSeen"/> has got, or null.</summary>
    public ClusterNames? OtherNames { get; private set; }

    public ObservableValue<ClusterView> Views { get; }

    /// <summary>The features. They get events in this order. Those that are disposable end in the opposite order, while the network is still open.</summary>
    public ImmutableArray<INodeService> Services { get; private set; }

    public ITransport Transport => _transport;

    public CompleteSeedLookup? AllNodes => _setup.AllNodes;

    public SocketTransport Sockets => _setup.Sockets;

    /// <summary>The largest packet that fits in a datagram after encryption, in bytes.</summary>
    public int MaxDatagramSize => _setup.Engine.MaxDatagramSize;

    /// <summary>Fires when the node stops.</summary>
    public CancellationToken Stopped { get; }

    /// <summary>The exception that ended the pump or other background work, or that made the node give up its id. Otherwise null.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Whether the pump or a service has work to do.</summary>
    public bool IsBusy => Pump.IsBusy || Services.Any(static service => service.IsBusy);

    public NodeCounters Counters => _report.Counters;

    public SealCounters Seals => _transport.Counters;

    /// <inheritdoc cref="TableAges.GetLowestAge"/>
    public TimeSpan? LowestTableAge => _setup.Engine.TableAges.GetLowestAge(Pump.Clock.Time);

    public BroadcastCounters BroadcastCounters => _setup.Engine.BroadcastCounters;

    public ProbeCounters Probes => _setup.Engine.ProbeCounters;

    /// <summary>Plugs features in. Called before <see cref="StartAsync"/>.</summary>
    public void Add(params ReadOnlySpan<INodeService> services) => Services = Services.AddRange(services);

    /// <summary>Makes the node yield if another process has its id. Called before <see cref="StartAsync"/>.</summary>
    /// <param name="grounds">What the node knows of its directory.</param>
    /// <param name="yield">Called once if the node must not run. Gets the error.</param>
    public ClaimDriver OpenClaim(ClaimEvidence grounds, Func<IdentityClaim, Exception> yield)
    {
        _setup.Engine.Claim.Open(grounds, SeededRandom.Mix(_setup.Engine.RandomSeed));
        Claim = new ClaimDriver(_setup.Engine.Claim, yield, Pump, _setup.Engine.Timing, _time, _logger);
        return Claim;
    }

    /// <summary>Starts the engine with the node's first tags and metadata, and begins to read the network.</summary>
    public async Task StartAsync(IReadOnlyList<MetadataEdit> metadata, CancellationToken cancellationToken)
    {
        await Seeds.PollProvidersAsync(cancellationToken).ConfigureAwait(false);
        Pump.Start();
        _transport.Start(new PacketDispatcher(Pump, _transport, Identity, Views, _report, Services));
        await Pump.CallAsync(
            (engine, now) =>
            {
                engine.Start(now, joining: Seeds.Count > 0);
                engine.ChangeMetadata(now, metadata);
            },
            cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Tries the seeds, starts the services, and keeps trying the seeds in the background.</summary>
    public async Task JoinSeedsAsync(bool seedsMustResolve, CancellationToken cancellationToken)
    {
        await Entry.JoinSeedsAsync(Claim, seedsMustResolve, cancellationToken).ConfigureAwait(false);
        foreach (var service in Services)
        {
            service.Start();
        }

        _seedLoop = Guard.Watch(Task.Run(() => Seeds.RunAsync(Stopped), CancellationToken.None));
    }

    /// <summary>Begins a new generation after the node has left.</summary>
    public Task RejoinAsync() => Pump.CallAsync(
        (_, now) =>
        {
            Generations.Rejoin(now);
            foreach (var service in Services)
            {
                service.Rejoin();
            }
        },
        CancellationToken.None);

    /// <summary>Changes the node's own tags, metadata and system values atomically.</summary>
    public Task ChangeMetadataAsync(IReadOnlyList<MetadataEdit> changes, CancellationToken cancellationToken) =>
        Pump.CallAsync((engine, now) => engine.ChangeMetadata(now, changes), cancellationToken);

    public Task AnnounceLeavingAsync() => Pump.CallAsync(static (engine, now) => engine.AnnounceLeaving(now), CancellationToken.None);

    /// <summary>Leaves the cluster and waits until other members have been informed. The token only cancels the wait.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        Generations.OnLeaving();
        _leaveSettled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Pump.CallAsync(static (engine, now) => engine.Leave(now), CancellationToken.None).ConfigureAwait(false);
        try
        {
            await _leaveSettled.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await Pump.CallAsync(static (engine, _) => engine.Stop(), CancellationToken.None).ConfigureAwait(false);
            GossipLog.Left(_logger);
        }
    }

    /// <summary>Stops the node after an exception that has left its state unknown. Later exceptions follow from the first, and are ignored.</summary>
    public void Fail(Exception error)
    {
        if (Interlocked.Exchange(ref _hasFailed, true))
        {
            return;
        }

        Failure = error;
        GossipLog.PumpFailed(_logger, error);
        Pump.Stop();
        ReleaseWaiters();
        _setup.Callbacks.OnFailed();
    }

    /// <summary>Shuts down all parts immediately, without notifying other nodes.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        await Guard.CancelAsync(_stop).ConfigureAwait(false);
        await _seedLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var service in Services.OfType<IAsyncDisposable>().Reverse())
        {
            await service.DisposeAsync().ConfigureAwait(false);
        }

        await _transport.DisposeAsync().ConfigureAwait(false);
        await Pump.DisposeAsync().ConfigureAwait(false);
        _setup.Dialer.Dispose();
        ReleaseWaiters();
        Views.Complete();
        _stop.Dispose();
    }

    private void OnViewChanged(GossipEngine engine)
    {
        if (engine.Table.PresentCount > 1)
        {
            _setup.Engine.Claim.OnTakingPart();
        }

        var view = ViewBuilder.Build(engine.Table, Views.Current.Version + 1);
        Views.Publish(view);
        _report.Members.OnViewChanged(view);
        _report.Udp.OnViewChanged(view);
        foreach (var service in Services)
        {
            service.OnViewChanged(view);
        }
    }

    private void OnOtherNames(NodeEndpoint peer, ClusterNames names)
    {
        OtherNames = names;
        _setup.Callbacks.OtherNamesSeen?.Invoke(peer, names);
    }

    private void OnEngineEvent(EngineEvent engineEvent)
    {
        _report.OnEngineEvent(engineEvent, Views.Current);
        if (engineEvent.OtherNames is { } names)
        {
            OnOtherNames(engineEvent.Endpoint, names);
        }

        switch (engineEvent.Kind)
        {
            case EngineEventKind.BroadcastReceived:
                foreach (var service in Services)
                {
                    service.OnBroadcast(engineEvent.Subject, engineEvent.Payload.Span);
                }

                break;
            case EngineEventKind.JoinSettled:
                Entry.OnJoinSettled(engineEvent.Status);
                _joins.OnSettled(engineEvent);
                break;
            case EngineEventKind.ClientSeen or EngineEventKind.ClientPolled:
                var polls = engineEvent.Kind == EngineEventKind.ClientPolled;
                _clients.OnSeen(engineEvent.Subject, Pump.Links.FindAddress(engineEvent.Subject.Id), polls);
                break;
            case EngineEventKind.Called:
                foreach (var service in Services)
                {
                    service.OnCalled(engineEvent.Endpoint);
                }

                break;
            case EngineEventKind.RivalMet:
                Seeds.Hurry();
                break;
            case EngineEventKind.RivalJoined:
                foreach (var service in Services)
                {
                    service.OnRivalJoined(engineEvent.Rival);
                }

                break;
            case EngineEventKind.Introduced:
                Entry.EndIntroduction();
                break;
            case EngineEventKind.LeaveSettled:
                _leaveSettled.TrySetResult();
                break;
            case EngineEventKind.IdentityLost when Claim?.Yield() is { } error:
                Failure = error;
                GossipLog.Yielded(_logger, error.Message);
                _setup.Callbacks.OnFailed();
                break;
            case EngineEventKind.GenerationOutdated:
                Generations.RaiseAbove(engineEvent.Generation);
                break;
        }
    }

    /// <summary>Releases all callers that wait for a join or a leave. The pump has ended, so it will not complete them.</summary>
    private void ReleaseWaiters()
    {
        _leaveSettled.TrySetResult();
        Entry.EndIntroduction();
        _joins.Stop();
    }

    private void Forget(IReadOnlySet<NodeInstance> nodes)
    {
        _transport.Shrink(nodes);
        foreach (var service in Services)
        {
            service.Forget(nodes);
        }
    }
}
