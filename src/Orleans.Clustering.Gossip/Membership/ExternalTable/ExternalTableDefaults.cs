using System.Net;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Sets the options of a node that runs beside another provider, as far as the application has left them open.</summary>
internal static class ExternalTableDefaults
{
    private static readonly TableOptions Defaults = new();

    /// <summary>Switches the voters off, unless they are configured or used. Libraries that need them run later, and switch them on again.</summary>
    public static void DropUnusedStore(GossipClusteringOptions options, IServiceProvider services)
    {
        if (options.Table is { InitialNodes: 0, DataDirectory: null, Votes: true, Zone: "", MinVoters: 1 } table
            && table.Founding is TableFounding.Default or TableFounding.Seeds
            && (table.LeaseTime, table.OperationTimeout) == (Defaults.LeaseTime, Defaults.OperationTimeout)
            && !options.SeedsListAllNodes && services.GetService<IServiceProviderIsService>()?.IsService(typeof(SiloStore)) != true)
        {
            options.Table = null;
        }
    }

    /// <summary>Takes the seeds from Orleans, and for a silo also the address.</summary>
    public static void FollowOrleans(GossipClusteringOptions options, IServiceProvider services)
    {
        options.ConfiguredPort = (options.BindAddress ?? options.AdvertiseAddress) is { } address ? GossipPorts.PortOf(address) : 0;
        if (services.GetService<SiloSeeds>() is not { } seeds)
        {
            options.UseSilosAsSeeds(services.GetRequiredService<ClientMembership>());
            return;
        }

        options.UseSilosAsSeeds(seeds);
        if (options.WebOnly || services.GetRequiredService<IOptions<EndpointOptions>>().Value is not { AdvertisedIPAddress: { } ip } silo)
        {
            return;
        }

        if (options.AdvertiseNetwork is not null)
        {
            options.BindAddress ??= GossipPorts.AddressOf(new IPEndPoint(IPAddress.Any, silo.SiloPort)); // the others still find it at Orleans' address
        }
        else if (options.BindAddress is null)
        {
            var advertised = new IPEndPoint(ip, silo.SiloPort);
            options.BindAddress = GossipPorts.AddressOf(silo.SiloListeningEndpoint ?? advertised);
            options.AdvertiseAddress ??= GossipPorts.AddressOf(advertised);
        }
        else if (IPEndPoint.TryParse(options.BindAddress, out var bind) && (bind.Address.Equals(IPAddress.Any) || bind.Address.Equals(IPAddress.IPv6Any)))
        {
            options.AdvertiseAddress ??= new IPEndPoint(ip, 0).ToString(); // with the bound port
        }
    }
}
