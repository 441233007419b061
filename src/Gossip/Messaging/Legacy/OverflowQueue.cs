namespace Gossip.Messaging;

/// <summary>
/// The deliveries (reliable messages and requests) that are waiting because <see cref="MessagingOptions.MaxPending"/> is reached, in the order in which they
/// were sent. Of the deliveries sent with <see cref="QueueFullMode.DropOldest"/>, only the newest <paramref name="maxDroppable"/> for each target are kept.
/// Guarded by the lock of <see cref="PendingDeliveries"/>.
/// </summary>
internal sealed class OverflowQueue(int maxDroppable)
{
    private readonly LinkedList<PendingDelivery> _waiting = new();
    private readonly Dictionary<NodeId, Queue<PendingDelivery>> _droppable = [];

    public int Count => _waiting.Count;

    /// <summary>Adds a delivery. Returns an older delivery that must be dropped to make room, or null.</summary>
    public PendingDelivery? Add(PendingDelivery delivery, bool mayBeDropped)
    {
        delivery.OverflowNode = _waiting.AddLast(delivery);
        if (!mayBeDropped)
        {
            return null;
        }

        if (!_droppable.TryGetValue(delivery.Target.Id, out var candidates))
        {
            _droppable[delivery.Target.Id] = candidates = new Queue<PendingDelivery>();
        }

        candidates.Enqueue(delivery);
        if (candidates.Count > maxDroppable)
        {
            candidates = _droppable[delivery.Target.Id] = new(candidates.Where(static candidate => candidate.OverflowNode is not null));
        }

        return candidates.Count > maxDroppable ? candidates.Dequeue() : null;
    }

    public void Remove(PendingDelivery delivery)
    {
        if (delivery.OverflowNode is { } node)
        {
            _waiting.Remove(node);
            delivery.OverflowNode = null;
            if (_waiting.Count == 0)
            {
                _droppable.Clear();
            }
        }
    }

    public bool TryTake(out PendingDelivery delivery)
    {
        delivery = _waiting.First?.Value!;
        if (delivery is null)
        {
            return false;
        }

        Remove(delivery);
        return true;
    }
}
