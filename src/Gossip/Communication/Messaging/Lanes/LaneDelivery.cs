using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Reacts to the fate of the frames that a <see cref="LaneEngine"/> has sent: acknowledged, lost, refused or not sent. Not thread-safe.</summary>
internal sealed class LaneDelivery(
    LaneContext context, OutgoingLane outgoing, LaneCalls calls, SendWindow window, LaneBackoff backoff, AckRequests ackRequests, StallDetector stall)
{
    /// <summary>
    /// The number of consecutive failed transmissions after which unacknowledged answers are dropped. That many failures take about a minute.
    /// </summary>
    private const int MaxFailures = 32;

    /// <summary>Whether the other node owes an acknowledgement, or room in its window.</summary>
    private bool AwaitsAcknowledgement => outgoing.HasFramesInFlight || !window.HasSpace;

    /// <summary>Asks for an acknowledgement if one is owed. Returns true when the other node is silent.</summary>
    public bool RequestAcknowledgement(Instant now)
    {
        if (!AwaitsAcknowledgement)
        {
            ackRequests.Stop();
            return false;
        }

        context.Counters.Retries.Add();
        return ackRequests.Ask(now);
    }

    public void OnAcknowledged(in LaneHeader header, Instant now)
    {
        if (header.IsRefusal)
        {
            calls.OnRefused(header.Acked, ifUnhandled: null);
            window.Restart(outgoing.Restart(context.NextLane(), header.Acked));
            return;
        }

        if (outgoing.OnAcknowledged(header.Acked, header.HighestStamp, out var isFrameLost))
        {
            backoff.OnProgress();
        }
        else if (isFrameLost)
        {
            backoff.OnLoss(now);
        }

        window.OnAcknowledged(header);
        stall.OnAcknowledged(header.HighestStamp, now);
        ackRequests.Stop();
        if (AwaitsAcknowledgement)
        {
            ackRequests.Restart(now);
        }
    }

    /// <summary>Handles a packet that did not reach the network. Returns false when that failure was already known from another packet.</summary>
    public bool OnFailure(ulong stamp, bool isClosed, Instant now)
    {
        var isNew = !isClosed && outgoing.OnFailure(stamp);
        if (isNew)
        {
            backoff.OnFailure(now);
            if (backoff.Failures >= MaxFailures && calls.IsEmpty)
            {
                BeginLane(); // only answers are left, and the other node stays unreachable
            }
        }

        if (backoff.Failures >= RetrySchedule.FailFastAttempts)
        {
            calls.FailFast(backoff.Failures);
        }

        return isNew;
    }

    /// <summary>Discards all outgoing frames, and starts a new lane.</summary>
    public void BeginLane()
    {
        outgoing.Drop();
        window.Restart(outgoing.Restart(context.NextLane(), refused: 0));
        ackRequests.Stop();
    }
}
