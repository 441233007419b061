using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// The calls to one node, from their beginning to their outcome. A call waits until it has one of the <see cref="MessagingOptions.MaxPending"/> slots, and the
/// outgoing lane has room. A message also waits for the other node's window. The call then starts: it is written into the lane.
/// </summary>
/// <remarks>Only the end of a lane and the start of a silence visit all calls. A paused node has many, and their senders wait for the lock meanwhile.</remarks>
internal sealed class LaneCalls(LaneContext context, NodeInstance target, OutgoingLane lane, SendWindow window, LaneOutbox outbox, StallDetector stall)
{
    /// <summary>The size of unsent and unacknowledged frames, in bytes, at which posted messages are refused.</summary>
    private const long MaxPostedBytes = 64L << 20;

    /// <summary>The largest difference between the deadlines of posted messages that share a call.</summary>
    private static readonly TimeSpan MaxDeadlineGap = TimeSpan.FromMilliseconds(1);

    private readonly WaitingCalls _waiting = new();
    private readonly DeadlineQueue<PendingCall> _deadlines = new();
    private readonly Stack<PostedCall> _sparePosts = new();
    private PendingCallBuffer _started = new();
    private ulong _lastPosted; // the sequence number of the latest PostedCall
    private string? _noMemoryReason;

    public PendingCallQuota Accounts { get; } = new(context);

    /// <summary>The outcome of a call that <see cref="Accounts"/> has no room for.</summary>
    public Answer NoMemory => Answer.Refused(_noMemoryReason ??= Refusal.SlowNode(context.Describe(target)));

    /// <summary>No call times out before this time.</summary>
    public Instant EarliestDeadline { get; private set; } = Instant.Never;

    /// <summary>The number of messages and requests that wait for their outcome.</summary>
    public int Count { get; private set; }

    public bool IsEmpty => _started.Count == 0 && _waiting.Count == 0;

    /// <summary>Whether all calls have ended, and the memory for a burst of them is still held.</summary>
    public bool HasSpareMemory => IsEmpty && _started.HasGrown;

    public bool HasSeveralStarted => _started.Count > 1;

    /// <summary>Whether a posted message would be sent without waiting, if there is a slot.</summary>
    public bool HasRoomToPost => _waiting.Count == 0 && window.HasSpace && lane.Bytes < MaxPostedBytes;

