using Gossip.Coordination;
using Gossip.Discovery;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Runtime;
using Gossip.Silos;
using Gossip.Tables;
using Gossip.Transport;

namespace Gossip.Node;

/// <summary>The steps of a node's startup: it opens the sockets and the registers, plugs the features into the runtime, and tries the seeds once.</summary>
internal sealed class NodeStartup(GossipNode node, RegisterMetrics metrics)
{
    private readonly GossipOptions _options = node.Options;
    private readonly NodeContext _context = node.Context;
    private readonly SeededRandom _random = new(node.RandomSeed);

    private TimeProvider Time => _context.TimeProvider;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var directory = await NodeDirectory.ChooseAsync(_options, Time, cancellationToken).ConfigureAwait(false);
        var tlsLinks = _options.Tls is { } tls ? new TlsLinks(tls, node.Logger) : null;
        var seedResolver = SeedLookup.CreateResolver(_options.DnsServers, Time, SeededRandom.Mix(node.RandomSeed));
        var plan = await AddressPlan.OpenAsync(_options, seedResolver, node.Gate, tlsLinks, Time, cancellationToken).ConfigureAwait(false);
        var runtime = await CreateRuntimeAsync(directory, plan).ConfigureAwait(false);
        Attach(runtime);
        TablePresence? presence = null;
        if (_options.Table is { } table)
        {
            presence = await OpenRegistersAsync(runtime, table, directory, plan.Advertised, cancellationToken).ConfigureAwait(false);
        }

        await runtime.StartAsync(NodeSetup.GetInitialMetadata(_options, runtime.Identity.Name, directory), cancellationToken).ConfigureAwait(false);
        await (presence?.PublishAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        LogStarted(runtime, plan.Advertised);
        await runtime.JoinSeedsAsync(_options.SeedsMustResolve && !_options.ObeysNodeList, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Creates the runtime, which then owns the sockets. Closes them if that fails, so that the start can be repeated.</summary>
    private async Task<NodeRuntime> CreateRuntimeAsync(NodeDirectory? directory, AddressPlan plan)
    {
        try
        {
            return NodeSetup.CreateRuntime(_options, directory?.Own, plan, node.Keys, _random, _context, StopInBackground);
        }
        catch
        {
            await plan.Transport.DisposeAsync().ConfigureAwait(false);
            plan.Dispose();
            throw;
        }
    }

    private void Attach(NodeRuntime runtime)
    {
        runtime.OtherNamesSeen = node.OtherNamesSeen;
        var messages = node.Messages;
        var lifelines = new LifelineService(_context, messages.Service.Silos, messages.HostLink.OnDeathNotice);
        runtime.Add(messages.Service, node.Topics, node.Streams.Service, lifelines);
        runtime.Add(node.JointStop is { } jointStop ? [jointStop.Drains] : []);
        _context.Attach(runtime);
    }

    /// <summary>Opens the table and the lock store. Returns the service that announces the table, or null for a client.</summary>
    private async Task<TablePresence?> OpenRegistersAsync(
        NodeRuntime runtime, TableOptions options, NodeDirectory? directory, NodeEndpoint advertised, CancellationToken cancellationToken)
    {
        var portCheck = _options.Machine?.PortCheck ?? VacantAddressFinder.ConnectAsync;
        var list = runtime.AllNodes is { } seeds ? new NodeListReader(_context, seeds, portCheck) : null;
        runtime.Add(list is null ? [] : [list]);
        var bootstrap = list is null
            ? NodeSetup.CreateBootstrapPlan(_options, options, advertised) // throws before the directory is locked
            : NodeSetup.CreateBootstrapPlan(options, list);
        var settings = NodeSetup.CreateRegisterSettings(_options, options, directory, metrics) with
        {
            KnowsLockStore = () => node.CoordinationOrNull is { IsKnown: true },
        };
        var table = await NodeTable.OpenAsync(_context, options, settings, bootstrap, _random, cancellationToken).ConfigureAwait(false);
        node.TableOrNull = table;
        var opener = new LockStoreOpener(_context, options, settings, table, new SeededRandom(_random.NextUInt64()))
        {
            MajorityFound = () => runtime.Claim?.OnMajority(),
        };
        var lockStore = new LockStoreService(_context, table, opener);
        node.CoordinationOrNull = new NodeCoordination(_context, opener, lockStore);
        runtime.Add(table.Agreement, lockStore);
        var presence = _options.Client ? null : new TablePresence(runtime, table, settings, Time);
        runtime.Add(presence is null ? [] : [presence]);
        if (settings.OffersVote && options.Zone.Length > 0)
        {
            node.SeedMajorityWatch = new SeedMajorityWatch(_context, table.Agreement);
            runtime.Add(node.SeedMajorityWatch);
        }

        if (settings.OffersVote || directory is not null)
        {
            ClaimIdentity(runtime, table, directory, advertised);
        }

        return presence;
    }

    /// <summary>Makes a node that may vote, or has a directory, yield if another process has its identity.</summary>
    private void ClaimIdentity(NodeRuntime runtime, NodeTable table, NodeDirectory? directory, NodeEndpoint advertised)
    {
        var place = new NodePlace(_options.Machine?.Name ?? Environment.MachineName, advertised.ToString());
        if (directory is not null)
        {
            runtime.Add(directory.FinishOpening(
                _context,
                table,
                place,
                takesPart: () => runtime.Claim is { IsHeld: true },
                knowsLockStore: () => node.CoordinationOrNull?.Host?.Agreement.Voters is not null));
        }

        var claim = new DirectoryClaim(directory?.Own, table.Agreement);
        runtime.OpenClaim(claim.ReadGrounds(place, hasFixedSeeds: !NodeSetup.AddressMayChange(_options)), claim.Yield);
        runtime.Generations.ConfirmDirectory = node.ConfirmDirectory;
    }

    private void LogStarted(NodeRuntime runtime, NodeEndpoint address)
    {
        if (_options.Client)
        {
            GossipLog.Started(node.Logger, node.Instance, "no port", "no address", _options.ClusterName);
        }
        else
        {
            var bound = _options.WebOnly ? "its web address only" : runtime.Transport.LocalEndpoint.ToString();
            GossipLog.Started(node.Logger, node.Instance, bound, address.ToString(), _options.ClusterName);
        }

        OptionWarnings.Log(_options, address, node.Logger);
    }

    private void StopInBackground() => _ = Task.Run(() => node.StopAsync());
}
