using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>A client's wording of events in <see cref="GossipLog"/>, with the same ids and placeholders. One class cannot use an id twice.</summary>
internal static partial class ClientLog
{
    [LoggerMessage(EventId = 1, Level = LogLevel.Information,
        Message = "Gossip node {Node} has started as a client of cluster '{Cluster}'. It opens {Bound}, and advertises {Advertised}.")]
    public static partial void Started(ILogger logger, NodeInstance node, string cluster, string bound, string advertised);
}
