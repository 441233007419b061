using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Collects the answers (receipts and replies) to the other node's messages, so that several share a packet.</summary>
internal sealed class AnswerBatch(OutgoingLane lane, LaneOutbox outbox, LaneContext context)
{
    /// <summary>Answers without a payload may exceed the limit of replies by this much. That happens only when the other node acknowledges nothing.</summary>
    private const long BytesForReceipts = 8L << 20;

    private const int AnswersPerClockRead = 8; // while batching, the host reads its clock only once per this many answers

    /// <summary>The longest time for which answers are batched while their thread has more messages to handle.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMicroseconds(250);

    private readonly NumberRanges _handled = new(AnswerFields.MaxCount); // messages that were handled, and whose answers are not in a frame yet
    private Instant _endsAt; // valid while WakeAt is set
    private int _unsent; // the number of answers added since the last packet was sent
    private bool _isDue;

    /// <summary>Whether receipts that are not in a frame yet must be sent now.</summary>
    public bool HasDueReceipts => _isDue && !_handled.IsEmpty;

    /// <summary>The time at which the host's timer ends the batch, in case the next handler runs for a long time.</summary>
    public Instant WakeAt { get; private set; } = Instant.Never;

    private bool HasRoomForReceipt => lane.AnswerBytes < context.Limits.ReplyBytesPerNode + BytesForReceipts;

    /// <summary>
    /// Whether another reply fits the memory limits. A node that has acknowledged its replies has room even if other nodes use all shared memory.
    /// </summary>
    private bool HasRoomForReply =>
        lane.AnswerBytes < context.Limits.ReplyBytesPerNode && lane.CountedAnswerBytes / FlowLimits.ShareFactor <= Math.Max(0, context.FreeReplyBytes);

    /// <summary>Whether <see cref="TryEnd"/> is worth calling. A hint, which a host may read while another thread uses the lane.</summary>
    public bool MayEnd(bool mayDefer)
    {
        var unsent = Volatile.Read(ref _unsent);
        if (unsent <= 0)
        {
            return false;
        }

        return !mayDefer || WakeAt == Instant.Never || unsent % AnswersPerClockRead == 1;
    }

    public void AddHandled(ulong sequence)
    {
        if (HasRoomForReceipt)
        {
            _handled.Add(sequence);
            _unsent++;
        }
    }

    /// <summary>Returns false if there is no room for the answer. The request then times out, because a refusal would say "not handled".</summary>
    public bool TryAdd(MessageMode mode, ulong sequence, in Answer answer)
    {
        if (answer.Outcome == SendOutcome.TimedOut)
        {
            return true; // the requester detects the timeout itself
        }

        if (answer.Reply.Size == 0 ? !HasRoomForReceipt : !HasRoomForReply)
        {
            return false;
        }

        lane.Add(mode == MessageMode.Request ? MessageKind.Reply : MessageKind.Receipt, sequence, answer);
        _unsent++;
        return true;
    }

    /// <summary>Makes the answers due. With <paramref name="mayDefer"/>, returns false instead while the batch is young.</summary>
    public bool TryEnd(bool mayDefer, Instant now)
    {
        if (mayDefer && WakeAt == Instant.Never)
        {
            _endsAt = now + Delay;
            WakeAt = now + BlockedThreadTimer.DelayAt(now);
            outbox.WakeBy(WakeAt);
        }

        var isOver = !mayDefer || now >= _endsAt;
        _isDue |= isOver;
        return isOver;
    }

    /// <summary>Makes the answers due, if there are any.</summary>
    public void End() => _isDue |= _unsent > 0;

    public void OnTimer(Instant now)
    {
        if (now >= WakeAt)
        {
            _isDue = true;
            WakeAt = Instant.Never;
        }
    }

    /// <summary>Writes the receipts for the handled messages into a frame. One receipt covers a range of consecutive messages.</summary>
    public void Flush()
    {
        foreach (var (first, count) in _handled.Merge())
        {
            lane.Add(MessageKind.Receipt, first, new Answer(SendOutcome.Handled), count);
        }

        _handled.Clear();
        _isDue = false;
        WakeAt = Instant.Never;
        _unsent = 0;
    }

    public void DropReceipts() => _handled.Clear();
}
