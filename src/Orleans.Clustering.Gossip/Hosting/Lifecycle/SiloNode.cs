using System.Diagnostics.CodeAnalysis;
using System.Net;
using Gossip;
using Gossip.Runtime;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Ties the gossip node to the silo's lifetime. The node starts before the silo listens, and stops after the silo has marked itself dead in the
/// table. The node is started on first use, either by the silo's lifecycle or by a tool that uses the table without a silo. The service container disposes the
/// node, even if the silo never started.
/// </summary>
internal sealed partial class SiloNode : ILifecycleParticipant<ISiloLifecycle>, IHealthCheckParticipant
{
    /// <summary>
    /// The lifecycle stage that stops the node, which is also that of Orleans' listeners. The silo's last write to the table happens while the next higher
    /// stage stops. Stages stop in reverse order, so the node is still running then.
    /// </summary>
    private const int Stage = ServiceLifecycleStage.RuntimeInitialize - 1;

    /// <summary>The stage at which the node starts beside another provider. Orleans has then read its table, and listed this silo as joining.</summary>
    private const int BesideStage = ServiceLifecycleStage.AfterRuntimeGrainServices + 1;

    /// <summary>
    /// How long this silo waits for gossip to detect that a killed silo at the same address is dead, as a fraction of <c>InitializationTimeout</c>. By default
    /// that is 45 s, which is longer than the detection takes.
    /// </summary>
    private const double AddressWaitFraction = 0.25;

    private readonly IServiceProvider _services;
    private readonly GossipClusteringOptions _options;
    private readonly NodeStart _start;
    private readonly NodeStop _stop;
    private readonly TableMode _table;
    private readonly ILogger _logger;
    private volatile bool _isListed;
    private volatile bool _isStopping;

    public SiloNode(GossipNode node, NodeStop stop, IOptions<GossipClusteringOptions> options, IServiceProvider services, SafeLogger<SiloNode> logger)
    {
        Node = node;
        _stop = stop;
        _options = options.Value;
        _services = services;
        _logger = logger;
        _table = services.GetRequiredService<TableMode>();
        _start = new NodeStart(node, StartNodeAsync);
        var host = services.GetService<IHostApplicationLifetime>();
        Stopping = host?.ApplicationStopping ?? CancellationToken.None;
        Supersession = new TableSupersession(host, logger);
        ShutdownMarkerStore = new ShutdownMarkerStore(node, _options.Table?.DataDirectory, logger);
    }

    public GossipNode Node { get; }

    /// <summary>Tracks whether the other members have replaced this silo's table with a successor table.</summary>
    public TableSupersession Supersession { get; }

    public ShutdownMarkerStore ShutdownMarkerStore { get; }

    /// <summary>The silo of this process, or null in a tool that only uses the table.</summary>
    public SiloAddress? Silo { get; private set; }

    /// <summary>The first lifecycle stage at which the node is running.</summary>
    public int RunningStage => (_table.IsExternal ? BesideStage : Stage) + 1;

    /// <summary>The stage that starts the node. It is not that of Orleans' listeners, because Orleans never stops a stage whose start has failed.</summary>
    private int StartStage => _table.IsExternal ? BesideStage : Stage - 1;

    /// <summary>Whether the node has no seeds but the rows of another provider's table.</summary>
    public bool IsFoundThroughOrleans => _options.SeedProviders.OfType<SiloSeeds>().Any();

    /// <summary>Whether nodes that start at the same time can find this one yet.</summary>
    public bool CanBeFound => _isListed || !IsFoundThroughOrleans;

    /// <summary>Fires when the host begins to stop.</summary>
    public CancellationToken Stopping { get; }

    public bool IsStopping => _isStopping || Stopping.IsCancellationRequested;

    /// <summary>Whether the startup waits for the membership table. That wait explains itself, also for the store, which needs the table.</summary>
    public bool IsWaitingForTable { get; set; }

    /// <summary>Whether no other silo can be reached.</summary>
    public bool IsAlone =>
        Node.State != GossipNodeState.Running || Node.View.Present.All(member => member.IsLocal || SiloAddressMetadata.SiloOf(member) is null);

