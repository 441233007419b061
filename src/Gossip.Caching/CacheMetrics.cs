using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

internal enum ReadResult
{
    Local,
    Remote,
    Miss,
}

/// <summary>The cache's instruments. Calls only add to numbers, which the collector reads.</summary>
internal sealed class CacheMetrics
{
    private static readonly string[] Results = ["local", "remote", "miss"];

    private readonly long[] _reads = new long[Results.Length];
    private long _writes;
    private long _failures;

    public CacheMetrics(Meter meter, EntryTable table, long maxBytes)
    {
        meter.CreateObservableCounter(
            "gossip.cache.reads",
            () => Results.Select((result, i) => new Measurement<long>(Volatile.Read(ref _reads[i]), new KeyValuePair<string, object?>("result", result))),
            "{read}",
            "Reads of the cache by this node.");
        meter.CreateObservableCounter("gossip.cache.writes", () => Volatile.Read(ref _writes), "{write}", "Writes and removals by this node.");
        meter.CreateObservableCounter("gossip.cache.failures", () => Volatile.Read(ref _failures), "{call}", "Calls that did not reach the other nodes.");
        meter.CreateObservableCounter("gossip.cache.evictions", () => table.Evictions, "{entry}", "Entries that were dropped for lack of memory.");
        meter.CreateObservableUpDownCounter("gossip.cache.entries", () => table.Count, "{entry}", "Entries on this node, with recent removals.");
        meter.CreateObservableUpDownCounter("gossip.cache.size", () => table.Bytes, "By", "The memory that the entries take on this node.");
        meter.CreateObservableUpDownCounter("gossip.cache.limit", () => maxBytes, "By", "The memory that the entries may take on this node.");
    }

    public void CountRead(ReadResult result) => Interlocked.Increment(ref _reads[(int)result]);

    public void CountWrite() => Interlocked.Increment(ref _writes);

    public void CountFailure() => Interlocked.Increment(ref _failures);
}

internal static partial class CacheLog
{
    [LoggerMessage(900, LogLevel.Information, "The cache dropped {Count} entries that may have changed while this node was cut off from {Node}.")]
    public static partial void DroppedMissed(this ILogger logger, int count, string node);

    [LoggerMessage(901, LogLevel.Warning, "This node stops before it has handed over its cache. Entries without another copy are lost. {Obstacle}")]
    public static partial void NotHandedOver(this ILogger logger, string obstacle);

    [LoggerMessage(902, LogLevel.Warning, "HybridCache answers with a computed value, and does not store it.")]
    public static partial void NotCached(this ILogger logger, Exception error);
}
