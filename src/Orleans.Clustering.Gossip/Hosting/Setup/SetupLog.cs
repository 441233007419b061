using System.Net;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Tells the operator where a silo's addresses differ from what Orleans or the seeds suggest.</summary>
internal static partial class SetupLog
{
    /// <summary>Filters and alerts may name the category, so it does not follow the class.</summary>
    public const string Category = "Orleans.Clustering.Gossip.SharedAddress";

    public static void Write(ILogger logger, SiloSetup setup, GrainConnections connections)
    {
        if (setup is { MovedFrom: { } usual, Source: AddressSource.Interfaces })
        {
            LogMoved(logger, connections == GrainConnections.Open ? LogLevel.Warning : LogLevel.Information, setup.Silo, usual, connections);
        }
        else if (setup.MovedFrom is { } replaced)
        {
            LogFollowsNode(logger, setup.Silo, replaced);
        }

        if (setup.Detour is var (towardsSeeds, node))
        {
            var network = new IPNetwork(towardsSeeds.Address, towardsSeeds.PrefixLength);
            LogDetour(logger, setup.Silo, node, towardsSeeds.Address, network);
        }
    }

    [LoggerMessage(EventId = 96, Level = LogLevel.Information,
        Message = "This silo advertises {Silo}, and its gossip node {Node}. The seeds are reached from {Address}. "
            + "To use that address for both, set Gossip:AdvertiseNetwork to {Network}.")]
    private static partial void LogDetour(ILogger logger, IPAddress silo, IPAddress? node, IPAddress address, IPNetwork network);

    [LoggerMessage(EventId = 98,
        Message = "This silo uses the address {Silo} instead of Orleans' default, {Usual}. Orleans' ports are {Connections} there, so check which networks "
            + "reach them. To choose the address yourself, set Gossip:AdvertiseNetwork or Orleans:Endpoints:AdvertisedIPAddress.")]
    private static partial void LogMoved(ILogger logger, LogLevel level, IPAddress silo, IPAddress usual, GrainConnections connections);

    [LoggerMessage(EventId = 99, Level = LogLevel.Information,
        Message = "This silo uses the address {Silo} from its gossip options, instead of Orleans' default, {Usual}. "
            + "To give the silo a different address from its gossip node, set Orleans:Endpoints:AdvertisedIPAddress.")]
    private static partial void LogFollowsNode(ILogger logger, IPAddress silo, IPAddress usual);
}
