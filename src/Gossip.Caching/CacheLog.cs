using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

internal static partial class CacheLog
{
    /// <summary>Logs what a new table means to an operator.</summary>
    public static void Changed(this ILogger logger, CacheLink? before, CacheLink? next, LeaveReason? end, int dropped)
    {
        var hasLeft = before?.Own is not null && before.Own != next?.Own;
        var isHarmless = end == LeaveReason.HandedOver || (end == LeaveReason.Merged && dropped == 0);
        if (hasLeft && !isHarmless)
        {
            logger.LostSeat(dropped, end switch
            {
                LeaveReason.Expelled => "the other nodes found it slow or silent. It uses their entries until it is quick again",
                LeaveReason.Merged => "it was cut off from other nodes, whose cache has more nodes or more writes. It uses theirs now",
                _ => "it has lost the majority of the cache's nodes, which may have newer values",
            });
        }

        if (next?.Table is { } table && before?.Table.Members.SequenceEqual(table.Members) != true)
        {
            var names = string.Join(", ", table.Members.Select(static member => member.NodeId.DisplayName));
            logger.NewSeats(table.Number, names);
            var lost = table.Partitions.Count(static partition => partition.Writers == 0);
            if (lost > 0)
            {
                logger.LostPartitions(lost);
            }
        }
    }

    [LoggerMessage(900, LogLevel.Warning,
        "This node has dropped its {Count} entries of the cache, because {Cause}. Check its processor, thread pool and network.")]
    private static partial void LostSeat(this ILogger logger, int count, string cause);

    [LoggerMessage(901, LogLevel.Warning, "This node stops before it has handed over its cache. Entries without another copy are lost. {Obstacle}")]
    public static partial void NotHandedOver(this ILogger logger, string obstacle);

    [LoggerMessage(910, LogLevel.Information, "Table {Number} of the cache has the nodes {Nodes}.")]
    private static partial void NewSeats(this ILogger logger, long number, string nodes);

    [LoggerMessage(911, LogLevel.Warning,
        "The cache has lost {Count} of its 256 partitions, because all their owners are gone. GossipCache:Copies gives them more.")]
    private static partial void LostPartitions(this ILogger logger, int count);

    [LoggerMessage(912, LogLevel.Warning,
        "{Node} runs version 0.3, and keeps a cache of its own. It shares no sessions or removals with this node. Upgrade it.")]
    public static partial void OldCache(this ILogger logger, string node);

    [LoggerMessage(913, LogLevel.Warning, "The cache was split, and this node could not merge all keys that were written meanwhile into the other side. "
        + "Older values may be back until they expire. Run an odd number of nodes.")]
    public static partial void NotReconciled(this ILogger logger, Exception? error);

    [LoggerMessage(914, LogLevel.Debug, "The cache could not send its status to {Node}. The next beat tries again.")]
    public static partial void StatusNotSent(this ILogger logger, NodeId node, Exception error);

    [LoggerMessage(915, LogLevel.Error, "The cache has stopped on this node, and its calls fail. Restart the process.")]
    public static partial void Failed(this ILogger logger, Exception error);

    [LoggerMessage(EventId = 916, Message = "The cache was split, and this node has merged the keys that its side wrote meanwhile. {Kept} keep their value, "
        + "{Conflicts} are removed because the other side may have written them too, and {Removals} stay removed.")]
    public static partial void Merged(this ILogger logger, LogLevel level, int kept, int conflicts, int removals);
}
