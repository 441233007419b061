using System.Net;
using System.Net.Sockets;
using Gossip;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>A silo's table, addresses and way to its seeds. It is resolved once, when all options are final.</summary>
/// <param name="Mode">Whose table the silo uses.</param>
/// <param name="Source">Who has chosen the silo's address.</param>
/// <param name="Silo">The address that the silo advertises.</param>
internal sealed record SiloSetup(TableMode Mode, AddressSource Source, IPAddress Silo)
{
    /// <summary>The address that Orleans would have taken, if this package has given it another. Otherwise null.</summary>
    public IPAddress? MovedFrom { get; private init; }

    /// <summary>Whether this package has moved Orleans to an address at which the silo port, whose endpoint was set later, does not listen.</summary>
    /// <remarks>A listener on loopback does not count, because that is where a sidecar forwards to.</remarks>
    public bool IsSiloUnreachable { get; private init; }

    /// <summary>The address that the node must advertise, or null if its options decide.</summary>
    public IPAddress? Node { get; private init; }

    /// <summary>The interface that leads to the seeds, if the silo or its node uses another although the application has chosen none.</summary>
    public (InterfaceAddress TowardsSeeds, IPAddress? Node)? Detour { get; private init; }

    public static SiloSetup Resolve(IServiceProvider services)
    {
        var endpoints = services.GetRequiredService<IOptions<EndpointOptions>>().Value;
        return Resolve(
            services.GetRequiredService<TableMode>(),
            services.GetRequiredService<SiloEndpoints>().Choice ?? new AddressChoice(AddressSource.Application),
            new ConfiguredEndpoints(endpoints.AdvertisedIPAddress, endpoints.SiloListeningEndpoint is { } listener ? [listener.Address] : []),
            services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value,
            services.GetRequiredService<ISiloMachine>());
    }

    public static SiloSetup Resolve(TableMode mode, AddressChoice choice, ConfiguredEndpoints final, GossipOptions node, ISiloMachine machine)
    {
        var silo = final.Address ?? IPAddress.Loopback;
        var setup = new SiloSetup(mode, choice.Source, silo);
        if (mode.IsExternal || choice.Source is AddressSource.Pod or AddressSource.Development)
        {
            return setup;
        }

        if (silo.Equals(choice.Address))
        {
            var usual = machine.FindOrleansDefault(AddressFamily.InterNetwork);
            if (!silo.Equals(usual))
            {
                var isReachable = final.ListenAt(silo) || final.Listeners.All(IPAddress.IsLoopback);
                setup = setup with { MovedFrom = usual, IsSiloUnreachable = !isReachable };
            }
        }

        return AddressRule.AppliesTo(node) ? setup.WithNode(new AddressRule(node, machine.Addresses, machine.FindSeeds(node)), node) : setup;
    }

    /// <summary>Whether Orleans has fallen back to loopback, while other machines reach the node at its address.</summary>
    public bool IsCutOffFrom(IPEndPoint node)
    {
        var hasFallenBack = Source == AddressSource.NoNetwork && IPAddress.IsLoopback(Silo);
        var isNodeReachable = node.Port != 0 && !IPAddress.IsLoopback(node.Address);
        return hasFallenBack && isNodeReachable;
    }

    private SiloSetup WithNode(AddressRule rule, GossipOptions node)
    {
        var isGiven = Source == AddressSource.Application;
        var chosen = rule.Choose(isGiven ? Silo : null);
        if (isGiven || node.AdvertiseNetwork is not null || rule.TowardsSeeds is not { } towardsSeeds)
        {
            return this with { Node = chosen };
        }

        var own = chosen ?? rule.FirstInterface?.Address;
        var areBothThere = towardsSeeds.Address.Equals(Silo) && towardsSeeds.Address.Equals(own);
        return this with { Node = chosen, Detour = areBothThere ? null : (towardsSeeds, own) };
    }
}
