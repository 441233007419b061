namespace Gossip.Messaging;

/// <summary>
/// The kinds of traffic that a sender numbers separately, because a message of one kind can overtake messages of another kind.
/// </summary>
internal enum SequenceSpace
{
    Datagram,
    Frame,
    Reliable,
    Request,
    Broadcast,
}

/// <summary>
/// The duplicate-detection windows (<see cref="DeliveryWindow"/>) of all senders. At capacity, the least recently used window is evicted, so unknown senders
/// cannot make memory grow without limit. The price is that a late duplicate from an evicted sender may be handled again.
/// </summary>
internal sealed class DeliveryWindows(int capacity = DeliveryWindows.DefaultCapacity)
{
    private const int DefaultCapacity = 8192;

    private readonly Lock _gate = new();
    private readonly Dictionary<(NodeInstance, SequenceSpace), LinkedListNode<Entry>> _windows = [];
    private readonly LinkedList<Entry> _lru = new();

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _windows.Count;
            }
        }
    }

    /// <summary>
    /// Checks the sequence number of an arriving message. <paramref name="order"/> is the sender's <see cref="ArrivalOrder"/> for
    /// <see cref="SequenceSpace.Reliable"/>, and otherwise null.
    /// </summary>
    public Admission Admit(NodeInstance sender, SequenceSpace space, ulong sequence, out SendOutcome outcome, out string? error, out ArrivalOrder? order)
    {
        lock (_gate)
        {
            var window = GetOrCreate((sender, space));
            order = space == SequenceSpace.Reliable ? window.Order : null;
            return window.Admit(sequence, out outcome, out error);
        }
    }

    public void Finish(NodeInstance sender, SequenceSpace space, ulong sequence, SendOutcome outcome, string? error)
    {
        lock (_gate)
        {
            if (_windows.TryGetValue((sender, space), out var node))
            {
                node.Value.Window.Finish(sequence, outcome, error);
            }
        }
    }

    /// <summary>Records that reliable messages of one sender were handled.</summary>
    public void FinishHandled(NodeInstance sender, ReadOnlySpan<ulong> sequences)
    {
        lock (_gate)
        {
            if (_windows.TryGetValue((sender, SequenceSpace.Reliable), out var node))
            {
                foreach (var sequence in sequences)
                {
                    node.Value.Window.Finish(sequence, SendOutcome.Handled, error: null);
                }
            }
        }
    }

    private DeliveryWindow GetOrCreate((NodeInstance, SequenceSpace) key)
    {
        if (_lru.First is { } latest && latest.Value.Key == key)
        {
            return latest.Value.Window; // consecutive messages usually have the same sender
        }

        if (_windows.TryGetValue(key, out var node))
        {
            if (node != _lru.First)
            {
                _lru.Remove(node);
                _lru.AddFirst(node);
            }

            return node.Value.Window;
        }

        if (_windows.Count == capacity)
        {
            _windows.Remove(_lru.Last!.Value.Key);
            _lru.RemoveLast();
        }

        var window = new DeliveryWindow();
        _windows.Add(key, _lru.AddFirst(new Entry(key, window)));
        return window;
    }

    private readonly record struct Entry((NodeInstance, SequenceSpace) Key, DeliveryWindow Window);
}
