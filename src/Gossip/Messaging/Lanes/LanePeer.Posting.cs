namespace Gossip.Messaging;

/// <content>Messages whose sender does not learn the outcome.</content>
/// <remarks>
/// Consecutive ones in a frame share one call. With a call for each, the posting thread and the thread that reads answers would pass an object from core to
/// core for each message.
/// </remarks>
internal sealed partial class LanePeer
{
    /// <summary>Posted messages are refused while the unsent and unacknowledged frames take at least this many bytes.</summary>
    private const long MaxPosted = 64L << 20;

    /// <summary>The largest difference between the deadlines of messages that share a call.</summary>
    private const long SharedDeadlineTicks = TimeSpan.TicksPerMillisecond;

    private ulong _lastPosted; // the number of the latest call of posted messages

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

    private bool MayPost => _closed is null && _waiting.Count == 0 && HasRoom && _out.Bytes < MaxPosted;

    /// <summary>Sends a message. Returns false when it would have to wait.</summary>
    public bool TryPost(in LaneMessage message, TimeSpan timeout)
    {
        bool transmits, isOverdue;
        lock (_gate)
        {
            if (!MayPost || !_table.TryTakePlace())
            {
                return false;
            }

            var now = _usedAt = _table.Now;
            AddPosted(_out.Add(message, MessageMode.Reliable, now, _table.Clock), now + timeout, timeout);
            _sentMessages++;
            _table.Counters.CountSent();
            Hurry();
            transmits = TryBeginTransmitting(now);
            isOverdue = _out.HasBacklog && TryTakeDeferred();
        }

        // Another thread transmits, so that the next messages share the frame. If that thread gets no core, this one does it.
        if (transmits || isOverdue)
        {
            Transmit(later: !isOverdue);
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

        var call = TakeUnused().For(timeout, endsEarly: false, isPosted: true);
        (call.Number, call.Deadline, _lastPosted) = (number, deadline, number);
        _calls.Add(call);
        Watch(call);
    }
}
