using System.Collections.Immutable;

namespace Gossip.Silos;

/// <summary>Remembers the node of each silo until Orleans declares the silo dead, because a client forgets all members while none answers.</summary>
/// <remarks>A silo that gossip has found since the latest copy of Orleans' membership may be missing from that copy. It stays until the next one.</remarks>
internal sealed class SiloNodeCache
{
    private readonly HashSet<string> _awaitingCopy = [with(StringComparer.Ordinal)];
    private Dictionary<string, ClusterMember> _byAddress = [with(StringComparer.Ordinal)];
    private IReadOnlyDictionary<string, MessageHostState>? _latestCopy;
    private HashSet<string> _knownAtLatestCopy = [with(StringComparer.Ordinal)];

    /// <summary>Records the silos of a view.</summary>
    /// <returns>The view's members with the silos that it has forgotten, and the active silos that no view has had. Both are ordered by id.</returns>
    public (List<ClusterMember> Members, ImmutableArray<UndiscoveredSilo> Unfound) Update(
        ClusterView view, IReadOnlyDictionary<string, MessageHostState> membership, DateTimeOffset now)
    {
        var forgotten = RecordAndFindForgotten(view, membership, now);
        var undiscovered = membership.Where(row => row.Value == MessageHostState.Active && !_byAddress.ContainsKey(row.Key))
            .Select(static row => new UndiscoveredSilo(row.Key, IsActive: true))
            .OrderBy(static silo => silo.Instance.Id);
        return (Merge(view, forgotten), [.. undiscovered]);
    }

    /// <summary>Whether the view has forgotten a present silo, of which only the next copy of Orleans' membership can say whether it lives.</summary>
    public bool AwaitsCopy(ClusterMember silo) => SiloMetadata.AddressOf(silo) is { } address && _awaitingCopy.Contains(address);

    private static List<ClusterMember> Merge(ClusterView view, List<ClusterMember> forgotten)
    {
        if (forgotten.Count == 0)
        {
            return [.. view.Members];
        }

        var byId = view.Members.ToDictionary(static member => member.Id);
        foreach (var silo in forgotten.OrderBy(static silo => silo.Instance.Generation))
        {
            // Any other member with this id has restarted, so the forgotten silo has ended.
            if (view.Find(silo.Id) is not { } member || IsReturning(member, silo))
            {
                byId[silo.Id] = silo;
            }
        }

        return [.. byId.Values.OrderBy(static member => member.Id)];
    }

    /// <summary>Whether a client has found a forgotten silo again, but not yet its tags. Until then, the remembered ones count.</summary>
    private static bool IsReturning(ClusterMember member, ClusterMember remembered) =>
        member is { IsPresent: true, AwaitsMetadata: true } && member.Instance == remembered.Instance;

    private List<ClusterMember> RecordAndFindForgotten(ClusterView view, IReadOnlyDictionary<string, MessageHostState> membership, DateTimeOffset now)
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

        if (!ReferenceEquals(membership, _latestCopy))
        {
            _latestCopy = membership;
            _knownAtLatestCopy = [with(StringComparer.Ordinal), .. before.Keys, .. _byAddress.Keys];
            _awaitingCopy.Clear();
        }

        List<ClusterMember> forgotten = [];
        foreach (var (address, last) in before.Where(silo => !_byAddress.ContainsKey(silo.Key)))
        {
            // A node without Orleans never gets a copy of Orleans' membership, so it would remember the silo forever.
            var isNewerThanCopy = membership.Count > 0 && !_knownAtLatestCopy.Contains(address);
            if (isNewerThanCopy && last.IsPresent)
            {
                _awaitingCopy.Add(address);
            }

            var mayLive = membership.TryGetValue(address, out var state) ? state != MessageHostState.Dead : _awaitingCopy.Contains(address);
            if (mayLive)
            {
                var silo = last.State == MemberState.Left ? last : last with { State = MemberState.Dead, SilentSince = last.SilentSince ?? now };
                _byAddress[address] = silo;
                forgotten.Add(silo);
            }
        }

        return forgotten;
    }
}
