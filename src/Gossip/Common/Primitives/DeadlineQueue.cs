using System.Diagnostics.CodeAnalysis;

namespace Gossip.Primitives;

/// <summary>An item of a <see cref="DeadlineQueue{T}"/>. It holds its own links, so that adding it allocates nothing.</summary>
internal abstract class DeadlineQueueNode
{
    /// <summary>The time at which the item expires, on the monotonic clock. It must not change while the item is in a queue.</summary>
    public Instant Deadline { get; set; }

    /// <summary>Rises with each item that its queue gets.</summary>
    public long Position { get; set; }

    public DeadlineQueueNode? Earlier { get; set; }

    public DeadlineQueueNode? Later { get; set; }
}

/// <summary>
/// Items in the order of their deadlines. Most have the same timeout, so they arrive in that order, and a list takes them in constant time. The others go
/// into a tree. Not thread-safe.
/// </summary>
internal sealed class DeadlineQueue<T>
    where T : DeadlineQueueNode
{
    private static readonly Comparer<DeadlineQueueNode> ByDeadline =
        Comparer<DeadlineQueueNode>.Create(static (a, b) => (a.Deadline, a.Position).CompareTo((b.Deadline, b.Position)));

    private readonly SortedSet<DeadlineQueueNode> _outOfOrder = new(ByDeadline);
    private DeadlineQueueNode? _head;
    private DeadlineQueueNode? _tail;
    private long _added;

    /// <summary><see cref="Instant.Never"/> if the queue is empty.</summary>
    public Instant EarliestDeadline => FindFirst()?.Deadline ?? Instant.Never;

    public void Add(T item)
    {
        item.Position = ++_added;
        if (_tail is { } tail && tail.Deadline > item.Deadline)
        {
            // Otherwise one long timeout would send all later items into the tree.
            Unlink(tail);
            _outOfOrder.Add(tail);
        }

        if (_tail?.Deadline > item.Deadline)
        {
            _outOfOrder.Add(item);
        }
        else
        {
            Append(item);
        }
    }

    public void Remove(T item)
    {
        if (item == _head || item.Earlier is not null)
        {
            Unlink(item);
        }
        else
        {
            _outOfOrder.Remove(item);
        }
    }

    /// <summary>Gets the first item, if it has expired. It stays in the queue.</summary>
    public bool TryPeekExpired(Instant now, [NotNullWhen(true)] out T? item)
    {
        item = (T?)FindFirst();
        return item is not null && item.Deadline <= now;
    }

    private DeadlineQueueNode? FindFirst()
    {
        if (_outOfOrder.Min is not { } other)
        {
            return _head;
        }

        return _head is not null && ByDeadline.Compare(_head, other) < 0 ? _head : other;
    }

    private void Append(DeadlineQueueNode item)
    {
        item.Earlier = _tail;
        _tail?.Later = item;
        _tail = item;
        _head ??= item;
    }

    private void Unlink(DeadlineQueueNode item)
    {
        item.Earlier?.Later = item.Later;
        item.Later?.Earlier = item.Earlier;
        if (item == _head)
        {
            _head = item.Later;
        }

        if (item == _tail)
        {
            _tail = item.Earlier;
        }

        item.Earlier = null;
        item.Later = null;
    }
}
