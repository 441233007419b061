using System.Collections.Concurrent;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Node;

/// <summary>
/// Knows which silos drain, or have just ended a drain. A <c>preStop</c> hook drains a silo before its signal, so such a silo may be stopping although it has
/// announced no stop. Thread-safe.
/// </summary>
internal sealed class RecentDrains(TimeProvider time) : INodeService
{
    /// <summary>The time for the rest of a hook. A silo that gets no signal within it was drained for another reason, and may stay so for days.</summary>
    private static readonly TimeSpan SignalTime = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<NodeInstance, long> _cordonChangedAt = new();
    private ClusterView _previous = ClusterView.Empty;

    public bool Contains(ClusterMember member) => SiloMetadata.CordonOf(member) switch
    {
        null => false,
        SiloMetadata.Draining => true,
        _ => _cordonChangedAt.TryGetValue(member.Instance, out var changedAt) && IsRecent(changedAt),
    };

    /// <summary>Notes each change of a cordon, because gossip can skip the state of a short drain. A drain that leaves grains ends as a plain cordon.</summary>
    public void OnViewChanged(ClusterView view)
    {
        foreach (var member in view.Present.Where(SiloMetadata.IsCordoned))
        {
            if (_previous.Find(member.Id) is { LacksMetadata: false } before && SiloMetadata.CordonOf(before) != SiloMetadata.CordonOf(member))
            {
                _cordonChangedAt[member.Instance] = time.GetTicks();
            }
        }

        foreach (var (member, changedAt) in _cordonChangedAt)
        {
            if (!IsRecent(changedAt))
            {
                _cordonChangedAt.TryRemove(member, out _);
            }
        }

        _previous = view;
    }

    private bool IsRecent(long changedAt) => time.Since(changedAt) < SignalTime;
}
