namespace Gossip.Messaging;

/// <summary>
/// Tracks, for each member, the best-effort messages that are waiting for queue space with <see cref="QueueFullMode.DropOldest"/>. Thread-safe.
/// </summary>
internal sealed class Backlog(int capacity)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, LinkedList<Entry>> _byTarget = [];

    /// <summary>Adds a message that waits for space in the queue of a member. If the member's backlog is full, its oldest message is dropped.</summary>
    public Entry Enter(NodeId target)
    {
        Entry? dropped = null;
        var entry = new Entry(this, target);
        lock (_gate)
        {
            if (!_byTarget.TryGetValue(target, out var entries))
            {
                _byTarget[target] = entries = new LinkedList<Entry>();
            }

            if (entries.Count == capacity)
            {
                dropped = entries.First!.Value;
                entries.RemoveFirst();
            }

            entries.AddLast(entry);
        }

        dropped?.Drop();
        return entry;
    }

    private void Leave(Entry entry)
    {
        lock (_gate)
        {
            if (_byTarget.TryGetValue(entry.Target, out var entries) && entries.Remove(entry) && entries.Count == 0)
            {
                _byTarget.Remove(entry.Target);
            }
        }
    }

    /// <summary>A waiting message. Dispose of it when the wait ends.</summary>
    internal sealed class Entry(Backlog backlog, NodeId target) : IDisposable
    {
        private readonly CancellationTokenSource _dropped = new();

        public NodeId Target => target;

        /// <summary>Fires when the message is dropped for a newer one.</summary>
        public CancellationToken Dropped => _dropped.Token;

        public void Drop() => _dropped.Cancel();

        public void Dispose() => backlog.Leave(this);
    }
}