    /// <summary>Whether the table can be read within a timeout. A successful read proves that a majority of the table's voters is reachable.</summary>
    public async Task<bool> HasMajorityAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(timeout);
        try
        {
            await Node.Table.ReadAllAsync(timeoutSource.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <inheritdoc cref="NodeStart.WaitAsync"/>
    public Task StartAsync(CancellationToken cancellationToken) => _start.WaitAsync(cancellationToken);

    /// <summary>
    /// Waits until gossip shows no other live silo at this silo's address. If this silo joined without waiting, Orleans would declare the other silo dead,
    /// because it treats the newest silo at an address as a restart.
    /// </summary>
    /// <exception cref="GossipClusteringException">Another silo still has the address after the wait, so it is running.</exception>
    public async Task WaitUntilAddressIsFreeAsync(CancellationToken cancellationToken)
    {
        if (FindOtherSiloAtSameAddress() is null)
        {
            return;
        }

        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(_options.InitializationTimeout * AddressWaitFraction);
        using var wait = new StartupWaitLogger(
            _logger, $"another silo at {Silo!.Endpoint} to stop", static () => "If that silo should keep running, give this silo another address.");
        try
        {
            await foreach (var _ in Node.WatchAsync(timeoutSource.Token).ConfigureAwait(false))
            {
                if (FindOtherSiloAtSameAddress() is null)
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new GossipClusteringException(
                $"Another silo runs at this silo's address, {Silo.Endpoint}. Its gossip node is at {FindOtherSiloAtSameAddress()?.Address}. "
                + "Give each silo its own address, with ConfigureEndpoints or in section Orleans:Endpoints. If all machines have that address, "
                + $"as on Docker's bridge, leave it unset, and set {nameof(GossipOptions.AdvertiseNetwork)} to their shared network.");
        }
    }

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(SiloNode), Stage, new Observer(static _ => Task.CompletedTask, StopAsync));
        lifecycle.Subscribe(nameof(SiloNode), StartStage, _table.IsExternal ? StartBesideAsync : StartAsync);
        if (_table.IsExternal)
        {
            lifecycle.Subscribe(nameof(SiloNode), BesideStage - 1, token =>
            {
                StartOnceListedAsync(token).Ignore(); // the next stage reports a failure
                return Task.CompletedTask;
            });
        }

        lifecycle.Subscribe(nameof(SiloNode), ServiceLifecycleStage.Last, new Observer(static _ => Task.CompletedTask, BeginStop));
    }

    public bool CheckHealth(DateTime lastCheckTime, [NotNullWhen(false)] out string? reason)
    {
        var isHealthy = Node.State == GossipNodeState.Running || IsStopping || _table.IsExternal;
        reason = isHealthy ? null : $"The gossip node of this silo is {Node.State}.";
        return reason is null;
    }

    private global::Gossip.ClusterMember? FindOtherSiloAtSameAddress() =>
        Silo is null
            ? null
            : Node.View.Present.FirstOrDefault(member =>
                !member.IsLocal && SiloAddressMetadata.SiloOf(member) is { } other && other.Endpoint.Equals(Silo.Endpoint));

    /// <summary>
    /// Orleans lists this silo, and then waits up to 3 s until it has told the other silos. In a rollout that changes <see cref="GrainConnections"/>, those
    /// connections need the levels that gossip announces.
    /// </summary>
    private async Task StartOnceListedAsync(CancellationToken cancellationToken)
    {
        var own = _services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var views = _services.GetRequiredService<IClusterMembershipService>().MembershipUpdates;
        await views.FirstAsync(view => view.GetSiloStatus(own) == SiloStatus.Joining, cancellationToken).ConfigureAwait(false);
        _isListed = true;
        await StartAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task StartBesideAsync(CancellationToken cancellationToken)
    {
        _isListed = true;
        await StartAsync(cancellationToken).ConfigureAwait(false);
        await _services.GetRequiredService<SplitBrainGuard>().CheckMembersAsync(Node, cancellationToken).ConfigureAwait(false);
    }

    private async Task StartNodeAsync()
    {
        Silo = _services.GetService<ILocalSiloDetails>()?.SiloAddress;
        var setup = Silo is null ? null : await PrepareAsync(Silo).ConfigureAwait(false);
        if (!CanBeFound && _options.Table is { InitialNodes: > 1 })
        {
            LogUsedEarly();
        }

        using (new StartupWaitLogger(_logger, "its gossip node to start", static () => "Check that the seeds, DNS and the data directory's disk respond."))
        {
            await Node.StartAsync(Stopping).ConfigureAwait(false);
        }

        if (!_table.IsExternal && Node.TableOrNull is { } table)
        {
            Supersession.Watch(table.Agreement.GaveWay);
        }

        if (setup?.IsCutOffFrom(Node.View.Local.Address) == true)
        {
            await Node.StopAsync(Stopping).ConfigureAwait(false);
            throw new GossipClusteringException(
                $"This silo would advertise {setup.Silo}, which other machines cannot reach, while its gossip node is at {Node.View.Local.Address}. "
                + "The machine had no IPv4 address when Orleans chose one. Start the silo after the network is up (systemd: "
                + "network-online.target). With only IPv6, let Orleans listen on [::], and set Orleans:Endpoints:AdvertisedIPAddress.");
        }
    }

    private async Task<SiloSetup> PrepareAsync(SiloAddress silo)
    {
        var setup = _services.GetRequiredService<SiloSetup>();
        var setupLogger = new SafeLogger(_services.GetRequiredService<ILoggerFactory>().CreateLogger(SetupLog.Category));
        SetupLog.Write(setupLogger, setup, GuardedNode.LevelOfSilo(_options, _table));
        if (setup.IsSiloUnreachable)
        {
            throw new GossipClusteringException(
                $"This silo would advertise {setup.Silo}, but a PostConfigure of EndpointOptions makes it listen elsewhere. "
                + "Set AdvertisedIPAddress there too, or set the listening endpoints with Configure.");
        }

        if (setup.Source == AddressSource.Network && !silo.Endpoint.Address.Equals(setup.Silo))
        {
            throw new GossipClusteringException(
                $"AdvertiseNetwork puts this silo at {setup.Silo}, but the code that sets the gossip options has already read its SiloAddress, {silo}. "
                + "Set the silo's address in Orleans:Endpoints:AdvertisedIPAddress.");
        }

        RefuseAddressReadEarly(setup);
        GuardedNode.Announce(_options, _table);
        _options.Metadata[SiloMetadata.AddressKey] = SiloRow.KeyOf(silo);
        _options.Metadata[SiloMetadata.PausedKey] = SiloMetadata.Starting; // until HandlerLifecycle deletes it
        if (_options.Table is { Votes: true })
        {
            _options.Metadata[SiloMetadata.StartingKey] = SiloMetadata.Starting;
        }

        if (setup.Node is { } address)
        {
            _options.AdvertiseAddress = new IPEndPoint(address, 0).ToString(); // with the bound port
        }

        var addresses = _services.GetRequiredService<AddressMonitor>();
        addresses.ChecksSiloPorts = !_table.IsExternal;
        addresses.Start();
        if (setup.Mode.ReplacesAnother)
        {
            await _services.GetRequiredService<SplitBrainGuard>().CheckReplacedAsync(silo, Stopping).ConfigureAwait(false);
        }

        return setup;
    }

    /// <summary>Orleans fixes both of its addresses at their first use, which can come before this package has chosen them.</summary>
    private void RefuseAddressReadEarly(SiloSetup setup)
    {
        var details = _services.GetRequiredService<ILocalSiloDetails>();
        SiloAddress?[] advertised = [details.SiloAddress, details.GatewayAddress];
        var stale = Array.Find(advertised, address => address?.Endpoint.Address.Equals(setup.Silo) == false);
        if (stale is not null && setup.Source != AddressSource.Application)
        {
            throw new GossipClusteringException(
                $"This silo would advertise {stale}, because the code that sets the gossip options has read that address. Its endpoints are at {setup.Silo}, "
                + "so other silos and clients could not reach it. Set the silo's address in Orleans:Endpoints:AdvertisedIPAddress.");
        }
    }

    [LoggerMessage(EventId = 71, Level = LogLevel.Warning,
        Message = "The store or a lock was used before this silo joined Orleans' membership, through which the voters find each other. The call can fail "
            + "if it blocks the silo's startup. Move it to AddStartupTask (default stage) or a hosted service after UseOrleans, or set Gossip:Seeds.")]
    private partial void LogUsedEarly();

    private Task BeginStop(CancellationToken cancellationToken)
    {
        _isStopping = true;
        return Task.CompletedTask;
    }

    private Task StopAsync(CancellationToken cancellationToken) => _stop.RequestAsync(Node, cancellationToken);

    private sealed class Observer(Func<CancellationToken, Task> start, Func<CancellationToken, Task> stop) : ILifecycleObserver
    {
        public Task OnStart(CancellationToken cancellationToken = default) => start(cancellationToken);

        public Task OnStop(CancellationToken cancellationToken = default) => stop(cancellationToken);
    }
}
