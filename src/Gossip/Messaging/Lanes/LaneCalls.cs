namespace Gossip.Messaging;

/// <summary>
/// The calls to one node, from their beginning to their outcome. A call waits until it has one of the <see cref="MessagingOptions.MaxPending"/> slots. A
/// message also waits for room in the other node's window. The call then starts: it is written into the outgoing lane.
/// </summary>
internal sealed class LaneCalls(LaneContext context, OutgoingLane lane, SendWindow window, LaneOutbox outbox, StallDetector stall)
{
    /// <summary>The size of unsent and unacknowledged frames, in bytes, at which posted messages are refused.</summary>
    private const long MaxPostedBytes = 64L << 20;

    /// <summary>The largest difference between the deadlines of posted messages that share a call.</summary>
    private const long SharedDeadlineTicks = TimeSpan.TicksPerMillisecond;

    private readonly LinkedList<WaitingCall> _waiting = new();
    private readonly Stack<PostedCall> _sparePosts = new();
    private CallRing _started = new();
    private ulong _lastPosted; // the sequence number of the latest PostedCall

    /// <summary>No call times out before this time.</summary>
    public long EarliestDeadline { get; private set; } = long.MaxValue;

    /// <summary>The number of messages and requests that wait for their outcome.</summary>
    public int Count => _started.All.Sum(static call => call.Unanswered) + _waiting.Count;

    public bool IsEmpty => _started.Count == 0 && _waiting.Count == 0;

    /// <summary>Whether all calls have ended, and the memory for a burst of them is still held.</summary>
    public bool HasSpareMemory => IsEmpty && _started.HasGrown;

    public bool HasSeveralStarted => _started.Count > 1;

    /// <summary>Whether a posted message would be sent without waiting, if there is a slot.</summary>
    public bool HasRoomToPost => _waiting.Count == 0 && window.HasSpace && lane.Bytes < MaxPostedBytes;

    /// <summary>Whether the other node is silent, and its calls must leave the remaining slots to others. One call may always try to reach it.</summary>
    private bool IsOverShare => stall.IsStalled && _started.Count > 0 && !context.HasSpareSlot;

    /// <summary>Starts a call. If a limit is reached, queues or refuses the call instead, and returns false.</summary>
    public bool Begin(PendingCall call, in LaneMessage message, QueueFullMode whenFull, LaneTime time)
    {
        call.Deadline = time.Now + call.Timeout.Ticks;
        var hasSlot = _waiting.Last is not { Value.HasSlot: false } && !IsOverShare && context.TryAcquireSlot();
        if (hasSlot && (call.Mode == MessageMode.Request || (_waiting.Count == 0 && window.HasSpace)))
        {
            Start(call, message, time);
            return true;
        }

        if (!hasSlot && whenFull == QueueFullMode.Fail)
        {
            outbox.Notify(call, Answer.Refused(Refusal.TooManyPending));
            return false;
        }

        var encoded = message.ToEncoded(new DateTimeOffset(time.UtcTicks, TimeSpan.Zero));
        call.WaitingNode = _waiting.AddLast(new WaitingCall(call, encoded, whenFull == QueueFullMode.DropOldest) { HasSlot = hasSlot });
        ScheduleTimeout(call);
        if (!hasSlot)
        {
            DropOldest();
            outbox.Effects.IsStarved = true;
        }

        return false;
    }

    /// <summary>Starts a message whose sender does not learn the outcome. Returns false when it would have to wait.</summary>
    public bool TryPost(in LaneMessage message, TimeSpan timeout, LaneTime time)
    {
        if (!HasRoomToPost || !context.TryAcquireSlot())
        {
            return false;
        }

        var (number, deadline) = (lane.Add(message, MessageMode.Reliable, time), time.Now + timeout.Ticks);
        window.OnSent();
        context.Counters.Sent.Add();
        if (_started.Find(_lastPosted) is { Length: < CallRing.MaxLength } last && last.Number + (ulong)last.Length == number
            && lane.IsInLastFrame(last.Number) && deadline - last.Deadline is >= 0 and < SharedDeadlineTicks)
        {
            last.Length++;
            last.Unanswered++;
            return true;
        }

        var call = _sparePosts.TryPop(out var spare) ? spare : new PostedCall();
        (call.Number, call.Deadline, call.Length, call.Unanswered, _lastPosted) = (number, deadline, 1, 1, number);
        _started.Add(call);
        ScheduleTimeout(call);
        return true;
    }

    /// <summary>Starts as many waiting calls as the limits allow. Returns whether any started.</summary>
    public bool StartWaiting(LaneTime time)
    {
        var count = _waiting.Count;
        while (_waiting.First is { Value: var first })
        {
            if (!first.HasSlot && IsOverShare)
            {
                break; // the next packet or timer of this lane tries again
            }

            first.HasSlot = first.HasSlot || context.TryAcquireSlot();
            outbox.Effects.IsStarved |= !first.HasSlot;
            if (!first.HasSlot || (first.Call.Mode == MessageMode.Reliable && !window.HasSpace))
            {
                break;
            }

            _waiting.RemoveFirst();
            first.Call.WaitingNode = null;
            Start(first.Call, first.Message, time);
        }

        return _waiting.Count < count;
    }

    /// <summary>Ends a call that its caller has cancelled, unless it has ended. Returns whether this added something to the outgoing lane.</summary>
    public bool Cancel(PendingCall call, LaneTime time, CancellationToken cancellationToken)
    {
        var hasStarted = call.WaitingNode is null;
        if (hasStarted && _started.Find(call.Number) is null)
        {
            return false;
        }

        call.CancelledBy = cancellationToken;
        Withdraw(call, new Answer(SendOutcome.TimedOut));
        var mustCancelHandler = hasStarted && call.Mode == MessageMode.Request;
        if (mustCancelHandler)
        {
            lane.Cancel(call.Number);
        }

        return StartWaiting(time) || mustCancelHandler;
    }

