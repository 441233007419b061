using System.Diagnostics.Metrics;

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
