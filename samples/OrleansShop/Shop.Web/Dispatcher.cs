using Gossip;
using Orleans.Clustering.Gossip;
using Shop.Contracts;
using ClusterMember = Gossip.ClusterMember;

namespace Shop.Web;

/// <summary>Chooses silos by their tags and metadata. Both are in this process's memory, so a choice needs no network call.</summary>
internal sealed class Dispatcher(IGossipMembers members, GossipSilos silos)
{
    public IEnumerable<SiloInfo> Silos =>
        Alive.Select(silo => new SiloInfo(silo.Name, [.. silo.Tags], BacklogOf(silo), IsCordoned(silo))).OrderBy(silo => silo.Name);

    private IEnumerable<ClusterMember> Alive => members.View.InState(MemberState.Alive).Where(member => !member.IsLocal);

    public SiloAddress? FindSilo(string name) => Alive.Where(silo => silo.Name == name).Select(silo => silos.SiloOf(silo.Id)).FirstOrDefault();

    /// <summary>Gets the packing silos with the shortest backlog, or null if none is ready. A request goes to a random one of them.</summary>
    /// <remarks>A cordoned silo comes last, however short its backlog is.</remarks>
    public Target? ChoosePackers()
    {
        var leastBusy = Alive.Where(silo => silo.HasTag(SiloTags.Packing) && BacklogOf(silo) is not null)
            .GroupBy(silo => (IsCordoned(silo), BacklogOf(silo)))
            .MinBy(group => group.Key);
        return leastBusy is null ? null : Target.Nodes(leastBusy.Select(silo => silo.Id));
    }

    private static long? BacklogOf(ClusterMember silo) => silo.Metadata.TryGet<long>(SiloKeys.Backlog, out var backlog) ? backlog : null;

    private bool IsCordoned(ClusterMember silo) => silos.SiloOf(silo.Id) is { } address && silos.IsCordoned(address);
}
