namespace Gossip.Messaging;

/// <summary>Messages that wait for one gate, or for the slots of one handler, oldest first. Guarded by the lock of <see cref="HandlerDispatcher"/>.</summary>
internal sealed class WaitingLine
{
    private const int MaxKeptCapacity = 4 * MessageLimits.DefaultQueue;

    private readonly Queue<InboundMessage> _messages = new();
    private Backlog _backlog;
    private long _movedAt = long.MinValue;

    public int Count => _messages.Count;

    public int Capacity => _messages.Capacity;

    public void Add(in InboundMessage message) => _messages.Enqueue(message);

    /// <summary>Decides whether a message could end in time, if it joined the line now.</summary>
    /// <param name="arrival">The message.</param>
    /// <param name="running">The number of messages that have left the line, and not ended.</param>
    /// <param name="clock">The time.</param>
    public bool Admit(in Arrival arrival, int running, BacklogClock clock) => _backlog.Admit(arrival, Count + running, clock);

    /// <inheritdoc cref="Backlog.CountWithin"/>
    public double CountWithin(TimeSpan time, BacklogClock clock) => _backlog.CountWithin(time, clock.Now);

    /// <summary>Removes the first message, which goes on to its handler. It may have become <see cref="Arrival.IsTooLate"/>.</summary>
    public bool TryTake(int running, BacklogClock clock, out InboundMessage message)
    {
        if (!_messages.TryDequeue(out message))
        {
            return false;
        }

        _movedAt = clock.Now;
        if (_messages.Count > 0 && !message.Arrival.IsTooLate && !_backlog.Pass(message.Arrival, Count, running, clock))
        {
            message = message with { Arrival = message.Arrival with { IsTooLate = true } };
        }

        EndIfEmpty();
        return true;
    }

    /// <summary>Whether the first message has waited for a share of its timeout, in which no other one has left.</summary>
    public bool HasStoodFor(double share, long now) =>
        _messages.TryPeek(out var first) && now - Math.Max(_movedAt, first.Arrival.Arrived) >= first.Arrival.Timeout.Ticks * share;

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

    /// <summary>Forgets the pace, and frees the memory that a burst has taken.</summary>
    private void EndIfEmpty()
    {
        if (_messages.Count > 0)
        {
            return;
        }

        _backlog = default;
        if (_messages.Capacity > MaxKeptCapacity)
        {
            _messages.TrimExcess();
        }
    }
}
