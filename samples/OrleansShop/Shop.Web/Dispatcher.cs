using Gossip;
using Shop.Contracts;
using ClusterMember = Gossip.ClusterMember;

namespace Shop.Web;

/// <summary>Chooses silos by their tags and metadata. Both are in this process's memory, so a choice needs no network call.</summary>
internal sealed class Dispatcher(IGossipMembers members)
{
    public IEnumerable<SiloInfo> Silos => Alive.Select(silo => new SiloInfo(silo.Name, [.. silo.Tags], BacklogOf(silo))).OrderBy(silo => silo.Name);

    private IEnumerable<ClusterMember> Alive => members.View.InState(MemberState.Alive).Where(member => !member.IsLocal);

    /// <summary>Gets the packing silos with the shortest backlog, or null if none is ready. A request goes to a random one of them.</summary>
    public Target? ChoosePackers()
    {
        var leastBusy = Alive.Where(silo => silo.HasTag(SiloTags.Packing) && BacklogOf(silo) is not null).GroupBy(BacklogOf).MinBy(silos => silos.Key);
        return leastBusy is null ? null : Target.Nodes(leastBusy.Select(silo => silo.Id));
    }

    private static long? BacklogOf(ClusterMember silo) => silo.Metadata.TryGet<long>(SiloKeys.Backlog, out var backlog) ? backlog : null;
}
