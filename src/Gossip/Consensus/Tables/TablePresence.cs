using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Swim;

namespace Gossip.Tables;

/// <summary>
/// Connects a member's table to the membership protocol, which keeps other tables out (<see cref="ClusterMergeGuard"/>), and calls the nodes that could create
/// a second one (<see cref="TableAnnouncer"/>).
/// </summary>
internal sealed class TablePresence : INodeService, IAsyncDisposable
{
    /// <summary>The most addresses that a member calls. Every majority of bootstrap nodes then includes a called node, which stops the bootstrap.</summary>
    private const int MaxCalledAddresses = (Configuration.MaxBootstrapNodes / 2) + 1;

    /// <summary>The number of calls after which a seed's name is looked up again, because the seed may return at a new address.</summary>
    private const int CallsPerLookup = 2;

    private readonly NodeRuntime _runtime;
    private readonly RegisterHost _table;
    private readonly TimeProvider _time;
    private readonly TimeSpan _lookupInterval;

    /// <summary>Half of a new node's wait before it bootstraps. Providers are asked less often than DNS, because they may call a platform's API.</summary>
    private readonly TimeSpan _providerInterval;

    private volatile LocalTableInfo? _own;
    private volatile bool _areSeedsAway;
    private bool _hasHadSeeds;
    private bool _hasHadMajority;
    private Task _lookups = Task.CompletedTask;
    private Task _providerPolls = Task.CompletedTask;
    private (ClusterView? View, HistoryId HistoryId, Configuration? Voters, IReadOnlyList<NodeEndpoint>? Seeds) _input;

    public TablePresence(NodeRuntime runtime, NodeTable table, RegisterSettings settings, TimeProvider time)
    {
        _runtime = runtime;
        _table = table.Agreement;
        _time = time;
        _lookupInterval = settings.Timing.CallInterval * CallsPerLookup;
        _providerInterval = settings.Timing.ReconnectMin;
        _hasHadSeeds = settings.IsFoundByPolling;
        _own = table.StoredHistoryId.IsNone ? null : new LocalTableInfo(table.StoredHistoryId.ToMark(), HasMajority: true, []);
        _table.BatchHandled = Update;
        runtime.Seeds.Resolved = () => _table.Pump.Post(static (_, _) => { });
    }

    /// <summary>Gives the membership engine the latest state. Call it once before the node tries its seeds, for the table in its data directory.</summary>
    public Task PublishAsync() => _runtime.Pump.CallAsync((engine, now) => engine.SetTable(now, _own), _runtime.Stopped);

    public void Start() => _lookups = _runtime.Guard.Watch(Task.Run(LookUpAsync));

    public void OnCalled(NodeEndpoint from) => _table.Pump.TryPost((engine, now) => engine.OnCalled(now, from), bytes: 0);

    public void OnRivalJoined(ConflictingTable rival) => _table.Pump.Post((engine, now) => engine.OnRival(now, rival.Table, rival.IsOlder));

