namespace Gossip.Messaging;

/// <summary>Pauses the sending of frames after a failed transmission, or after repeated losses.</summary>
internal sealed class LaneBackoff(LaneOutbox outbox)
{
    private int _losses; // detected frame losses since the other node last acknowledged a new frame
    private long _failedAt;

    /// <summary>The number of consecutive failed transmissions.</summary>
    public int Failures { get; private set; }

    public long ResumeAt { get; private set; } = long.MinValue;

    public void OnFailure(long now)
    {
        _failedAt = now;
        PauseUntil(now + RetrySchedule.AfterFailure(++Failures).Ticks);
    }

    /// <summary>Pauses from the second loss in a row: frames are being reordered, or many are lost.</summary>
    public void OnLoss(long now)
    {
        if (_losses++ > 0)
        {
            PauseUntil(now + RetrySchedule.AfterFailure(_losses).Ticks);
        }
    }

    /// <summary>Ends a pause after failures: a packet arrived, so the connection works again.</summary>
    public void OnArrival()
    {
        if (Failures > 0)
        {
            Failures = 0;
            ResumeAt = long.MinValue;
        }
    }

    /// <summary>Ends any pause, because a new frame was acknowledged.</summary>
    public void OnProgress() => (Failures, _losses, ResumeAt) = (0, 0, long.MinValue);

    /// <summary>Shortens a pause after failures, because the timeout of a new message may be shorter than the pause.</summary>
    public void OnNewMessage()
    {
        if (Failures > 1 && _failedAt + RetrySchedule.AfterFailure(1).Ticks is var retryAt && retryAt < ResumeAt)
        {
            PauseUntil(retryAt);
        }
    }

    private void PauseUntil(long time) => outbox.WakeBy(ResumeAt = time);
}
