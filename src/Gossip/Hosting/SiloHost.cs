using System.Runtime.CompilerServices;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting;

/// <summary>
/// Detects a node that was added to the host of an Orleans silo, and not to the silo. Orleans' services are recognised by name, because this package does not
/// reference Orleans.
/// </summary>
internal sealed partial class SiloHost(IServiceCollection services)
{
    private const string Problem = "This gossip node cannot find the other silos, because it has no seeds and is not a part of the Orleans silo "
        + "in its process. Call UseOrleans(silo => silo.AddGossip()) from the package Orleans.Gossip.Clustering, or set Gossip:Seeds.";

    private readonly bool _isApartFromSilo = services.Any(static service => service.ServiceType.FullName == "Orleans.Runtime.Silo")
        && !services.Any(static service => service.ServiceType == typeof(ExternalLifecycleMarker));

    /// <summary>Lets the Orleans provider give the node to the silo, if the program has that package.</summary>
    public static void OfferNode(IHostApplicationBuilder builder)
    {
        if (RuntimeFeature.IsDynamicCodeSupported) // Orleans cannot run without dynamic code
        {
            Type.GetType("Orleans.Clustering.Gossip.HostGossipRedirect, Orleans.Clustering.Gossip")?.GetMethod("Offer")?.Invoke(null, [builder]);
        }
    }

    /// <summary>
    /// Gets a warning if the node has no seeds, or else null. A node that has its own address and other members is their seed, and needs none.
    /// </summary>
    public string? FindProblem(GossipNode node)
    {
        var isSeedOfOthers = HasAddress(node) && node.View.Present.Count() > 1;
        return LacksSeeds(node) && !isSeedOfOthers ? Problem : null;
    }

    /// <summary>Refuses a node that would keep locks or a cache for its own machine alone, while its silo is one of many.</summary>
    public void Check(GossipNode node)
    {
        if (!LacksSeeds(node))
        {
            return;
        }

        var sharesData = node.Options.Table is not null || services.Any(static service => service.ServiceType == typeof(GossipApplicationPart));
        if (sharesData && !HasAddress(node))
        {
            throw new GossipOptionsException([Problem]);
        }

        LogApart(node.Logger);
    }

    private static bool HasAddress(GossipNode node) => node.Options is { BindAddress: not null } or { AdvertiseAddress: not null };

    private bool LacksSeeds(GossipNode node) => _isApartFromSilo && node.Options.GuessesSeeds() && !node.Options.IsIsolated;

    [LoggerMessage(115, LogLevel.Warning, Problem)]
    private static partial void LogApart(ILogger logger);
}
