using Gossip.Agreement;
using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Runtime;

namespace Gossip.Tables;

/// <summary>
/// Connects a member's table to the membership protocol, which keeps other tables out (<see cref="TableGuard"/>), and calls the nodes that could create a
/// second one (<see cref="TableCalls"/>).
/// </summary>
internal sealed class TablePresence : INodeService, IAsyncDisposable
{
    /// <summary>The most addresses that a member calls. A bootstrap needs a majority of its nodes, and one of them that is called stops it.</summary>
    private const int MaxFounders = (Configuration.MaxBootstrapNodes / 2) + 1;

    /// <summary>The number of calls after which a seed's name is looked up again, because the seed may return at a new address.</summary>
    private const int CallsPerLookup = 2;

    private readonly NodeRuntime _runtime;
    private readonly AgreementHost _table;
    private readonly TimeProvider _time;
    private readonly TimeSpan _lookupInterval;
    private readonly Dictionary<NodeEndpoint, Guid> _bootstrapLists = [];
    private volatile OwnTable? _own;
    private volatile bool _areSeedsAway;
    private Task _lookups = Task.CompletedTask;
    private (ClusterView? View, Lineage Lineage, Configuration? Voters, IReadOnlyList<NodeEndpoint>? Seeds) _input;

    public TablePresence(NodeRuntime runtime, NodeTable table, ProtocolTiming timing, TimeProvider time)
    {
        (_runtime, _table, _time, _lookupInterval) = (runtime, table.Agreement, time, timing.CallInterval * CallsPerLookup);
        _own = table.StoredLineage.IsNone ? null : new OwnTable(table.StoredLineage.ToMark(), HasMajority: true, []);
        _table.BatchHandled = Update;
        runtime.Seeds.Resolved = () => _table.Pump.Post(static (_, _) => { });
    }

    /// <summary>Gives the membership engine the latest state. Call it once before the node tries its seeds, for the table in its data directory.</summary>
    public Task PublishAsync() => _runtime.Pump.CallAsync((engine, now) => engine.SetTable(now, _own), _runtime.Stopped);

    public void Start() => _lookups = Task.Run(LookUpAsync);

    public void OnViewChanged(ClusterView view)
    {
        // The table's engine gets each view, and then calls Update.
    }

    public void OnCalled(NodeEndpoint from) => _table.Pump.TryPost((engine, now) => engine.OnCalled(now, from), bytes: 0);

    public async ValueTask DisposeAsync() => await _lookups.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private void Update(AgreementEngine engine, ClusterView view)
    {
        var seeds = _runtime.Seeds.Endpoints;
        if (engine.Lineage.IsNone || _input == (view, engine.Lineage, engine.Configuration, seeds) || _runtime.Stopped.IsCancellationRequested)
        {
            return;
        }

        // A node that restarts finds the cluster by itself while one of the seeds runs.
        _input = (view, engine.Lineage, engine.Configuration, seeds);
        _areSeedsAway = _runtime.Seeds.IsConfigured && !seeds.Any(seed => _runtime.Seeds.IsAlive(view, seed));
        NodeEndpoint[] founders = [.. FindLoneFounders(engine, view, seeds).Union(_areSeedsAway ? seeds : []).Take(MaxFounders)];
        var own = new OwnTable(engine.Lineage.ToMark(), engine.IsQuorate, _own is { } last && last.Founders.SequenceEqual(founders) ? last.Founders : founders);
        if (own != _own)
        {
            _own = own;
            _ = PublishQuietlyAsync();
        }

        _lookups = _areSeedsAway && _lookups.IsCompleted ? Task.Run(LookUpAsync) : _lookups;
    }

    /// <summary>Finds the absent bootstrap nodes whose list has no running node. Their seeds can differ from this node's, and they may have none.</summary>
    private IEnumerable<NodeEndpoint> FindLoneFounders(AgreementEngine engine, ClusterView view, IReadOnlyList<NodeEndpoint> seeds)
    {
        if (_table.Setup.Bootstrap.Kind == BootstrapKind.Developer)
        {
            return []; // such nodes find each other at the default ports
        }

        var known = engine.Peers.Values.Select(static peer => peer.Address).Concat(seeds).ToHashSet();
        foreach (var forgotten in _bootstrapLists.Keys.Where(address => !known.Contains(address)))
        {
            _bootstrapLists.Remove(forgotten);
        }

        HashSet<Guid> running = [engine.Notice.BootstrapList];
        foreach (var peer in engine.Peers.Values.Where(static peer => peer.Notice is { BootstrapIndex: >= 0, Expect: 0 }))
        {
            _bootstrapLists[peer.Address] = peer.Notice!.BootstrapList;
            running.Add(view.Find(peer.Id)?.State == MemberState.Alive ? peer.Notice.BootstrapList : Guid.Empty);
        }

        return _bootstrapLists.Where(node => !running.Contains(node.Value) && !_runtime.Seeds.IsAlive(view, node.Key)).Select(static node => node.Key);
    }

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
}
