namespace Gossip.SignalR;

/// <summary>
/// Keeps the changes of groups that members which look dead have missed. Such a member may be behind a partition, and its clients would stay in their
/// groups. Guarded by <see cref="Backplane.Gate"/>.
/// </summary>
internal sealed class MissedGroupChanges
{
    public const int MaxRemovals = 100_000;

    private readonly Dictionary<NodeInstance, (long Since, List<byte[]> Requests)> _absent = [];
    private readonly Dictionary<(string Hub, string Connection, string Group), long> _removals = [];
    private long _count;

    /// <summary>Records a member that is gone, with the changes that it has not confirmed.</summary>
    public void OnAbsent(NodeInstance member, List<byte[]> requests) => _absent[member] = (_count, requests);

    /// <summary>Records a change of a connection that no present member has. Returns false if a removal finds no room.</summary>
    public bool TryAdd(Frame change)
    {
        var key = (change.Hub, change.Id, change.Names[0]);
        _removals.Remove(key);
        if (change.Kind != FrameKind.Leave || _absent.Count == 0)
        {
            return true;
        }

        return _removals.Count < MaxRemovals && _removals.TryAdd(key, _count++);
    }

    /// <summary>Gets the encoded changes for a member that has returned.</summary>
    public IEnumerable<byte[]> For(NodeInstance member) => _absent.TryGetValue(member, out var absence)
        ? absence.Requests.Concat(_removals.Where(removal => removal.Value >= absence.Since)
            .Select(static removal => new Frame(FrameKind.Leave, removal.Key.Hub, removal.Key.Connection, [removal.Key.Group]).Encode()))
        : [];

    /// <summary>Forgets the members that have returned, left or restarted, and what only they lacked.</summary>
    public void KeepOnly(Predicate<NodeInstance> mayReturn)
    {
        foreach (var member in _absent.Keys.Where(member => !mayReturn(member)))
        {
            _absent.Remove(member);
        }

        var oldest = _absent.Values.Select(static absence => absence.Since).DefaultIfEmpty(_count).Min();
        foreach (var (key, _) in _removals.Where(removal => removal.Value < oldest))
        {
            _removals.Remove(key);
        }
    }
}
