using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// The broadcasts that this node has seen, grouped by origin (sending node). Their bytes are kept for a while, so that other members can request them.
/// Their sequence numbers are remembered for much longer, so that no broadcast is delivered twice.
/// </summary>
/// <remarks>The kept broadcasts are limited by age, total size and count. When a limit is reached, the oldest ones are evicted.</remarks>
internal sealed class BroadcastWindow(TimeSpan retention, int maxBytes, BroadcastCounters counters)
{
    private readonly Dictionary<NodeInstance, SenderBroadcastLog> _origins = [];
    private readonly Queue<SenderBroadcastLog> _order = new();
    private readonly PriorityQueue<RetainedBroadcast, Instant> _byAge = new();
    private readonly List<RetainedBroadcast> _outdated = [];
    private readonly List<SenderBroadcastLog> _activeOrigins = [];

    /// <summary>Whether this node keeps broadcasts at all.</summary>
    public bool IsEnabled => retention > TimeSpan.Zero;

    public int Count => _byAge.Count;

    public int Bytes { get; private set; }

    /// <summary>The origins with kept broadcasts. The type is a list, so that enumerating it does not allocate.</summary>
    public List<SenderBroadcastLog> ActiveOrigins => _activeOrigins;

    public bool TryFind(NodeInstance instance, [NotNullWhen(true)] out SenderBroadcastLog? origin) => _origins.TryGetValue(instance, out origin);

    /// <summary>Whether this node lacks a broadcast. Returns false if the broadcast is too old to be tracked.</summary>
    public bool IsMissing(NodeInstance instance, ulong sequence) =>
        !_origins.TryGetValue(instance, out var origin) || (origin.IsRecent(sequence) && !origin.Seen.IsMarked(sequence));

    /// <summary>Marks a broadcast as seen. Returns true when it was new.</summary>
    public bool TryMark(NodeInstance instance, ulong sequence) => GetOrAddOrigin(instance).Seen.TryMark(sequence);

    /// <summary>Keeps a broadcast for other members. It must already be marked as seen.</summary>
    public void Keep(NodeInstance instance, ulong sequence, byte[] body, Instant sentAt, bool isLarge, Instant now)
    {
        var origin = GetOrAddOrigin(instance);
        origin.AdvanceTo(sequence, _outdated);
        foreach (var outdated in _outdated)
        {
            _byAge.Remove(outdated, out _, out _);
            Evict(outdated);
        }

        _outdated.Clear();
        var isTooOld = now - sentAt >= retention || !origin.IsRecent(sequence);
        if (isTooOld || body.Length > maxBytes || origin.Find(sequence) is not null)
        {
            return;
        }

        while (!HasCapacityFor(body.Length))
        {
            Evict(_byAge.Dequeue());
        }

        var kept = new RetainedBroadcast(origin, sequence, body, sentAt, isLarge);
        _byAge.Enqueue(kept, sentAt);
        if (origin.Count == 0)
        {
            origin.ActiveIndex = _activeOrigins.Count;
            _activeOrigins.Add(origin);
        }

        origin.Add(kept);
        Bytes += body.Length;
        counters.SetKept(Count, Bytes);
    }

    /// <summary>Whether <paramref name="bytes"/> more bytes would evict a broadcast that was sent after <paramref name="sentAfter"/>.</summary>
    public bool WouldEvict(int bytes, Instant sentAfter) => !HasCapacityFor(bytes) && _byAge.TryPeek(out _, out var sentAt) && sentAt > sentAfter;

    /// <summary>Removes the broadcasts that are older than the window.</summary>
    public void Expire(Instant now)
    {
        while (_byAge.TryPeek(out _, out var sentAt) && now - sentAt >= retention)
        {
            Remove(_byAge.Dequeue());
        }

        counters.SetKept(Count, Bytes);
    }

    private bool HasCapacityFor(int bytes) => Count < BroadcastLimits.MaxKept && Bytes + bytes <= maxBytes;

    private void Evict(RetainedBroadcast kept)
    {
        counters.Dropped.Add();
        Remove(kept);
    }

    private void Remove(RetainedBroadcast kept)
    {
        var origin = kept.Origin;
        origin.Remove(kept);
        Bytes -= kept.Body.Length;
        if (origin.Count == 0)
        {
            _activeOrigins[^1].ActiveIndex = origin.ActiveIndex;
            _activeOrigins[origin.ActiveIndex] = _activeOrigins[^1];
            _activeOrigins.RemoveAt(_activeOrigins.Count - 1);
            origin.ActiveIndex = -1;
        }
    }

    private SenderBroadcastLog GetOrAddOrigin(NodeInstance instance)
    {
        if (_origins.TryGetValue(instance, out var origin))
        {
            return origin;
        }

        while (_origins.Count >= BroadcastLimits.MaxOrigins)
        {
            // Never forget an origin with kept broadcasts. Other members may offer the same broadcasts, and without the sequence numbers this node would
            // deliver them twice.
            var first = _order.Dequeue();
            if (first.Count > 0)
            {
                _order.Enqueue(first);
            }
            else
            {
                _origins.Remove(first.Instance);
            }
        }

        origin = new SenderBroadcastLog(instance);
        _origins.Add(instance, origin);
        _order.Enqueue(origin);
        return origin;
    }
}
