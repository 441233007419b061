using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Logs a warning if a silo would hold grain state only in memory.</summary>
internal sealed partial class GrainStorageDurabilityCheck(IOptions<GossipClusteringOptions> clustering, ILogger<GrainStorageDurabilityCheck> logger)
    : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if (clustering.Value.Table is { Votes: true, DataDirectory: null })
        {
            LogNoDirectory();
        }
    }

    [LoggerMessage(EventId = 10, Level = LogLevel.Warning,
        Message = "This silo may be chosen to store grain state and stream subscriptions, but has no data directory. That state is lost in a full restart, "
            + "when all silos stop. To keep it, set Table.DataDirectory in the gossip options or in section Gossip.")]
    private partial void LogNoDirectory();
}
