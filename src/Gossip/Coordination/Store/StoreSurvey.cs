using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Coordination;

/// <summary>Gathers the <see cref="StoreFacts"/>. Thread-safe.</summary>
internal sealed class StoreSurvey(INodeContext node, SiloRoster silos, Func<StoreUsage?> readUsage)
{
    /// <summary>A survey looks at all members, which is too slow for each write.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMilliseconds(100);

    private volatile Findings? _latest;

    public StoreFacts Read()
    {
        var now = node.TimeProvider.GetTicks();
        var findings = _latest;
        if (findings is null || findings.View != node.View || now >= findings.ValidUntil)
        {
            var share = readUsage()?.Shares.FirstOrDefault(static each => each.Name is "application" or "entries");
            _latest = findings = new(node.View, share, OlderStoreReaders.Find(node, silos.Audience.View), now + Lifetime.Ticks);
        }

        return new(findings.Share is { Percent: >= 50 } ? StoreFill.Half : StoreFill.Low, findings.Readers);
    }

    private sealed record Findings(ClusterView View, StoreShare? Share, StoreReaders Readers, long ValidUntil);
}
