using System.Collections.Immutable;
using Gossip.Discovery;
using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Security;
using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>
/// The running part of a node: the network, the membership engine on its pump, and the services that plug into them. A generation is one run of the engine:
/// each start or rejoin begins a new, higher one.
/// </summary>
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
    private volatile TaskCompletionSource _introduced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _seedLoop = Task.CompletedTask;
    private volatile bool _leaving;

    public NodeRuntime(RuntimeSetup setup, Feed<ClusterView> views, ClientDirectory clients, TimeProvider time, ILogger logger)
    {
        _clients = clients;
        Services = [clients];
        _setup = setup with { Engine = setup.Engine with { IsReceivingFrom = peer => setup.Transport.IsReceivingFrom(peer) } };
        Identity = setup.Identity;
        Views = views;
        _time = time;
        _logger = logger;
        Stopped = _stop.Token;
        _report = new RuntimeReport(_joins, Identity, setup.Engine.MaxMembers, time, logger);
        var inquiry = new ClusterInquiry(setup.Transport, setup.Keys, setup.Names, () => Identity.Instance, _report.OnOtherCluster, OnOtherNames);
        var scope = new SealScope(setup.Names.ClusterName, setup.Names.ServiceId);
        _transport = new SealedTransport(setup.Transport, setup.Keys, scope, SealCapacity.For(setup.Engine.MaxMembers), _report, time) { Inquiry = inquiry };
        Pump = new Pump(_transport, _setup.Engine, time)
        {
            ViewChanged = OnViewChanged,
            EventRaised = OnEngineEvent,
            Undeliverable = _report.OnUndeliverable,
            Failed = OnPumpFailed,
        };
        _transport.Targets = new DatagramTargets(time, Pump.OnDatagramsUsed);
        Add(new PastClients(Pump.Links, views, time, Forget));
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
    }

    public NodeIdentity Identity { get; }

    public Pump Pump { get; }

    public Joiner Joiner { get; }

    public SeedRetry Seeds { get; }

    /// <summary>Null for a node that cannot vote. Such a node waits alone while another process has its id.</summary>
    public ClaimDriver? Claim { get; private set; }

    /// <summary>Called with the address and the names of a node of another cluster, after a refused join. Set before <see cref="StartAsync"/>.</summary>
    public Action<NodeEndpoint, ClusterNames>? OtherNamesSeen { get; set; }

    /// <summary>The latest names that <see cref="OtherNamesSeen"/> has got, or null.</summary>
    public ClusterNames? OtherNames { get; private set; }

    /// <summary>Whether the data directory, if there is one, is still this process's. Set before <see cref="StartAsync"/>.</summary>
    public Func<bool> ConfirmDirectory { get; set; } = static () => true;

    public Feed<ClusterView> Views { get; }

    /// <summary>The features. They get events in this order. Those that are disposable end in the opposite order, while the network is still open.</summary>
    public ImmutableArray<INodeService> Services { get; private set; }

    public ITransport Transport => _transport;

    public CompleteSeeds? AllNodes => _setup.AllNodes;

    public SocketTransport Sockets => _setup.Sockets;

    /// <summary>The largest packet that fits in a datagram after encryption, in bytes.</summary>
    public int MaxDatagramSize => _setup.Engine.MaxDatagramSize;

    /// <summary>Fires when the node stops.</summary>
    public CancellationToken Stopped { get; }

    /// <summary>The exception that ended the pump, or that made the node give up its id. Otherwise null.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Whether the pump or a service has work to do.</summary>
    public bool IsBusy => Pump.IsBusy || Services.Any(static service => service.IsBusy);

    public NodeCounters Counters => _report.Counters;

    public SealCounters Seals => _transport.Counters;

    public BroadcastCounters BroadcastCounters => _setup.Engine.BroadcastCounters;

    public ProbeCounters Probes => _setup.Engine.ProbeCounters;

    /// <summary>Plugs features in. Called before <see cref="StartAsync"/>.</summary>
    public void Add(params ReadOnlySpan<INodeService> services) => Services = Services.AddRange(services);

    /// <summary>Makes the node yield if another process has its id. Called before <see cref="StartAsync"/>.</summary>
    /// <param name="grounds">What the node knows of its directory.</param>
    /// <param name="yield">Called once if the node must not run. Gets the error.</param>
    public void OpenClaim(ClaimGrounds grounds, Func<IdentityClaim, Exception> yield)
    {
        _setup.Engine.Claim.Open(grounds, SeededRandom.Mix(_setup.Engine.RandomSeed));
        Claim = new ClaimDriver(_setup.Engine.Claim, yield, Pump, _setup.Engine.Timing, _time, _logger);
    }

    /// <summary>Starts the engine with the node's first tags and metadata, and begins to read the network.</summary>
    public async Task StartAsync(IReadOnlyList<MetadataEdit> metadata, CancellationToken cancellationToken)
    {
        await Seeds.PollProvidersAsync(cancellationToken).ConfigureAwait(false);
        Pump.Start();
        _transport.Start(new PacketSwitch(Pump, _transport, Identity, Views, _report, Services));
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
        var joining = Claim?.JoinAsync(Joiner, Seeds.All, cancellationToken) ?? Joiner.JoinAsync(Seeds.All, cancellationToken);
        var results = await joining.ConfigureAwait(false);
        if (seedsMustResolve && results.Count > 0 && results.All(static result => result.Failure == JoinFailure.Unresolvable))
        {
            throw results[0].Error!;
        }

        Seeds.LogResults(results, SeedRetry.InitialDelay);
        if (results.Any(static result => result.Succeeded))
        {
            await WaitForIntroductionAsync(cancellationToken).ConfigureAwait(false);
        }
        else
        {
            var outlook = (Seeds.IsConfigured, results.Count) switch
            {
                (true, _) => "It keeps trying its seeds.",
                (false, > 0) => "It has no seeds, and keeps looking on this machine.",
                _ => "It has no seeds, and waits for other nodes to join it.",
            };
            GossipLog.Alone(_logger, outlook); // logged even without seeds, because the cause may be an unset environment variable
            if (results.Count > 0)
            {
                await BecomeAliveAsync(cancellationToken).ConfigureAwait(false);
            }
        }

        foreach (var service in Services)
        {
            service.Start();
        }

        _seedLoop = Task.Run(() => Seeds.RunAsync(Stopped), CancellationToken.None);
    }

    /// <summary>Joins through more addresses, which become seeds.</summary>
    public async Task<IReadOnlyList<JoinResult>> JoinAsync(string[] addresses, CancellationToken cancellationToken)
    {
        Seeds.Add(addresses, guessed: false);
        await Pump.CallAsync(static (engine, now) => engine.AllowMerge(now), cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var results = await Joiner.JoinAsync(addresses, cancellationToken).ConfigureAwait(false);
        try
        {
            await BecomeAliveAsync(cancellationToken).ConfigureAwait(false);
            if (results.Any(static result => result.Succeeded))
            {
                await WaitForIntroductionAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (GossipStateException)
        {
            // The node stopped meanwhile. The results of the joins are still returned.
        }

        return results;
    }

    /// <summary>Begins a new generation after the node has left.</summary>
    public Task RejoinAsync() => Pump.CallAsync(
        (_, now) =>
        {
            _leaving = false;
            Identity.AdvanceGeneration(_time.GetUtcNow(), above: 0, _setup.Random);
            BeginNextGeneration(now, joining: true);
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
        _leaving = true;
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

    /// <summary>Shuts down all parts immediately, without notifying other nodes.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        await _stop.CancelAsync().ConfigureAwait(false);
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

    /// <summary>Stops waiting for a join to succeed, and makes the node an alive member of a cluster of its own.</summary>
    private Task BecomeAliveAsync(CancellationToken cancellationToken) => Pump.CallAsync(static (engine, now) => engine.BecomeAlive(now), cancellationToken);

    /// <summary>
    /// After a successful join, waits until this node and the other members (those that its seeds know) have learned of each other. Waits no longer than the
    /// join timeout.
    /// </summary>
    private async Task WaitForIntroductionAsync(CancellationToken cancellationToken)
    {
        await _introduced.Task.WaitAsync(_setup.Engine.Timing.JoinTimeout, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    private void OnViewChanged(GossipEngine engine)
    {
        if (engine.Version != Identity.Version)
        {
            Identity.Version = engine.Version;
            GossipLog.VersionChanged(_logger, engine.Version, Identity.Versions);
        }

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
        OtherNamesSeen?.Invoke(peer, names);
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
                if (engineEvent.Status == JoinStatus.Accepted && _introduced.Task.IsCompleted)
                {
                    _introduced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                }

                _joins.OnSettled(engineEvent);
                break;
            case EngineEventKind.ClientSeen or EngineEventKind.ClientPolled:
                var polls = engineEvent.Kind == EngineEventKind.ClientPolled;
                _clients.OnSeen(engineEvent.Subject, Pump.Links.FindAddress(engineEvent.Subject.Id), polls, engineEvent.Features);
                break;
            case EngineEventKind.Called:
                foreach (var service in Services)
                {
                    service.OnCalled(engineEvent.Endpoint);
                }

                break;
            case EngineEventKind.Introduced:
                _introduced.TrySetResult();
                break;
            case EngineEventKind.LeaveSettled:
                _leaveSettled.TrySetResult();
                break;
            case EngineEventKind.IdentityLost when Claim?.Yield() is { } error:
                Failure = error;
                GossipLog.Yielded(_logger, error.Message);
                _setup.OnFailed();
                break;
            case EngineEventKind.GenerationOutdated:
                RaiseGeneration(engineEvent.Generation);
                break;
        }
    }

    private void OnPumpFailed(Exception error)
    {
        Failure = error;
        GossipLog.PumpFailed(_logger, error);
        ReleaseWaiters();
        _setup.OnFailed();
    }

    /// <summary>Releases all callers that wait for a join or a leave. The pump has ended, so it will not complete them.</summary>
    private void ReleaseWaiters()
    {
        _leaveSettled.TrySetResult();
        _introduced.TrySetResult();
        _joins.Stop();
    }

    /// <summary>
    /// Starts a generation that is higher than <paramref name="known"/>, the one that other nodes remember for this node. The node keeps its tags and
    /// metadata, and rejoins through the members that it knows.
    /// </summary>
    private void RaiseGeneration(ulong known)
    {
        if (known < Identity.Instance.Generation || _leaving)
        {
            return; // already raised, or the node is leaving or has left
        }

        if (!ConfirmDirectory())
        {
            return; // the later generation is that of the directory's new owner, which must stay the member
        }

        Identity.AdvanceGeneration(_time.GetUtcNow(), above: known, _setup.Random);
        GossipLog.GenerationRaised(_logger, known, Identity.Instance);
        BeginNextGeneration(Pump.Now, joining: false);
    }

    private void BeginNextGeneration(Moment now, bool joining) => Pump.ReplaceEngine((previous, outbox) =>
    {
        previous.Abandon(now);
        var next = new GossipEngine(_setup.Engine with { Self = Identity.Instance, RandomSeed = _setup.Random.NextUInt64() }, outbox);
        next.Start(now, joining);
        next.InheritMetadata(now, previous);
        if (!joining)
        {
            next.JoinThroughMembersOf(now, previous);
        }

        return next;
    });

    private void Forget(IReadOnlySet<NodeInstance> nodes)
    {
        _transport.Shrink(nodes);
        foreach (var service in Services)
        {
            service.Forget(nodes);
        }
    }
}
