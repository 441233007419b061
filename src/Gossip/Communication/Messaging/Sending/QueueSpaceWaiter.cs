namespace Gossip.Messaging;

/// <summary>
/// Creates the cancellation token of a message that waits for queue space. It fires on timeout, eviction, cancellation or shutdown. Of the messages that wait
/// with <see cref="QueueFullMode.DropOldest"/>, only the newest <paramref name="capacity"/> for each member are kept. Thread-safe.
/// </summary>
internal sealed class QueueSpaceWaiter(TimeProvider time, int capacity, CancellationToken stopped)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, LinkedList<CancellationTokenSource>> _droppable = [];

    public Wait Begin(NodeId target, QueueFullMode whenFull, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var drop = whenFull == QueueFullMode.DropOldest ? AddDroppable(target) : null;
        var timer = new CancellationTokenSource(timeout, time);
        var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellationToken, stopped, drop?.Token ?? default);
        return new Wait(this, target, drop, timer, linked);
    }

    private CancellationTokenSource AddDroppable(NodeId target)
    {
        var drop = new CancellationTokenSource();
        CancellationTokenSource? oldest = null;
        lock (_gate)
        {
            var waiting = _droppable[target] = _droppable.GetValueOrDefault(target) ?? [];
            if (waiting.Count == capacity)
            {
                oldest = waiting.First!.Value;
                waiting.RemoveFirst();
            }

            waiting.AddLast(drop);
        }

        oldest?.Cancel();
        return drop;
    }

    private void RemoveDroppable(NodeId target, CancellationTokenSource drop)
    {
        lock (_gate)
        {
            if (_droppable.TryGetValue(target, out var waiting) && waiting.Remove(drop) && waiting.Count == 0)
            {
                _droppable.Remove(target);
            }
        }
    }

    internal sealed class Wait(
        QueueSpaceWaiter owner, NodeId target, CancellationTokenSource? drop, CancellationTokenSource timer, CancellationTokenSource linked) : IDisposable
    {
        public CancellationToken Token => linked.Token;

        /// <summary>Whether the message was dropped for a newer one.</summary>
        public bool IsDropped => drop?.IsCancellationRequested == true;

        /// <summary>Whether the timeout has expired.</summary>
        public bool HasTimedOut => timer.IsCancellationRequested;

        public void Dispose()
        {
            if (drop is not null)
            {
                owner.RemoveDroppable(target, drop);
            }

            timer.Dispose();
            linked.Dispose();
        }
    }
}
