namespace Gossip.Caching;

/// <summary>The other nodes that run this application's cache, whether they are members of its table or not.</summary>
internal sealed class PeerSet(NodeInstance self, bool allowsStaleValues)
{
    private readonly Dictionary<NodeInstance, CachePeer> _peers = [];

    public NodeInstance Self => self;

    public IEnumerable<CachePeer> All => _peers.Values;

    /// <summary>Whether gossip knows no other node, with or without a cache.</summary>
    public bool IsAlone { get; set; }

    /// <summary>Whether another node could take this node's entries.</summary>
    public bool HasSuccessor => All.Any(static peer => !peer.Status.IsStopping && (peer.IsReachable || peer.IsPresent));

    public bool IsAnyServing => All.Any(static peer => peer.IsReachable && peer.Status.HasLease);

    /// <summary>Whether an empty cache must not begin here, because a node beyond reach may serve the old one.</summary>
    public bool ForbidsNewCache => !allowsStaleValues && All.Any(static peer => peer.IsMissing);

    public CachePeer GetOrAdd(NodeInstance node)
    {
        if (!_peers.TryGetValue(node, out var peer))
        {
            peer = new CachePeer(node);
            _peers.Add(node, peer);
        }

        return peer;
    }

    /// <summary>Takes gossip's view, and forgets the nodes that are gone. Members of the table stay, because quorums count them.</summary>
    public void Refresh(TimeSpan now, IEnumerable<NodeInstance> announced, Func<NodeInstance, GossipPresence> presenceOf, PartitionTable? table)
    {
        foreach (var node in announced.Union(_peers.Keys).ToList())
        {
            var peer = GetOrAdd(node);
            peer.OnPresence(now, presenceOf(node));
            var isGone = !peer.IsPresent && !peer.IsReachable && (allowsStaleValues || !peer.IsMissing);
            if (isGone && table?.HasNode(node) != true)
            {
                _peers.Remove(node);
            }
        }
    }

    /// <summary>Records that this node can use the cache of a table. Silent nodes that the table does not list have no part in it.</summary>
    public void OnAvailable(PartitionTable table)
    {
        foreach (var peer in All)
        {
            peer.IsAwaited = peer.IsReachable;
        }

        foreach (var member in table.Members.Where(member => member.Node != self))
        {
            GetOrAdd(member.Node).IsAwaited = true;
        }
    }

    public void OnOwnPause(TimeSpan now)
    {
        foreach (var peer in All)
        {
            peer.PausedUntil = now;
        }
    }

    /// <summary>Makes this node wait for a whole lease before it votes to remove any member of a table.</summary>
    public void AssumeFreshLeases(TimeSpan now, PartitionTable table)
    {
        foreach (var member in table.Members.Where(member => member.Node != self))
        {
            GetOrAdd(member.Node).GrantedAt = now;
        }
    }
}
