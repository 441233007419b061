using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Pauses the sending of frames after a failed transmission, or after repeated losses.</summary>
internal sealed class LaneBackoff(LaneOutbox outbox)
{
    private int _losses; // detected frame losses since the other node last acknowledged a new frame
    private Instant _failedAt;

    /// <summary>The number of consecutive failed transmissions.</summary>
    public int Failures { get; private set; }

    public Instant ResumeAt { get; private set; } = Instant.LongAgo;

    public void OnFailure(Instant now)
    {
        _failedAt = now;
        PauseUntil(now + RetrySchedule.AfterFailure(++Failures));
    }

    /// <summary>Pauses from the second loss in a row: frames are being reordered, or many are lost.</summary>
    public void OnLoss(Instant now)
    {
        if (_losses++ > 0)
        {
            PauseUntil(now + RetrySchedule.AfterFailure(_losses));
        }
    }

    /// <summary>Ends a pause after failures: a packet arrived, so the connection works again.</summary>
    public void OnArrival()
    {
        if (Failures > 0)
        {
            Failures = 0;
            ResumeAt = Instant.LongAgo;
        }
    }

    /// <summary>Ends any pause, because a new frame was acknowledged.</summary>
    public void OnProgress() => (Failures, _losses, ResumeAt) = (0, 0, Instant.LongAgo);

    /// <summary>Shortens a pause after failures, because the timeout of a new message may be shorter than the pause.</summary>
    public void OnNewMessage()
    {
        if (Failures > 1 && _failedAt + RetrySchedule.AfterFailure(1) is var retryAt && retryAt < ResumeAt)
        {
            PauseUntil(retryAt);
        }
    }

    private void PauseUntil(Instant time) => outbox.WakeBy(ResumeAt = time);
}
