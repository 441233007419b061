namespace Gossip.Silos;

/// <summary>Remembers the node of each silo until Orleans declares the silo dead, because a client forgets all members while none answers.</summary>
internal sealed class SiloMemory
{
    private Dictionary<string, ClusterMember> _byAddress = [];

    public bool Knows(string address) => _byAddress.ContainsKey(address);

    /// <summary>Records the silos of a view. Returns its members and the silos that it has forgotten, ordered by id.</summary>
    public List<ClusterMember> Complete(ClusterView view, IReadOnlyDictionary<string, MessageHostState> membership)
    {
        var recalled = RecordAndFindForgotten(view, membership)
            .Where(silo => view.Find(silo.Id) is not { } member || IsReturning(member, silo)) // otherwise its node has restarted, so it has ended
            .OrderByDescending(static silo => silo.Instance.Generation)
            .ToList();
        return recalled.Count == 0 ? [.. view.Members] : [.. recalled.UnionBy(view.Members, static member => member.Id).OrderBy(static member => member.Id)];
    }

    /// <summary>Whether a client has found a forgotten silo again, but not yet its tags. Until then, the remembered ones count.</summary>
    private static bool IsReturning(ClusterMember member, ClusterMember remembered) =>
        member is { IsPresent: true, AwaitsFacts: true } && member.Instance == remembered.Instance;

    private List<ClusterMember> RecordAndFindForgotten(ClusterView view, IReadOnlyDictionary<string, MessageHostState> membership)
    {
        var before = _byAddress;
        _byAddress = new(StringComparer.Ordinal);
        foreach (var member in view.Members)
        {
            if (SiloMetadata.AddressOf(member) is { } address)
            {
                _byAddress[address] = member;
            }
        }

        List<ClusterMember> forgotten = [];
        foreach (var (address, state) in membership)
        {
            if (state != MessageHostState.Dead && !Knows(address) && before.TryGetValue(address, out var last))
            {
                var silo = last.State == MemberState.Left ? last : last with { State = MemberState.Dead };
                _byAddress[address] = silo;
                forgotten.Add(silo);
            }
        }

        return forgotten;
    }
}
