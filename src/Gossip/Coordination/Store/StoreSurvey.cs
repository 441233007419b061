using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Coordination;

/// <summary>Gathers the <see cref="StoreFacts"/>. Thread-safe.</summary>
internal sealed class StoreSurvey(INodeContext node, SiloRoster silos, Func<StoreUsage?> readUsage, bool storesWholeValues)
{
    private const int HalfPercent = 50;
    private const int HighPercent = 75;

    /// <summary>Writes of this size could fill much of the store within a <see cref="Lifetime"/>, and cost more than a survey.</summary>
    private const int LargeWrite = 16 * 1024;

    /// <summary>A survey looks at all members, which is too slow for each write.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMilliseconds(100);

    private volatile Findings? _latest;
    private long _pendingBytes;

    /// <summary>Counts a write until its end. Otherwise all writes of a burst would count on the same room.</summary>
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
        var now = node.TimeProvider.GetTicks();
        var findings = _latest;
        if (findings is null || findings.View != node.View || now >= findings.ValidUntil)
        {
            var share = readUsage()?.Shares.FirstOrDefault(static each => each.Name is "application" or "entries");
            var readers = OlderStoreReaders.Find(node, silos.Routing.View, storesWholeValues);
            _latest = findings = new(node.View, share, readers, now + Lifetime.Ticks);
        }

        return new(FillOf(findings.Share, Volatile.Read(ref _pendingBytes)), findings.Readers);
    }

    /// <summary>A node learns its share only after its first call to the store.</summary>
    public static StoreFill FillOf(StoreShare? share, long pendingBytes)
    {
        if (share is null || share.Percent < HalfPercent)
        {
            return StoreFill.Low;
        }

        var expected = share with { Size = share.Size + pendingBytes };
        return expected.Percent < HighPercent ? StoreFill.Half : StoreFill.High;
    }

    private sealed record Findings(ClusterView View, StoreShare? Share, StoreReaders Readers, long ValidUntil);
}