    /// <summary>Starts a call. If a limit is reached, queues or refuses the call instead, and returns false.</summary>
    public bool Begin(PendingCall call, in LaneMessage message, QueueFullMode whenFull, LaneTime time)
    {
        if (call.EndsAtSilence && context.DescribeSilence(target) is { } silence)
        {
            outbox.Notify(call, new Answer(SendOutcome.Unreachable, silence));
            return false;
        }

        if (!TryCharge(call, message.SizeBound, whenFull))
        {
            outbox.Notify(call, NoMemory);
            return false;
        }

        var ahead = _waiting.LastOf(call.Mode);
        var hasSlot = ahead is not { HasSlot: false } && !IsOverShare(call, whenFull) && TryTakeSlot(call);
        if (!hasSlot && whenFull == QueueFullMode.Fail)
        {
            Refund(call, slots: 0);
            outbox.Notify(call, Answer.Refused(Refusal.TooManyPending));
            return false;
        }

        Count++;
        call.Deadline = time.Now + call.Timeout;
        ScheduleTimeout(call);
        if (hasSlot && ahead is null && HasRoomFor(call))
        {
            Start(call, message, time);
            return true;
        }

        var encoded = message.ToEncoded(new DateTimeOffset(time.UtcTicks, TimeSpan.Zero)).Encoded;
        _waiting.Add(new WaitingCall(call, encoded, whenFull, hasSlot));
        outbox.Effects.IsStarved |= !hasSlot;
        if (_waiting.FindExcess(context.Limits.DroppableCalls) is { } oldest)
        {
            End(oldest.Call, Answer.Refused(Refusal.Dropped));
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

        var number = lane.Add(message, MessageMode.Reliable, time);
        var deadline = time.Now + timeout;
        Count++;
        window.OnSent();
        context.Counters.Sent.Add();
        if (_started.Find(_lastPosted) is { Length: < PendingCallBuffer.MaxLength } last && last.Number + (ulong)last.Length == number
            && lane.IsInLastFrame(last.Number) && deadline >= last.Deadline && deadline < last.Deadline + MaxDeadlineGap)
        {
            last.Length++;
            last.Unanswered++;
            return true;
        }

        var call = _sparePosts.TryPop(out var spare) ? spare : new PostedCall();
        call.Number = number;
        call.Deadline = deadline;
        call.Length = 1;
        call.Unanswered = 1;
        _lastPosted = number;
        _started.Add(call);
        ScheduleTimeout(call);
        return true;
    }

    /// <summary>Starts as many waiting calls as the limits allow. Returns whether any started.</summary>
    public bool StartWaiting(LaneTime time)
    {
        var count = _waiting.Count;
        while (_waiting.Count > 0 && FindNextToStart() is { } next)
        {
            _waiting.Remove(next);
            Start(next.Call, new LaneMessage(next.Message), time);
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
        var answered = _started.RecordAnswer(first, count, ended);
        outbox.Effects.FreedSlots += answered;
        Count -= answered;
        for (var i = known; i < ended.Count; i++)
        {
            Forget(ended[i], hasSlot: true);
            if (ended[i] is PostedCall spare)
            {
                _sparePosts.Push(spare);
            }
        }
    }

    /// <summary>Removes the call that a reply is for. The host notifies it.</summary>
    public PendingCall? TakeAnswered(ulong number)
    {
        if (_started.TryRemove(number, out var call))
        {
            Forget(call, hasSlot: true);
        }

        return call;
    }

    /// <summary>Ends the calls that have timed out. <paramref name="hasFailures"/> is whether the latest transmission failed.</summary>
    public void Expire(Instant now, bool hasFailures)
    {
        var silence = context.DescribeSilence(target);
        while (_deadlines.TryPeekExpired(now, out var call))
        {
            var outcome = OutcomeAtTimeout(call, hasFailures);
            Withdraw(call, silence is null ? outcome : outcome with { Error = silence });
        }

        EarliestDeadline = _deadlines.EarliestDeadline;
    }

    /// <summary>Ends the calls with <see cref="PendingCall.EndsAtSilence"/>. Called when the other node has become a silent silo.</summary>
    public void OnSilent(string silence)
    {
        foreach (var call in _started.All.Concat(_waiting.All).Where(static call => call.EndsAtSilence).ToList())
        {
            var isUnsent = call.WaitingNode is not null || lane.Find(call.Number) is { IsKnownUndelivered: true };
            Withdraw(call, new Answer(isUnsent ? SendOutcome.Unreachable : SendOutcome.TimedOut, silence));
        }
    }

    /// <summary>Ends the calls with <see cref="PendingCall.FailsFast"/> that have certainly not reached the network.</summary>
    public void FailFast(int failures)
    {
        foreach (var number in lane.TakeUndeliveredToFailFast())
        {
            if (_started.Find(number) is { FailsFast: true } call)
            {
                Withdraw(call, Answer.NoConnectionIn(failures));
            }
        }
    }

    /// <summary>Handles the refusal of a frame. The calls that the other node may have handled end with <see cref="SendOutcome.Left"/>.</summary>
    /// <param name="refused">The number of the refused frame, or 0 for none.</param>
    /// <param name="ifUnhandled">The outcome of the other started calls, or null if they continue, because the other node still runs.</param>
    public void OnRefused(ulong refused, Answer? ifUnhandled)
    {
        var firstRefused = lane.FirstRefused(refused);
        var ifUncertain = ifUnhandled is null ? Answer.SenderForgotten : Answer.MemberLeft;
        EndStarted(call => lane.Find(call.Number)?.IsKnownUnhandled(firstRefused) == true ? ifUnhandled : ifUncertain);
    }

    public void EndAll(Answer answer)
    {
        EndStarted(_ => answer);
        while ((_waiting.FirstOf(MessageMode.Reliable) ?? _waiting.FirstOf(MessageMode.Request)) is { } waiting)
        {
            End(waiting.Call, answer);
        }

        _sparePosts.Clear();
    }

    /// <summary>Frees the memory that is held for later calls.</summary>
    public void Trim()
    {
        _started = HasSpareMemory ? new PendingCallBuffer() : _started;
        _sparePosts.Clear();
        _sparePosts.TrimExcess();
    }

    private bool TryCharge(PendingCall call, int size, QueueFullMode whenFull)
    {
        if (!context.Limits.Bounds(whenFull) || call.Kind.Type == PartFormat.Type) // a large message is charged whole, before its parts
        {
            return true;
        }

        call.Charge = size + PendingCallQuota.Overhead;
        return Accounts.TryCharge(call.Kind, call.Charge);
    }

    private void Refund(PendingCall call, int slots)
    {
        if (call.Charge > 0)
        {
            Accounts.Refund(call.Kind, call.Charge, slots);
        }
    }

    /// <summary>Whether a call must leave the free slots to others.</summary>
    private bool IsOverShare(PendingCall call, QueueFullMode whenFull)
    {
        var followsWhenFull = call.Mode == MessageMode.Reliable && whenFull != QueueFullMode.Wait;
        if (followsWhenFull && Accounts.SlotsOf(call.Kind) >= context.Limits.PendingCallsPerKind)
        {
            return true;
        }

        return stall.IsStalled && _started.Count > 0 && !context.HasSpareSlot; // one call may always try to reach a silent node
    }

    private bool TryTakeSlot(PendingCall call)
    {
        var isTaken = context.TryAcquireSlot();
        if (isTaken && call.Charge > 0)
        {
            Accounts.AddSlot(call.Kind);
        }

        return isTaken;
    }

    private bool HasRoomFor(PendingCall call)
    {
        if (lane.IsFull && !call.IsPosted)
        {
            return false;
        }

        return call.Mode == MessageMode.Request || window.LetsMessagePass;
    }

    private WaitingCall? FindNextToStart()
    {
        var message = FindReady(MessageMode.Reliable);
        var request = FindReady(MessageMode.Request);
        return message is null || request?.Call.Position < message.Call.Position ? request : message;
    }

    /// <summary>Gets a slot for the first waiting call of a kind, and returns that call if it can start.</summary>
    private WaitingCall? FindReady(MessageMode mode)
    {
        var first = _waiting.FirstOf(mode);
        if (first is { HasSlot: false })
        {
            if (IsOverShare(first.Call, first.WhenFull))
            {
                return null; // the next packet or timer of this lane tries again
            }

            if (!TryTakeSlot(first.Call))
            {
                outbox.Effects.IsStarved = true;
                return null;
            }

            _waiting.GiveSlot(first);
        }

        return first is not null && HasRoomFor(first.Call) ? first : null;
    }

    /// <summary>Whether the other node must be told not to let a call wait.</summary>
    /// <remarks>A full window makes a message wait regardless of <c>WhenFull</c>, so that option counts only while the window has space.</remarks>
    private bool MustMarkImpatient(PendingCall call) => call.MovesOn || (call.IsImpatient && window.HasSpace);

    private void Start(PendingCall call, in LaneMessage message, LaneTime time)
    {
        call.Number = lane.Add(message, call.Mode, time, MustMarkImpatient(call), call.FailsFast);
        _started.Add(call);
        if (call.Mode == MessageMode.Reliable)
        {
            window.OnSent();
        }

        if (!call.IsLibraryRequest)
        {
            context.Counters.Sent.Add();
        }
    }

    private void ScheduleTimeout(PendingCall call)
    {
        _deadlines.Add(call);
        if (call.Deadline < EarliestDeadline)
        {
            outbox.WakeBy(EarliestDeadline = call.Deadline);
        }
    }

    private Answer OutcomeAtTimeout(PendingCall call, bool hasFailures)
    {
        if (call.WaitingNode is { Value.HasSlot: false })
        {
            return Answer.NoSlotWithin(call.Timeout);
        }

        var hasNoConnection = call.WaitingNode is null
            ? lane.Find(call.Number) is { IsKnownUndelivered: true } frame && (frame.Attempts > 0 || hasFailures)
            : lane.IsFull && hasFailures;
        return hasNoConnection ? Answer.NoConnectionWithin(call.Timeout) : Answer.NoneWithin(call.Timeout);
    }

    /// <summary>Ends the started calls for which <paramref name="outcomeOf"/> has an outcome.</summary>
    private void EndStarted(Func<PendingCall, Answer?> outcomeOf)
    {
        foreach (var call in _started.All.ToArray())
        {
            if (outcomeOf(call) is { } answer)
            {
                End(call, answer);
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
        var waiting = call.WaitingNode?.Value;
        if (waiting is null)
        {
            _started.TryRemove(call.Number, out _);
        }
        else
        {
            _waiting.Remove(waiting);
        }

        Forget(call, hasSlot: waiting is not { HasSlot: false });
        outbox.Notify(call, answer);
    }

    /// <summary>Gives back what an ended call still holds.</summary>
    private void Forget(PendingCall call, bool hasSlot)
    {
        _deadlines.Remove(call);
        Count -= call.Unanswered;
        outbox.Effects.FreedSlots += hasSlot ? call.Unanswered : 0;
        Refund(call, slots: hasSlot ? 1 : 0);
    }
}
