using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>Knows what other nodes watch, so that the coordinator notifies them only of changes that concern them. Pure (no I/O or clocks).</summary>
/// <remarks>
/// It only saves messages. A node that it does not know is notified of every change, and a missed notification is made up for by the node's next renewal.
/// </remarks>
internal sealed class WatchFilter
{
    /// <summary>The greatest number of nodes, each with up to <see cref="CoordinationInquiry.MaxBytes"/>.</summary>
    public const int MaxNodes = 2048;

    /// <summary>How often a node repeats what it watches. It is a little less than the time between two renewals, which wake the node.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Retention = 5 * Period;

    private readonly Dictionary<NodeInstance, (ImmutableArray<WatchedName> Names, Instant Until)> _nodes = [];
    private Instant _sweepAt;

    public int Count => _nodes.Count;

    /// <summary>Records what a node watches. Returns true if that differs from before, so that the node may have missed a notification.</summary>
    public bool Set(Instant now, NodeInstance node, ImmutableArray<WatchedName> names)
    {
        if (now >= _sweepAt)
        {
            _sweepAt = now + Retention;
            foreach (var silent in _nodes.Where(known => known.Value.Until <= now).ToList())
            {
                _nodes.Remove(silent.Key);
            }
        }

        var wasKnown = _nodes.Remove(node, out var before);
        if (!names.IsEmpty && _nodes.Count < MaxNodes)
        {
            _nodes.Add(node, (names, now + Retention));
        }

        return wasKnown && !before.Names.SequenceEqual(names);
    }

    /// <summary>Selects the nodes that the changes between two states may concern.</summary>
    public IEnumerable<NodeInstance> Select(Instant now, IEnumerable<NodeInstance> nodes, CoordinationState before, CoordinationState after)
    {
        string[]? keys = null;
        return nodes.Where(node => !_nodes.TryGetValue(node, out var known) || known.Until <= now || known.Names.Any(HasChanged));

        bool HasChanged(WatchedName watched)
        {
            if (watched.IsLock)
            {
                return !ReferenceEquals(before.FindLock(watched.Name)?.Holders, after.FindLock(watched.Name)?.Holders);
            }

            if (after.ChangesSince(before.Version) is not { } changes)
            {
                return after.Store.Log.Since(before.Version, watched.Name, after.Store)?.Any() != false;
            }

            keys ??= [.. changes.Select(static change => change.Key).Order(StringComparer.Ordinal)];
            var index = Array.BinarySearch(keys, watched.Name, StringComparer.Ordinal);
            return index >= 0 || (~index < keys.Length && keys[~index].StartsWith(watched.Name, StringComparison.Ordinal));
        }
    }
}