    public async ValueTask DisposeAsync() => await Task.WhenAll(_lookups, _providerPolls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private void Update(PaxosEngine engine, ClusterView view)
    {
        if (!_hasHadMajority && engine.IsQuorate)
        {
            _hasHadMajority = true;
            _runtime.Claim?.OnMajority();
        }

        var seeds = _runtime.Seeds.Endpoints;
        if (engine.HistoryId.IsNone || _input == (view, engine.HistoryId, engine.Configuration, seeds) || _runtime.Stopped.IsCancellationRequested)
        {
            return;
        }

        _input = (view, engine.HistoryId, engine.Configuration, seeds);
        var absentSeeds = seeds.Where(seed => !_runtime.Seeds.IsAlive(view, seed)).ToList();
        _hasHadSeeds |= _runtime.Seeds.IsConfigured; // a provider's list is empty while no node runs
        _areSeedsAway = _hasHadSeeds && absentSeeds.Count == seeds.Count;

        IReadOnlyList<NodeEndpoint> addresses = ChooseAddressesToCall(engine, view, absentSeeds);
        if (_own is { } last && last.Founders.SequenceEqual(addresses))
        {
            addresses = last.Founders; // the record compares its list by reference
        }

        var own = new LocalTableInfo(engine.HistoryId.ToMark(), engine.IsQuorate, addresses, IsInMemory: _table.Setup.IsBeyondLoopback && !engine.UsesDisks);
        if (own != _own)
        {
            _own = own;
            _ = PublishQuietlyAsync();
        }

        if (_areSeedsAway && _lookups.IsCompleted)
        {
            _lookups = _runtime.Guard.Watch(Task.Run(LookUpAsync));
        }

        if (_areSeedsAway && _providerPolls.IsCompleted)
        {
            _providerPolls = _runtime.Guard.Watch(Task.Run(PollProvidersAsync));
        }
    }

    /// <summary>Chooses the addresses at which a node could start without finding this cluster, and create a second table.</summary>
    private NodeEndpoint[] ChooseAddressesToCall(PaxosEngine engine, ClusterView view, List<NodeEndpoint> absentSeeds)
    {
        var runningLists = engine.Peers.Values
            .Where(peer => view.Find(peer.Id)?.State == MemberState.Alive)
            .Select(static peer => peer.Announcement)
            .Append(engine.Announcement)
            .Where(static announcement => announcement?.BootstrapIndex >= 0)
            .Select(static announcement => announcement!.BootstrapList)
            .ToHashSet();
        var addresses = FindLoneBootstrapNodes(engine, view, runningLists).Union(FindRival(view));

        // A bootstrap node that restarts finds the cluster by itself while a seed and another bootstrap node run.
        if (_areSeedsAway || runningLists.Count == 0)
        {
            addresses = addresses.Union(absentSeeds);
        }

        return [.. addresses.Take(MaxCalledAddresses)];
    }

    /// <summary>Finds the absent bootstrap nodes whose list has no running node. Their seeds can differ from this node's, and they may have none.</summary>
    /// <remarks>Nodes without options need no call, because they find each other at the default ports. Nor do nodes with <c>SeedsListAllNodes</c>.</remarks>
    private IEnumerable<NodeEndpoint> FindLoneBootstrapNodes(PaxosEngine engine, ClusterView view, HashSet<Guid> runningLists) =>
        from peer in engine.Peers.Values
        where _table.Setup.Bootstrap.Mode.Listening != StartupListenPeriod.None && peer.Announcement is { BootstrapIndex: >= 0, Expect: 0 } announcement
            && !runningLists.Contains(announcement.BootstrapList) && !_runtime.Seeds.IsAlive(view, peer.Address)
        select peer.Address;

    /// <summary>Finds a node of another table that only other members have met. Otherwise the two sides would lose each other when one node stops.</summary>
    private static NodeEndpoint[] FindRival(ClusterView view) =>
        !view.Local.SystemMetadata.ContainsKey(TableConflict.MetadataKey) && SplitBrainFinder.FindOutside(view) is { } rivalry ? [rivalry.Other.Address] : [];

    /// <summary>The call fails only if the node has stopped.</summary>
    private async Task PublishQuietlyAsync() => await PublishAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task LookUpAsync()
    {
        do
        {
            await _runtime.Seeds.ResolveAsync(_runtime.Stopped).ConfigureAwait(false);
            await Task.Delay(_lookupInterval, _time, _runtime.Stopped).ConfigureAwait(false);
        }
        while (_areSeedsAway);
    }

    /// <summary>
    /// Polls apart from the DNS lookups, which a slow provider must not delay. Failures cause no backoff, because a new seed waits only a fixed time before
    /// it bootstraps.
    /// </summary>
    private async Task PollProvidersAsync()
    {
        while (_areSeedsAway)
        {
            await _runtime.Seeds.PollProvidersAsync(_runtime.Stopped).ConfigureAwait(false);
            await Task.Delay(_providerInterval, _time, _runtime.Stopped).ConfigureAwait(false);
        }
    }
}
