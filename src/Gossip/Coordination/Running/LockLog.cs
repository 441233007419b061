using Microsoft.Extensions.Logging;

namespace Gossip.Coordination;

/// <summary>The log messages about this node's locks, and about the size of the store.</summary>
internal static partial class LockLog
{
    [LoggerMessage(
        510,
        LogLevel.Warning,
        "This node lost {Count} lock(s), among them '{Name}', because no majority of the voters confirmed its lease in time. "
            + "Look for slow disks in the voters' logs, and check the network to them. "
            + "If this process was paused for that long, raise TableOptions.LeaseTime.")]
    public static partial void Lost(ILogger logger, int count, string name);

    [LoggerMessage(
        511,
        LogLevel.Warning,
        "This node stops or leaves while {Count} lock(s) are still in use, among them '{Name}'. Other nodes get them only when the lease has expired. "
            + "End the work and dispose the lock when its token is cancelled, or raise GossipOptions.StopTimeout.")]
    public static partial void LeftToExpire(ILogger logger, int count, string name);

    [LoggerMessage(512, LogLevel.Information, "This node hands over the leadership of '{Name}', because {Requester} has asked for it.")]
    public static partial void HandsOver(ILogger logger, string name, NodeInstance requester);

    [LoggerMessage(
        520,
        LogLevel.Information,
        "The store has outgrown 64 KiB a value or 2.75 MiB in all, and now holds up to 1 MiB a value and 64 MiB in all. "
            + "Library versions with the smaller limits can no longer read it, or open the voters' data directories.")]
    public static partial void StoreEnlarged(ILogger logger);

    [LoggerMessage(521, LogLevel.Warning, "{Description}")]
    public static partial void NodesExcluded(ILogger logger, string description);
}
