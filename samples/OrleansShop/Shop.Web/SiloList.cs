using Gossip;
using Orleans.Clustering.Gossip;
using Shop.Contracts;
using ClusterMember = Gossip.ClusterMember;

namespace Shop.Web;

/// <summary>Lists the silos with their tags and metadata. Both are in this process's memory, so that needs no network call.</summary>
internal sealed class SiloList(IGossipMembers members, GossipSilos silos)
{
    public IEnumerable<SiloInfo> Silos =>
        Alive.Select(silo => new SiloInfo(silo.Name, [.. silo.Tags], BacklogOf(silo), IsCordoned(silo))).OrderBy(silo => silo.Name);

    private IEnumerable<ClusterMember> Alive => members.View.InState(MemberState.Alive).Where(member => !member.IsLocal);

    public SiloAddress? FindSilo(string name) => Alive.Where(silo => silo.Name == name).Select(silo => silos.SiloOf(silo.Id)).FirstOrDefault();

    private static long? BacklogOf(ClusterMember silo) => silo.Metadata.TryGet<long>(SiloKeys.Backlog, out var backlog) ? backlog : null;

    private bool IsCordoned(ClusterMember silo) => silos.SiloOf(silo.Id) is { } address && silos.IsCordoned(address);
}
