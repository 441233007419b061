namespace Gossip.Messaging;

/// <content>Runs all deadlines and delays on one timer. The methods are called with the lock held, except for <see cref="OnTimer"/>.</content>
internal sealed partial class LanePeer
{
    /// <summary>
    /// The time for which an acknowledgement waits for an outgoing frame that can carry it. It is shorter than the time after which the other node asks for
    /// the acknowledgement.
    /// </summary>
    private static readonly TimeSpan AcknowledgementDelay = TimeSpan.FromMilliseconds(200);

    private TimeSpan _timerDueAt = TimeSpan.MaxValue;
    private TimeSpan _earliestDeadline = TimeSpan.MaxValue; // no message or request times out before this time
    private TimeSpan _acknowledgeAt = TimeSpan.MaxValue;
    private TimeSpan _answerAt = TimeSpan.MaxValue;
    private TimeSpan _requestAckAt = TimeSpan.MaxValue; // when to ask a silent node for an acknowledgement
    private TimeSpan _resumeAt; // when sending resumes after a failure or repeated losses

    private void OnTimer()
    {
        Changes changes = default;
        lock (_gate)
        {
            if (_closeReason is not null)
            {
                return;
            }

            var now = _table.Now;
            _timerDueAt = TimeSpan.MaxValue;
            if (now >= _earliestDeadline)
            {
                Expire(now, ref changes);
            }

            if (now >= _acknowledgeAt)
            {
                (_mustAcknowledge, _acknowledgeAt) = (true, TimeSpan.MaxValue);
            }

            if (now >= _answerAt)
            {
                (_mustAnswer, _answerAt) = (true, TimeSpan.MaxValue);
            }

            if (_calls.Count == 0 && _waiting.Count == 0 && !_out.HasAnswers)
            {
                _out.Clear(); // no sender waits for the remaining messages
                _requestAckAt = HasWindowSpace ? TimeSpan.MaxValue : _requestAckAt;
            }

            if (now >= _requestAckAt)
            {
                RequestAck(now);
            }

            StartWaiting(now, ref changes);
            changes.ShouldTransmit |= TryBeginTransmitting(now);
            changes.ShouldTransmitInline = true;
            Arm(_earliestDeadline);
            Arm(_acknowledgeAt);
            Arm(_answerAt);
            Arm(_requestAckAt);
            Arm(_out.HasUnsent && _resumeAt > now ? _resumeAt : TimeSpan.MaxValue);
        }

        ApplyChanges(changes);
    }

    /// <summary>Arms the timer, so that a message or request times out at its deadline.</summary>
    private void ScheduleTimeout(PendingCall call)
    {
        if (call.Deadline < _earliestDeadline)
        {
            _earliestDeadline = call.Deadline;
            Arm(_earliestDeadline);
        }
    }

    private void Arm(TimeSpan due)
    {
        if (due < _timerDueAt)
        {
            _timerDueAt = due;
            _timer.FireAfter(due - _table.Now);
        }
    }

    /// <summary>
    /// Ends the messages and requests that have timed out. If such a message is in an unacknowledged frame, the message is marked so that the other node skips
    /// it in any later transmission.
    /// </summary>
    private void Expire(TimeSpan now, ref Changes changes)
    {
        foreach (var call in _calls.All.Where(call => call.Deadline <= now).ToArray())
        {
            _calls.TryRemove(call.Number, out _);
            var frame = _out.Find(call.Number);
            frame?.Skip(call.Number, call.Length);
            End(call, frame is { IsKnownUndelivered: true } && (frame.Attempts > 0 || _failures > 0)
                ? new Answer(SendOutcome.Unreachable, $"no connection within {call.Timeout}")
                : new Answer(SendOutcome.TimedOut, $"no answer within {call.Timeout}"), ref changes);
        }

        foreach (var waiting in _waiting.Where(waiting => waiting.Call.Deadline <= now).ToArray())
        {
            End(waiting.Call, new Answer(
                SendOutcome.TimedOut,
                waiting.HasSlot
                    ? $"no answer within {waiting.Call.Timeout}"
                    : $"{Refusal.TooManyPending}; timed out after {waiting.Call.Timeout}"), ref changes);
        }

        _earliestDeadline = _calls.All
            .Concat(_waiting.Select(static waiting => waiting.Call))
            .Select(static call => call.Deadline)
            .DefaultIfEmpty(TimeSpan.MaxValue)
            .Min();
    }

    /// <summary>
    /// Asks the other node which frames it has received. Asking is cheaper than sending everything again, and a silent node is usually just slow.
    /// </summary>
    private void RequestAck(TimeSpan now)
    {
        if (!_out.HasFramesInFlight && HasWindowSpace)
        {
            _requestAckAt = TimeSpan.MaxValue;
            return;
        }

        _mustRequestAck = true;
        _requestAckAt = now + RetrySchedule.AfterNoAnswer(++_ackRequests + 1);
        _table.Counters.CountRetry();
        if (_ackRequests >= MaxAckRequests)
        {
            _connection = _inboundConnection = null; // the connection may be dead, so try another one
        }
    }
}