    /// <summary>Records a receipt for consecutive messages, and adds the calls that it completes to <paramref name="ended"/>. The host notifies them.</summary>
    public void OnReceipt(ulong first, int count, List<PendingCall> ended)
    {
        var known = ended.Count;
        outbox.Effects.FreedSlots += _started.RecordAnswer(first, count, ended);
        for (var i = known; i < ended.Count; i++)
        {
            if (ended[i] is PostedCall spare)
            {
                _sparePosts.Push(spare);
            }
        }
    }

    /// <summary>Removes the call that a reply is for. The host notifies it.</summary>
    public PendingCall? TakeAnswered(ulong number)
    {
        outbox.Effects.FreedSlots += _started.TryRemove(number, out var call) ? call.Unanswered : 0;
        return call;
    }

    /// <summary>Ends the calls that have timed out. <paramref name="hasFailures"/> is whether the latest transmission failed.</summary>
    public void Expire(long now, bool hasFailures)
    {
        EndStarted(Withdraw, call => call.Deadline > now ? null
            : lane.Find(call.Number) is { IsKnownUndelivered: true } frame && (frame.Attempts > 0 || hasFailures) ? Answer.NoConnectionWithin(call.Timeout)
            : Answer.NoneWithin(call.Timeout));
        foreach (var waiting in _waiting.Where(waiting => waiting.Call.Deadline <= now).ToArray())
        {
            End(waiting.Call, waiting.HasSlot ? Answer.NoneWithin(waiting.Call.Timeout) : Answer.NoSlotWithin(waiting.Call.Timeout));
        }

        var calls = _started.All.Concat(_waiting.Select(static waiting => waiting.Call));
        EarliestDeadline = calls.Select(static call => call.Deadline).DefaultIfEmpty(long.MaxValue).Min();
    }

    /// <summary>Ends the calls with <see cref="PendingCall.FailsFast"/> that have certainly not reached the network.</summary>
    public void FailFast(int failures) =>
        EndStarted(Withdraw, call => call.FailsFast && lane.Find(call.Number) is { IsKnownUndelivered: true } ? Answer.NoConnectionIn(failures) : null);

    /// <summary>Handles the refusal of a frame. The calls that the other node may have handled end with <see cref="SendOutcome.Left"/>.</summary>
    /// <param name="refused">The number of the refused frame, or 0 for none.</param>
    /// <param name="ifUnhandled">The outcome of the other started calls, or null if they continue.</param>
    public void OnRefused(ulong refused, Answer? ifUnhandled)
    {
        var firstRefused = lane.FirstRefused(refused);
        EndStarted(End, call => lane.Find(call.Number)?.IsKnownUnhandled(firstRefused) == true ? ifUnhandled : Answer.MemberLeft);
    }

    public void EndAll(Answer answer)
    {
        EndStarted(End, _ => answer);
        while (_waiting.First is { } waiting)
        {
            End(waiting.Value.Call, answer);
        }

        _sparePosts.Clear();
    }

    /// <summary>Frees the memory that is held for later calls.</summary>
    public void Trim()
    {
        _started = HasSpareMemory ? new CallRing() : _started;
        _sparePosts.Clear();
        _sparePosts.TrimExcess();
    }

    private void Start(PendingCall call, in LaneMessage message, LaneTime time)
    {
        call.Number = lane.Add(message, call.Mode, time);
        _started.Add(call);
        if (call.Mode == MessageMode.Reliable)
        {
            window.OnSent();
        }

        if (!call.IsLibraryRequest)
        {
            context.Counters.Sent.Add();
        }

        ScheduleTimeout(call);
    }

    private void ScheduleTimeout(PendingCall call)
    {
        if (call.Deadline < EarliestDeadline)
        {
            outbox.WakeBy(EarliestDeadline = call.Deadline);
        }
    }

    /// <summary>
    /// Drops the oldest message sent with <see cref="QueueFullMode.DropOldest"/>, if more than <see cref="MessagingOptions.SendQueue"/> such messages are
    /// waiting for a slot.
    /// </summary>
    private void DropOldest()
    {
        var droppable = _waiting.Where(static waiting => waiting is { MayBeDropped: true, HasSlot: false });
        if (_waiting.Count > context.MaxDroppable && droppable.Count() > context.MaxDroppable)
        {
            End(droppable.First().Call, Answer.Refused(Refusal.Dropped));
        }
    }

    /// <summary>Ends the started calls for which <paramref name="outcomeOf"/> has an outcome.</summary>
    private void EndStarted(Action<PendingCall, Answer> end, Func<PendingCall, Answer?> outcomeOf)
    {
        foreach (var call in _started.All.ToArray())
        {
            if (outcomeOf(call) is { } answer)
            {
                end(call, answer);
            }
        }
    }

    /// <summary>Ends a call that has no answer. If it is in an unacknowledged frame, it is marked so that the other node skips it in any later copy.</summary>
    private void Withdraw(PendingCall call, Answer answer)
    {
        lane.Find(call.Number)?.Skip(call.Number, call.Length);
        End(call, answer);
    }

    private void End(PendingCall call, Answer answer)
    {
        outbox.Effects.FreedSlots += call.WaitingNode is { Value.HasSlot: false } ? 0 : call.Unanswered;
        if (call.WaitingNode is { } waiting)
        {
            _waiting.Remove(waiting);
            call.WaitingNode = null;
        }
        else
        {
            _started.TryRemove(call.Number, out _);
        }

        outbox.Notify(call, answer);
    }
}
