using System.Runtime.CompilerServices;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting;

/// <summary>Cares for a node that was added to the host of an Orleans silo, and not to the silo. Names decide, because Orleans is not referenced.</summary>
internal sealed partial class SiloHost(IServiceCollection services)
{
    private const string Problem = "This gossip node has no seeds, and is not a part of the Orleans silo in its process, so it does not find the other silos. "
        + "Call UseOrleans(silo => silo.AddGossip()) of the package Orleans.Gossip.Clustering, or set Gossip:Seeds.";

    private readonly bool _isApartFromSilo = services.Any(static service => service.ServiceType.FullName == "Orleans.Runtime.Silo")
        && !services.Any(static service => service.ServiceType == typeof(ExternalLifecycle));

    /// <summary>Lets the Orleans provider give the node to the silo, if the program has that package.</summary>
    public static void OfferNode(IHostApplicationBuilder builder)
    {
        if (RuntimeFeature.IsDynamicCodeSupported) // Orleans cannot run without dynamic code
        {
            Type.GetType("Orleans.Clustering.Gossip.HostNode, Orleans.Clustering.Gossip")?.GetMethod("Offer")?.Invoke(null, [builder]);
        }
    }

    /// <summary>Describes the problem of a running node, if it has it. Without an address, its members are only those of this machine.</summary>
    public string? FindProblem(GossipNode node)
    {
        var hasAddress = node.Options is { BindAddress: not null } or { AdvertiseAddress: not null };
        var isSeedOfOthers = hasAddress && node.View.Present.Count() > 1;
        return LacksSeeds(node) && !isSeedOfOthers ? Problem : null;
    }

    public void Warn(GossipNode node)
    {
        if (LacksSeeds(node))
        {
            LogApart(node.Logger);
        }
    }

    private bool LacksSeeds(GossipNode node) => _isApartFromSilo && node.Options.GuessesSeeds() && !node.Options.IsIsolated;

    [LoggerMessage(115, LogLevel.Warning, Problem)]
    private static partial void LogApart(ILogger logger);
}
