namespace Gossip.Messaging;

/// <content>Posted messages (<c>TryPost</c>), whose sender does not learn the outcome.</content>
/// <remarks>
/// Consecutive posted messages in a frame share one <see cref="PendingCall"/>. With a separate object for each message, the posting thread and the thread
/// that reads answers would move an object between cores for every message.
/// </remarks>
internal sealed partial class LanePeer
{
    /// <summary>The size of unsent and unacknowledged frames, in bytes, at which posted messages are refused.</summary>
    private const long MaxPostedBytes = 64L << 20;

    /// <summary>The largest difference between the deadlines of messages that share a call.</summary>
    private const long SharedDeadlineTicks = TimeSpan.TicksPerMillisecond;

    private ulong _lastPosted; // the sequence number of the latest PendingCall for posted messages

    /// <summary>Whether a posted message would be sent without waiting.</summary>
    public bool HasRoomToPost
    {
        get
        {
            lock (_gate)
            {
                return MayPost;
            }
        }
    }

    private bool MayPost => _closeReason is null && _waiting.Count == 0 && HasWindowSpace && _out.Bytes < MaxPostedBytes;

    /// <summary>Sends a message. Returns false when it would have to wait.</summary>
    public bool TryPost(in LaneMessage message, TimeSpan timeout)
    {
        bool shouldTransmit, shouldTakeOver;
        lock (_gate)
        {
            if (!MayPost || !_table.TryAcquireSlot())
            {
                return false;
            }

            var now = _lastUsedAt = _table.Now;
            AddPosted(_out.Add(message, MessageMode.Reliable, now, _table.Clock), now + timeout, timeout);
            _sentMessages++;
            _table.Counters.CountSent();
            ShortenBackoff();
            shouldTransmit = TryBeginTransmitting(now);
            shouldTakeOver = _out.HasBacklog && TryTakeDeferred();
        }

        // A pool thread transmits, so that the next messages can share the frame. If a backlog builds up before it runs, this thread takes over.
        if (shouldTransmit || shouldTakeOver)
        {
            Transmit(defer: !shouldTakeOver);
        }

        return true;
    }

    private void AddPosted(ulong number, TimeSpan deadline, TimeSpan timeout)
    {
        if (_calls.Find(_lastPosted) is { Length: < CallRing.MaxLength } last && last.Number + (ulong)last.Length == number
            && _out.IsInLastFrame(last.Number) && (deadline - last.Deadline).Ticks is >= 0 and < SharedDeadlineTicks)
        {
            last.Length++;
            last.Unanswered++;
            return;
        }

        var call = RentSend().Initialize(timeout, failsFast: false, isPosted: true);
        (call.Number, call.Deadline, _lastPosted) = (number, deadline, number);
        _calls.Add(call);
        ScheduleTimeout(call);
    }
}
