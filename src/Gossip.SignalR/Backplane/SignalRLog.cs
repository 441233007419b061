using Microsoft.Extensions.Logging;

namespace Gossip.SignalR;

internal static partial class SignalRLog
{
    [LoggerMessage(920, LogLevel.Warning, "SignalR continues without {Node}, and queues its messages. Run 'gossip doctor' to find the cause. {Failure}")]
    public static partial void NoAnswer(this ILogger logger, string node, string? failure);

    [LoggerMessage(921, LogLevel.Warning, "{Node} had declared this node dead, so its clients may have missed SignalR messages. It is receiving them again.")]
    public static partial void BeginsAnew(this ILogger logger, string node);

    [LoggerMessage(922, LogLevel.Warning, "SignalR dropped 64 MiB of messages and group changes for the clients of {Node}, which is too slow. Restart it.")]
    public static partial void Overflowed(this ILogger logger, string node);

    [LoggerMessage(923, LogLevel.Warning, "A SignalR call is queued, because this node has not joined the cluster yet. Run 'gossip doctor' to find the cause.")]
    public static partial void NotJoined(this ILogger logger);

    [LoggerMessage(
        924,
        LogLevel.Warning,
        "SignalR keeps {Count} removals from groups for dead members, and has dropped a further one. If a dead member is only cut off, restart it.")]
    public static partial void RemovalDropped(this ILogger logger, int count);
}
