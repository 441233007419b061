using Gossip.Primitives;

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

    public Instant AskAt { get; private set; } = Instant.Never;

    /// <summary>Asks now, and plans the next request. Returns true when another connection should be tried.</summary>
    public bool Ask(Instant now)
    {
        _unanswered++;
        MustAsk = true;
        AskAt = now + RetrySchedule.AfterNoAnswer(_unanswered + 1);
        return _unanswered >= MaxUnanswered;
    }

    public void OnArrival() => _unanswered = 0;

    public void OnPacketSent(bool hasFrame, Instant now)
    {
        MustAsk = false;
        if (hasFrame && AskAt == Instant.Never)
        {
            Restart(now);
        }
    }

    /// <summary>Starts waiting for an acknowledgement afresh.</summary>
    public void Restart(Instant now) => outbox.WakeBy(AskAt = now + RetrySchedule.AfterNoAnswer(1));

    public void Stop() => AskAt = Instant.Never;
}
