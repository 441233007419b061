using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Messages that wait for one gate or one group of slots, oldest first. Guarded by the lock of <see cref="HandlerDispatcher"/>.</summary>
internal sealed class WaitingMessages
{
    private const int MaxKeptCapacity = 4 * MessageLimits.DefaultQueue;

    private readonly Queue<InboundMessage> _messages = new();

    public int Count => _messages.Count;

    public int Capacity => _messages.Capacity;

    public void Add(in InboundMessage message) => _messages.Enqueue(message);

    public bool TryTake(out InboundMessage message)
    {
        if (!_messages.TryDequeue(out message))
        {
            return false;
        }

        FreeMemoryIfEmpty();
        return true;
    }

    /// <summary>Moves the messages that would be refused at their turn to a list. One with a short timeout can stand behind others that have time.</summary>
    public void TakeLate(Instant now, List<InboundMessage> late)
    {
        for (var unseen = _messages.Count; unseen > 0; unseen--)
        {
            var message = _messages.Dequeue();
            if (message.IsTooLate(now))
            {
                late.Add(message);
            }
            else
            {
                _messages.Enqueue(message);
            }
        }

        FreeMemoryIfEmpty();
    }

    public InboundMessage[] TakeAll()
    {
        var messages = _messages.ToArray();
        _messages.Clear();
        FreeMemoryIfEmpty();
        return messages;
    }

    private void FreeMemoryIfEmpty()
    {
        if (_messages.Count == 0 && _messages.Capacity > MaxKeptCapacity)
        {
            _messages.TrimExcess();
        }
    }
}
