using Gossip.Silos;

using Member = Gossip.ClusterMember;

namespace Orleans.Clustering.Gossip;

/// <summary>The gateways of an Orleans client.</summary>
internal interface IMaskableGateways
{
    /// <summary>The gateways of the provider's latest list.</summary>
    IReadOnlyList<SiloAddress> Listed { get; }

    /// <summary>Keeps new calls away from a gateway. Unless it is repeated, the mask ends when the provider's list can no longer be stale.</summary>
    void Mask(SiloAddress gateway);

    void Unmask(SiloAddress gateway);
}

/// <summary>Decides which gateways get no new calls: those of the silos that gossip suspects or calls dead.</summary>
internal sealed class GatewayMasks(IMaskableGateways gateways)
{
    private readonly HashSet<SiloAddress> _masked = [];

    /// <param name="silos">The silos that have neither left nor been declared dead by Orleans.</param>
    public void Update(IReadOnlyList<Member> silos)
    {
        if (_masked.Count == 0 && !silos.Any(static silo => silo.IsSuspected))
        {
            return;
        }

        var listed = gateways.Listed;
        var serving = GatewaysOf(silos.Where(static silo => !silo.IsSuspected && !SiloMetadata.IsStopping(silo)));
        var suspected = GatewaysOf(silos.Where(static silo => silo.IsSuspected)).Except(serving).Intersect(listed).ToList();

        // Then the client's contact may be the silo that is cut off, and must not get all calls.
        var isMajority = 2 * suspected.Count > listed.Count;

        // The mask of a silo that has ended stays, because a database's list has its gateway for up to a minute.
        foreach (var gateway in _masked.Where(gateway => isMajority || serving.Contains(gateway) || !listed.Contains(gateway)).ToList())
        {
            _masked.Remove(gateway);
            gateways.Unmask(gateway);
        }

        foreach (var gateway in isMajority ? [] : suspected)
        {
            _masked.Add(gateway);
            gateways.Mask(gateway);
        }
    }

    private static HashSet<SiloAddress> GatewaysOf(IEnumerable<Member> silos) =>
        [.. silos.Select(SiloGateways.Read).OfType<System.Net.IPEndPoint>().Select(static gateway => SiloAddress.New(gateway, gen: 0))];
}
