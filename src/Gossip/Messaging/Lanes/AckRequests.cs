namespace Gossip.Messaging;

/// <summary>
/// Decides when to ask a silent node which frames it has received. Asking is cheaper than sending everything again, and a silent node is usually just slow.
/// </summary>
internal sealed class AckRequests(LaneOutbox outbox)
{
    /// <summary>The number of unanswered requests after which the connection may be dead.</summary>
    private const int MaxUnanswered = 3;

    private int _unanswered;

    /// <summary>Whether the next packet must ask for an acknowledgement.</summary>
    public bool MustAsk { get; set; }

    public long AskAt { get; private set; } = long.MaxValue;

    /// <summary>Asks now, and plans the next request. Returns true when another connection should be tried.</summary>
    public bool Ask(long now)
    {
        _unanswered++;
        MustAsk = true;
        AskAt = now + RetrySchedule.AfterNoAnswer(_unanswered + 1).Ticks;
        return _unanswered >= MaxUnanswered;
    }

    public void OnArrival() => _unanswered = 0;

    public void OnPacketSent(bool hasFrame, long now)
    {
        MustAsk = false;
        if (hasFrame && AskAt == long.MaxValue)
        {
            Restart(now);
        }
    }

    /// <summary>Starts waiting for an acknowledgement afresh.</summary>
    public void Restart(long now) => outbox.WakeBy(AskAt = now + RetrySchedule.AfterNoAnswer(1).Ticks);

    public void Stop() => AskAt = long.MaxValue;
}
