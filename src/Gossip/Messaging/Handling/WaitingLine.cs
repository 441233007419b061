namespace Gossip.Messaging;

/// <summary>Messages that wait for one gate, or for the slots of one handler, oldest first. Guarded by the lock of <see cref="HandlerDispatcher"/>.</summary>
internal sealed class WaitingLine
{
    private const int MaxKeptCapacity = 4 * MessageLimits.DefaultQueue;

    private readonly Queue<InboundMessage> _messages = new();

    public int Count => _messages.Count;

    public int Capacity => _messages.Capacity;

    public void Add(in InboundMessage message) => _messages.Enqueue(message);

    /// <summary>Removes the first message, which goes on to its handler.</summary>
    public bool TryTake(out InboundMessage message)
    {
        if (!_messages.TryDequeue(out message))
        {
            return false;
        }

        EndIfEmpty();
        return true;
    }

    /// <summary>Gets the first message, if its sender no longer waits.</summary>
    public bool TryPeekExpired(long now, out InboundMessage message) => _messages.TryPeek(out message) && message.Arrival.IsExpired(now);

    /// <summary>Removes the first message, if its sender no longer waits.</summary>
    public bool TryTakeExpired(long now, out InboundMessage message)
    {
        if (!TryPeekExpired(now, out message))
        {
            return false;
        }

        _messages.Dequeue();
        EndIfEmpty();
        return true;
    }

    public InboundMessage[] TakeAll()
    {
        var messages = _messages.ToArray();
        _messages.Clear();
        EndIfEmpty();
        return messages;
    }

    /// <summary>Frees the memory that a burst has taken.</summary>
    private void EndIfEmpty()
    {
        if (_messages is { Count: 0, Capacity: > MaxKeptCapacity })
        {
            _messages.TrimExcess();
        }
    }
}
