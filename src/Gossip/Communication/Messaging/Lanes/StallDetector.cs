using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// Notices that the other node acknowledges no further packet. Its own packets prove nothing, because they still arrive if only one direction is cut.
/// </summary>
internal sealed class StallDetector(LaneOutbox outbox)
{
    /// <summary>Long enough for an answer to the first of the <see cref="AckRequests"/>, and short enough for two probes in three seconds.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private ulong _awaitedStamp;
    private ulong _acknowledgedStamp;
    private Instant _probeAt = Instant.Never;

    public bool IsStalled { get; private set; }

    /// <summary>For how many seconds packets have waited since the last acknowledgement, on whichever path.</summary>
    public int StalledSeconds { get; private set; }

    /// <summary>Records a packet that the other node must acknowledge.</summary>
    public void OnSent(ulong stamp, Instant now)
    {
        _awaitedStamp = stamp;
        if (_probeAt == Instant.Never)
        {
            outbox.WakeBy(_probeAt = now + Interval);
        }
    }

    public void OnAcknowledged(ulong highestStamp, Instant now)
    {
        if (highestStamp > _acknowledgedStamp)
        {
            _acknowledgedStamp = highestStamp;
            StalledSeconds = 0;
            Restart(now);
        }
    }

    public void Restart(Instant now)
    {
        IsStalled = false;
        outbox.WakeBy(_probeAt = _awaitedStamp > _acknowledgedStamp ? now + Interval : Instant.Never);
    }

    /// <summary>Asks for a probe if one is due. One is sent even if no call waits any more, or calls with short timeouts would never find a path.</summary>
    public void OnTimer(Instant now, bool isAwaited)
    {
        if (now >= _probeAt)
        {
            IsStalled = outbox.Effects.MustProbe = true;
            StalledSeconds++;
            _probeAt = isAwaited ? now + Interval : Instant.Never;
        }

        outbox.WakeBy(_probeAt);
    }
}
