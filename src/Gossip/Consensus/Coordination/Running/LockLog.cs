using Microsoft.Extensions.Logging;

namespace Gossip.Coordination;

/// <summary>The log messages about this node's locks, and about the size of the store.</summary>
internal static partial class LockLog
{
    [LoggerMessage(
        510,
        LogLevel.Warning,
        "This node lost {Count} lock(s), including '{Name}', because a majority of the voters did not confirm its lease in time. "
            + "Check the voters' logs for slow disks, and the network to them. If this process was paused for that long, raise TableOptions.LeaseTime.")]
    public static partial void Lost(ILogger logger, int count, string name);

    [LoggerMessage(
        511,
        LogLevel.Warning,
        "This node is shutting down or leaving while it holds {Count} lock(s), including '{Name}'. Other nodes can acquire "
            + "them only after the lease expires. Stop the work and dispose the lock when its token is cancelled, or raise GossipOptions.StopTimeout.")]
    public static partial void LeftToExpire(ILogger logger, int count, string name);

    [LoggerMessage(
        513,
        LogLevel.Information,
        "The first locks and leaders wait {Seconds} s. Without data directories, a new cluster cannot tell whether holders of an earlier one still run.")]
    public static partial void FirstLocksWait(ILogger logger, double seconds);

    [LoggerMessage(512, LogLevel.Information, "This node is handing over the leadership of '{Name}' at the request of {Requester}.")]
    public static partial void HandsOver(ILogger logger, string name, NodeInstance requester);

    [LoggerMessage(
        520,
        LogLevel.Information,
        "The store has grown beyond 64 KiB per value or 2.75 MiB in total. Its limits are now 1 MiB per value and 64 MiB "
            + "in total. Library versions with the smaller limits can no longer read it, or open the voters' data directories.")]
    public static partial void StoreEnlarged(ILogger logger);
}
