using System.Diagnostics.Metrics;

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
        meter.CreateObservableCounter("gossip.cache.writes", () => Writes, "{write}", "Writes and removals by this node.");
        meter.CreateObservableCounter("gossip.cache.failures", () => Volatile.Read(ref _failures), "{call}", "Calls that did not reach the other nodes.");
        meter.CreateObservableCounter("gossip.cache.evictions", () => table.Evictions, "{entry}", "Entries that were dropped for lack of memory.");
        meter.CreateObservableUpDownCounter("gossip.cache.entries", () => table.Budget.Count, "{entry}", "Entries on this node, with recent removals.");
        meter.CreateObservableUpDownCounter("gossip.cache.size", () => table.Budget.Bytes, "By", "The memory that the entries take on this node.");
        meter.CreateObservableUpDownCounter("gossip.cache.limit", () => maxBytes, "By", "The memory that the entries may take on this node.");
    }

    public long Writes => Volatile.Read(ref _writes);

    public void CountRead(ReadResult result) => Interlocked.Increment(ref _reads[(int)result]);

    public void CountWrite() => Interlocked.Increment(ref _writes);

    public void CountFailure() => Interlocked.Increment(ref _failures);
}
