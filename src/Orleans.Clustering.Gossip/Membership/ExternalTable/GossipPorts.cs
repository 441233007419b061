using System.Net;
using Gossip;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Derives gossip addresses from the addresses of silos, because the table of another provider has no room for them.</summary>
internal static class GossipPorts
{
    /// <summary>The distance from the silo port: 400. Silos that share a machine have different silo ports, and so get different gossip ports.</summary>
    private const int Distance = GossipAddress.DefaultPort - EndpointOptions.DEFAULT_SILO_PORT;

    public static string AddressOf(IPEndPoint silo) =>
        new IPEndPoint(silo.Address, silo.Port + Distance <= IPEndPoint.MaxPort ? silo.Port + Distance : silo.Port - Distance).ToString();

    /// <summary>Gets the gossip addresses of the silos in a view.</summary>
    public static Dictionary<SiloAddress, string> KnownIn(ClusterView view) => view.Present
        .Where(static member => member.Address.Port != 0 && SiloAddressMetadata.SiloOf(member) is not null)
        .DistinctBy(SiloAddressMetadata.SiloOf)
        .ToDictionary(static member => SiloAddressMetadata.SiloOf(member)!, static member => member.Address.ToString());

    /// <summary>Gets the seeds for Orleans' membership. A silo that gossip does not know is tried at its default port, and at the port of this node.</summary>
    /// <param name="silos">The membership.</param>
    /// <param name="node">This node.</param>
    /// <param name="options">Its options.</param>
    /// <param name="reported">The addresses that a silo has reported, in place of those guesses.</param>
    public static IReadOnlyList<string> SeedsOf(
        IEnumerable<(SiloAddress Address, SiloStatus Status)> silos,
        GossipNode node,
        GossipClusteringOptions options,
        IReadOnlyDictionary<SiloAddress, string>? reported = null)
    {
        var known = KnownIn(node.View);
        var living = silos.Where(static silo => silo.Status is SiloStatus.Joining or SiloStatus.Active).Select(static silo => silo.Address);
        return [.. living.Order().SelectMany(AddressesOf)];

        string[] AddressesOf(SiloAddress silo)
        {
            if ((known.GetValueOrDefault(silo) ?? reported?.GetValueOrDefault(silo)) is { } address)
            {
                return [address];
            }

            var atDefaultPort = AddressOf(silo.Endpoint);
            return options.ConfiguredPort == 0 ? [atDefaultPort] : [atDefaultPort, new IPEndPoint(silo.Endpoint.Address, options.ConfiguredPort).ToString()];
        }
    }

    /// <summary>
    /// Gets the port of a bind address, or 0 for any free port. Falls back to <see cref="IPEndPoint"/>, because <see cref="GossipAddress"/> rejects
    /// addresses that a node cannot connect to, such as 0.0.0.0.
    /// </summary>
    public static int PortOf(string bind)
    {
        if (bind.EndsWith(":0", StringComparison.Ordinal))
        {
            return 0;
        }

        if (GossipAddress.TryParse(bind, out var address))
        {
            return address.Port;
        }

        return IPEndPoint.TryParse(bind, out var endpoint) && endpoint.Port > 0 ? endpoint.Port : GossipAddress.DefaultPort;
    }
}
