using System.Collections.Concurrent;
using System.Globalization;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Node;

/// <summary>
/// Knows which silos drain, or have just ended a drain. A <c>preStop</c> hook drains a silo before its signal, so such a silo may be stopping although it has
/// announced no stop. Thread-safe.
/// </summary>
/// <param name="time">The node's clock.</param>
/// <param name="announce">Sets a key of this node's system metadata.</param>
internal sealed class RecentDrains(TimeProvider time, Func<string, string, Task> announce) : INodeService
{
    /// <summary>The system metadata in which a silo counts its drains. Gossip can skip a short drain, and one that leaves grains ends as a cordon.</summary>
    private const string CountKey = "drains";

    /// <summary>The time for the rest of a hook. A silo that gets no signal within it was drained for another reason, and may stay so for days.</summary>
    private static readonly TimeSpan SignalTime = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<NodeInstance, Instant> _drainedAt = new();
    private ClusterView _previous = ClusterView.Empty;
    private int _ownDrains;

    public bool Contains(ClusterMember member) => SiloMetadata.CordonOf(member) switch
    {
        null => false,
        SiloMetadata.Draining => true,
        _ => _drainedAt.TryGetValue(member.Instance, out var drainedAt) && IsRecent(drainedAt),
    };

    public void OnViewChanged(ClusterView view)
    {
        foreach (var member in view.Present.Where(SiloMetadata.IsCordoned))
        {
            if (_previous.Find(member.Id) is { LacksMetadata: false } before)
            {
                Compare(before, member);
            }
        }

        foreach (var (member, drainedAt) in _drainedAt)
        {
            var isUncordoned = view.Find(member.Id) is { LacksMetadata: false } silo && !SiloMetadata.IsCordoned(silo);
            if (isUncordoned || !IsRecent(drainedAt))
            {
                _drainedAt.TryRemove(member, out _);
            }
        }

        _previous = view;
    }

    private static string? CountOf(ClusterMember member) => member.SystemMetadata.TryGet(CountKey, out string? count) ? count : null;

    private void Compare(ClusterMember before, ClusterMember now)
    {
        var was = SiloMetadata.CordonOf(before);
        var state = SiloMetadata.CordonOf(now);
        if (now.IsLocal && state == SiloMetadata.Draining && was != state)
        {
            _ownDrains++;
            _ = announce(CountKey, _ownDrains.ToString(CultureInfo.InvariantCulture));
        }

        var hasEndedDrain = was != state && (was == SiloMetadata.Draining || state == SiloMetadata.Drained);
        if (hasEndedDrain || CountOf(before) != CountOf(now))
        {
            _drainedAt[now.Instance] = time.GetInstant();
        }
    }

    private bool IsRecent(Instant drainedAt) => time.Since(drainedAt) < SignalTime;
}
