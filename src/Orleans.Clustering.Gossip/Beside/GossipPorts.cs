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

    /// <summary>Gets the seeds for Orleans' membership. A silo that gossip does not know is tried at its default port, and at the port of this node.</summary>
    public static IReadOnlyList<string> SeedsOf(IEnumerable<(SiloAddress Address, SiloStatus Status)> silos, GossipNode node, GossipClusteringOptions options)
    {
        var known = node.View.Present.Where(static member => member.Address.Port != 0).ToLookup(SiloAddressMetadata.SiloOf);
        var living = silos.Where(static silo => silo.Status is SiloStatus.Joining or SiloStatus.Active).Select(static silo => silo.Address);
        return [.. living.Order().SelectMany(AddressesOf)];

        string[] AddressesOf(SiloAddress silo)
        {
            if (known[silo].FirstOrDefault() is { } member)
            {
                return [member.Address.ToString()];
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
