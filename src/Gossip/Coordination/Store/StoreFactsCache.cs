using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Coordination;

/// <summary>Caches the <see cref="StoreFacts"/> that decide how a value is encoded: how full the store is, and which versions read it. Thread-safe.</summary>
internal sealed class StoreFactsCache(INodeContext node, SiloRoster silos, Func<StoreUsage?> readUsage, bool storesWholeValues)
{
    private const int HalfPercent = 50;
    private const int HighPercent = 75;

    /// <summary>Writes of this size could fill much of the store within a <see cref="Lifetime"/>, and cost more than a refresh.</summary>
    private const int LargeWrite = 16 * 1024;

    /// <summary>A refresh looks at all members, which is too slow for each write.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMilliseconds(100);

    private volatile Snapshot? _latest;
    private long _pendingBytes;

    /// <summary>Counts a write until its end. Otherwise all writes of a burst would count on the same free space.</summary>
    public void AddPending(long bytes)
    {
        Interlocked.Add(ref _pendingBytes, bytes);
        if (Math.Abs(bytes) >= LargeWrite)
        {
            _latest = null;
        }
    }

    public StoreFacts Read()
    {
        var snapshot = _latest;
        if (snapshot is null || snapshot.View != node.View || snapshot.Age.Elapsed >= Lifetime)
        {
            var share = readUsage()?.Shares.FirstOrDefault(static each => each.Name is "application" or "entries");
            var readers = OlderStoreReaders.Find(node, silos.Routing.View, storesWholeValues);
            snapshot = new(node.View, share, readers, ValueStopwatch.StartNew(node.TimeProvider));
            _latest = snapshot;
        }

        return new(FillOf(snapshot.Share, Volatile.Read(ref _pendingBytes)), snapshot.Readers);
    }

    /// <summary>Rates how full the application's share is. The share is null before the node's first call to the store.</summary>
    public static StoreFill FillOf(StoreShare? share, long pendingBytes)
    {
        if (share is null || share.Percent < HalfPercent)
        {
            return StoreFill.Low;
        }

        var expected = share with { Size = share.Size + pendingBytes };
        return expected.Percent < HighPercent ? StoreFill.Half : StoreFill.High;
    }

    private sealed record Snapshot(ClusterView View, StoreShare? Share, StoreReaders Readers, ValueStopwatch Age);
}
