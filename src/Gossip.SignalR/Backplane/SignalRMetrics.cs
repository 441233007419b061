using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Gossip.SignalR;

/// <summary>The backplane's instruments. Calls only add to numbers, which the collector reads.</summary>
internal sealed class SignalRMetrics
{
    private long _sent;
    private long _dropped;

    public SignalRMetrics(Meter meter, Func<(int Local, int All)> countConnections)
    {
        meter.CreateObservableCounter("gossip.signalr.sent", () => Volatile.Read(ref _sent), "{message}", "Messages for other nodes, one for each node.");
        meter.CreateObservableCounter("gossip.signalr.dropped", () => Volatile.Read(ref _dropped), "{message}", "Messages that could not be queued.");
        meter.CreateObservableUpDownCounter<long>(
            "gossip.signalr.connections",
            () => countConnections() is var (local, all) ? [At("local", local), At("remote", all - local)] : [],
            "{connection}",
            "The connections that this node knows.");

        static Measurement<long> At(string place, int count) => new(count, new KeyValuePair<string, object?>("place", place));
    }

    public void CountMessage(bool isQueued) => Interlocked.Increment(ref isQueued ? ref _sent : ref _dropped);
}

internal static partial class SignalRLog
{
    [LoggerMessage(920, LogLevel.Warning, "SignalR goes on without {Node}, whose messages are waiting. 'gossip doctor' looks for the cause. {Failure}")]
    public static partial void NoAnswer(this ILogger logger, string node, string? failure);

    [LoggerMessage(921, LogLevel.Warning, "{Node} had declared this node dead, so its clients may have missed messages of SignalR. It gets them again now.")]
    public static partial void BeginsAnew(this ILogger logger, string node);

    [LoggerMessage(922, LogLevel.Warning, "SignalR dropped 64 MiB of messages and group changes for the clients of {Node}, which is too slow. Restart it.")]
    public static partial void Overflowed(this ILogger logger, string node);

    [LoggerMessage(923, LogLevel.Warning, "A call of SignalR stays queued, because this node has not joined yet. 'gossip doctor' looks for the cause.")]
    public static partial void NotJoined(this ILogger logger);
}
