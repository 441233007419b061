using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>A client's last read of the membership table. It spares the voters another read until gossip shows a change.</summary>
internal sealed class CachedTableRead(int version, IReadOnlyList<MembershipEntry> silos, IList<Uri> gateways)
{
    /// <summary>Orleans' own default period. It covers a change whose coordinator ended before it announced the version.</summary>
    private static readonly TimeSpan LongestUse = TimeSpan.FromMinutes(1);

    private readonly long _readAt = TimeProvider.System.GetTimestamp();

    public IList<Uri> Gateways => gateways;

    public IReadOnlyList<MembershipEntry> Silos => silos;

    public bool IsCurrent(int? announcedVersion, ClusterView view)
    {
        if (announcedVersion != version || gateways.Count == 0 || TimeProvider.System.GetElapsedTime(_readAt) >= LongestUse)
        {
            return false;
        }

        // Gossip may miss a version of the table if it does not know every active silo, or reaches none. One silent silo among others does no harm.
        var known = view.Members.Where(static member => member.State != MemberState.Left).Select(SiloAddressMetadata.SiloOf).ToHashSet();
        var active = silos.Where(static silo => silo.Status == SiloStatus.Active).Select(static silo => silo.SiloAddress).ToHashSet();
        var alive = view.InState(MemberState.Alive).Select(SiloAddressMetadata.SiloOf).OfType<SiloAddress>();
        return known.IsSupersetOf(active) && active.Overlaps(alive);
    }
}
