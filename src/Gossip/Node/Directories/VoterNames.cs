using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Node;

/// <summary>
/// Remembers the names of the table's voters. After a restart of the cluster, no view has the voters that are still absent, and errors must name them.
/// Those names are announced, because the tool and new nodes have no directory to read them from.
/// </summary>
internal sealed class VoterNames
{
    private readonly Lock _gate = new();
    private readonly INodeContext _node;
    private readonly RegisterHost _table;
    private volatile string _all;
    private string? _announced; // null until the seeds were tried, which usually shows all voters

    public VoterNames(INodeContext node, RegisterHost table, string stored)
    {
        _node = node;
        _table = table;
        _all = stored;
        NodeNameLookup.AddSource(this, id => NameList.Find(_all, id) is { } name ? (name, 0, false) : null);
    }

    /// <summary>The names as a <see cref="NameList"/>.</summary>
    public string All => _all;

    public void Start()
    {
        lock (_gate)
        {
            _announced = "";
            OnViewChanged(_node.View);
        }
    }

    public void OnViewChanged(ClusterView view)
    {
        if (_table.Voters is not { } configuration)
        {
            return;
        }

        var voters = configuration.Acceptors.Take(Configuration.MaxAcceptors).Select(static voter => voter.Node).ToList();
        lock (_gate)
        {
            _all = NameList.Write(voters, id => view.Find(id)?.OwnName ?? NameList.Find(_all, id));
            var absent = NameList.Write(voters, id => view.Find(id) is null ? NameList.Find(_all, id) : null);
            if (_announced is not null && absent != _announced)
            {
                _announced = absent;
                _ = AnnounceAsync(absent);
            }
        }
    }

    private async Task AnnounceAsync(string names)
    {
        try
        {
            await _node.AnnounceAsync(NameList.MetadataKey, names.Length > 0 ? names : default(MetadataValue?), CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (e is MetadataLimitException or GossipStateException)
        {
            // The names are optional: without them, other nodes show the voters' ids.
        }
    }
}
