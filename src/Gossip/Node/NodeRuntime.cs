using Gossip.Coordination;
using Gossip.Discovery;
using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Runtime;
using Gossip.Security;
using Gossip.Tables;
using Gossip.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>The parts of a started node: sockets, the membership engine and its processing loop (the pump), views, seeds and messaging.</summary>
internal sealed partial class NodeRuntime : IPumpOwner, IAsyncDisposable
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private readonly GossipOptions _options;
    private readonly GossipMessaging _messaging;
    private readonly GossipStreams _streams;
    private readonly AddressPlan _plan;
    private readonly SealedTransport _sealedTransport;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly MemberLog _memberLog;
    private readonly Action _onFailed;
    private readonly SeededRandom _random;
    private readonly HybridClock _clock = new();
    private readonly CancellationTokenSource _stop = new();
    private TaskCompletionSource _leaveSettled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource _introduced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _seedLoop = Task.CompletedTask;
    private long _viewVersion;
    private readonly Throttle _warningLimit;
    private readonly Throttle _refusalLimit; // a separate limit: other nodes can trigger refusals, which must not suppress other warnings
    private volatile bool _leaving;

    public NodeRuntime(
        GossipOptions options,
        NodeId? storedId,
        AddressPlan plan,
        GossipMessaging messaging,
        GossipStreams streams,
        GossipKeys keys,
        TimeProvider time,
        ILogger logger,
        ulong randomSeed,
        Action onFailed)
    {
        _onFailed = onFailed;
        Stopped = _stop.Token;
        _options = options;
        _plan = plan;
        _messaging = messaging;
        _streams = streams;
        _time = time;
        _logger = logger;
        _warningLimit = new Throttle(time, WarningInterval);
        _refusalLimit = new Throttle(time, WarningInterval);
        _memberLog = new MemberLog(logger);
        _random = new SeededRandom(randomSeed);
        Identity = new NodeIdentity(options, storedId, plan.Advertised, time.GetUtcNow(), _random);
        plan.Tls?.Self = Identity.Instance.Id;
        MaxDatagramSize = options.MaxDatagramSize - (keys.Primary is null ? 0 : SealFormat.Overhead);
        _sealedTransport = new SealedTransport(
            plan.Transport,
            keys,
            new SealScope(options.ClusterName, options.ServiceId),
            SealCapacity.For(options.MaxMembers),
            new KeyMismatchWatch(dialled => Joiner!.OnKeyMismatch(dialled), time, logger),
            time);
        Pump = new Pump(_sealedTransport, CreateEngineOptions(), this, time);
        var local = new ClusterMember
        {
            Instance = Identity.Instance,
            OwnName = Identity.Name,
            Address = Identity.Endpoint.SocketPart.ToIPEndPoint(),
            Web = Identity.Endpoint.Web,
            State = MemberState.Joining,
            Incarnation = 0,
            IsLocal = true,
        };
        Views = new ViewFeed(new ClusterView(0, local, [local]));
        NodeNames.AddSource(Views, id => Views.Current.FindName(id));
        Joiner = new Joiner(Pump, SeedLookup.CreateResolver(options.DnsServers, time, _random.NextUInt64()), () => Identity.Endpoint, time);
        Seeds = new SeedRetry(
            Joiner,
            Views,
            SeedSources.Create(options.SeedsFile, options.SeedProviders, time, logger),
            time,
            logger,
            options.Client ? SeedRetry.ClientMaxDelay : SeedRetry.MemberMaxDelay);
        Seeds.Add(plan.Seeds, SeedsAreGuesses);
    }

    public NodeIdentity Identity { get; }

    public Pump Pump { get; }

    public Joiner Joiner { get; }

    public SeedRetry Seeds { get; }

    public ViewFeed Views { get; }

    public ITransport Transport => _sealedTransport;

    public SocketTransport Sockets => _plan.Sockets;

    public SealCounters Seals => _sealedTransport.Counters;

    /// <summary>The largest packet that fits in a datagram after encryption, in bytes.</summary>
    public int MaxDatagramSize { get; }

    /// <summary>Fires when the node stops.</summary>
    public CancellationToken Stopped { get; }

    /// <summary>
    /// Whether no seeds are configured. The node may then try the default ports on this machine as guessed seeds, most of which normally do not answer.
    /// </summary>
    public bool SeedsAreGuesses => _options.Seeds.Count == 0 && !_options.HasSeedProviders;

    /// <summary>The exception that ended the pump (the membership engine's processing loop), or null.</summary>
    public Exception? PumpFailure { get; private set; }

    /// <summary>
    /// The error that stopped the node, or stopped its voting on the table or lock store. Only a process restart fixes it. Null if there is none.
    /// </summary>
    public Exception? FatalError => PumpFailure ?? Table?.Agreement.Failure ?? Coordination?.Host?.Agreement.Failure;

    /// <summary>The error that keeps the node from writing to its data directory at present, or null.</summary>
    public Exception? StoreError => Table?.Agreement.StoreError ?? Coordination?.Host?.Agreement.StoreError;

    /// <summary>Whether any of the node's processing loops (pumps) has work to do.</summary>
    public bool IsBusy => Pump.IsBusy || Table?.Agreement.IsBusy == true || Coordination?.Host?.Agreement.IsBusy == true;

    public NodeCounters Counters { get; } = new();

    public BroadcastCounters BroadcastCounters { get; } = new();

    public ProbeCounters Probes { get; } = new();

    /// <summary>Measures the duration of calls to the table and the lock store. Null if they are not measured.</summary>
    public RegisterInstruments? Instruments { get; init; }

    /// <summary>The component that hosts the table on this node, or null if the table is disabled.</summary>
    public NodeTable? Table { get; private set; }

    /// <summary>The component that hosts locks and the key-value store on this node, or null if the table is disabled.</summary>
    public NodeCoordination? Coordination { get; private set; }

    /// <summary>Starts all parts and tries the seeds once.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (_options.Table is not null)
        {
            var usesDevelopmentDefaults = !_options.Client && !_options.WebOnly && _options.BindAddress is null && SeedsAreGuesses;
            var hosting = new RegisterHosting(_options, Identity, Pump, Views, Transport, _time, _logger, _stop.Token) { Instruments = Instruments };
            Table = await NodeTable.OpenAsync(hosting, usesDevelopmentDefaults, _random, cancellationToken).ConfigureAwait(false);
            Coordination = new NodeCoordination(hosting, Table, new SeededRandom(_random.NextUInt64()));
        }

        await Seeds.PollProvidersAsync(cancellationToken).ConfigureAwait(false);
        Pump.Start();
        await Pump.CallAsync(
            (engine, now) =>
            {
                engine.Start(now, joining: Seeds.Count > 0);
                SetInitialFacts(engine, now);
                return true;
            },
            cancellationToken).ConfigureAwait(false);
        GossipLog.Started(
            _logger,
            Identity.Instance,
            _options.WebOnly ? "the web only" : Transport.LocalEndpoint.ToString(),
            Identity.Endpoint.ToString(),
            _options.ClusterName);
        if (!_options.HasDatagrams && !_options.TcpOnly)
        {
            GossipLog.NoDatagrams(_logger);
        }

        OptionWarnings.Log(_options, Identity.Endpoint, _logger);
        await JoinSeedsAsync(cancellationToken).ConfigureAwait(false);
        Table?.Agreement.Start();
        Coordination?.Start();
        _seedLoop = Task.Run(() => Seeds.RunAsync(_stop.Token), CancellationToken.None);
    }

    /// <summary>Stops waiting for a join to succeed, and makes the node an alive member of a cluster of its own.</summary>
    public Task BecomeAliveAsync(CancellationToken cancellationToken) => Pump.CallAsync(
        (engine, now) =>
        {
            engine.BecomeAlive(now);
            return true;
        },
        cancellationToken);

    public Task AnnounceLeavingAsync(CancellationToken cancellationToken) => Pump.CallAsync(
        (engine, now) =>
        {
            engine.AnnounceLeaving(now);
            return true;
        },
        cancellationToken);

    /// <summary>Leaves the cluster and waits until other members have been informed. The token only cancels the wait.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        _leaving = true;
        _leaveSettled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Pump.CallAsync(
            (engine, now) =>
            {
                engine.Leave(now);
                return true;
            },
            CancellationToken.None).ConfigureAwait(false);
        try
        {
            await _leaveSettled.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await Pump.CallAsync(
                (engine, _) =>
                {
                    engine.Stop();
                    return true;
                },
                CancellationToken.None).ConfigureAwait(false);
            GossipLog.Left(_logger);
        }
    }

    /// <summary>Shuts down all parts immediately, without notifying other nodes.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _seedLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Table is not null)
        {
            await Coordination!.DisposeAsync().ConfigureAwait(false);
            await Table.DisposeAsync().ConfigureAwait(false);
        }

        await _sealedTransport.DisposeAsync().ConfigureAwait(false);
        await Pump.DisposeAsync().ConfigureAwait(false);
        _plan.Dispose();
        ReleaseWaiters();
        Views.Complete();
        _stop.Dispose();
    }

    /// <summary>Changes the node's own tags and metadata atomically.</summary>
    public Task UpdateAsync(NodeUpdate update, CancellationToken cancellationToken) => Pump.CallAsync(
        (engine, now) =>
        {
            engine.ChangeFacts(now, update.Changes);
            return true;
        },
        cancellationToken);

    private EngineOptions CreateEngineOptions() => new()
    {
        Self = Identity.Instance,
        Endpoint = Identity.Endpoint,
        ClusterHash = Identity.ClusterHash,
        Timing = ProtocolTiming.For(_options.Profile).WithSilenceTimeout(_options.SilenceTimeout),
        RandomSeed = _random.NextUInt64(),
        Traits = _options switch
        {
            { Client: true } => MemberTraits.Client | MemberTraits.StreamOnly,
            { HasDatagrams: false } or { WebOnly: true } => MemberTraits.StreamOnly,
            _ => MemberTraits.None,
        },
        Versions = Identity.Versions,
        Features = NodeFeatures.All,
        ApplicationVersion = _options.ApplicationVersion,
        AcceptsApplicationVersion = _options.AcceptApplicationVersion is null ? null : AcceptsApplicationVersion,
        MaxDatagramSize = MaxDatagramSize,
        MaxMembers = _options.MaxMembers,
        FactLimits = new FactLimits { MaxBytes = _options.MaxMetadataBytes },
        Clock = _clock,
        BroadcastWindow = _options.Messaging.BroadcastWindow,
        MaxBroadcastBytes = _options.Messaging.BroadcastBytes,
        BroadcastCounters = BroadcastCounters,
        ProbeCounters = Probes,
    };

    /// <summary>Calls the user's predicate. If it throws, the joining node is refused, and this node keeps running.</summary>
    private bool AcceptsApplicationVersion(string version)
    {
        try
        {
            return _options.AcceptApplicationVersion!(version);
        }
        catch (Exception e)
        {
            GossipLog.VersionCheckFailed(_logger, UntrustedText.Clean(version), e);
            return false;
        }
    }

    private void SetInitialFacts(GossipEngine engine, in Moment now)
    {
        List<FactChange> facts = Identity.Name is { } name ? [new FactChange(FactKind.System, ViewBuilder.NameKey, name)] : [];
        if (_options.ApplicationVersion.Length > 0)
        {
            facts.Add(new FactChange(FactKind.System, ViewBuilder.ApplicationVersionKey, _options.ApplicationVersion));
        }

        facts.AddRange(_options.Tags.Select(tag => new FactChange(FactKind.Tag, tag, true)));
        facts.AddRange(_options.Metadata.Select(pair => new FactChange(FactKind.Metadata, pair.Key, pair.Value)));
        engine.ChangeFacts(now, facts);
    }
}
