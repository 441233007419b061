using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <content>Handles packets from the other node, and collects the answers (receipts and replies) to its messages.</content>
internal sealed partial class LanePeer
{
    /// <summary>The number of received bytes after which an acknowledgement is sent without delay, so that a fast sender never waits.</summary>
    private const int MaxUnacknowledgedBytes = 256 * 1024;

    /// <summary>
    /// The size of unacknowledged answers, in bytes, at which new replies are dropped, as they would be on a full connection. The requests then time out.
    /// </summary>
    private const long MaxAnswerBytes = 64L << 20;

    /// <summary>
    /// The size of unacknowledged answers, in bytes, at which even answers without a payload are dropped. This limit is reached only when the other node
    /// acknowledges nothing.
    /// </summary>
    private const long MaxAnswerBytesWithReceipts = MaxAnswerBytes + (8L << 20);

    /// <summary>The longest time for which answers are batched while their thread has more messages to handle.</summary>
    private static readonly TimeSpan AnswerBatchDelay = TimeSpan.FromMicroseconds(100);

    private const int AnswersPerClockRead = 8; // while batching, the clock is read only once per this many answers

    private readonly Lock _receiveLock = new(); // serializes frames, which can arrive on two connections at the same time
    private readonly List<PendingCall> _answered = []; // the calls that the current answer completes; guarded by _receiveLock
    private int _unacknowledgedBytes;
    private int _unsentAnswers; // the number of answers added since the last packet was sent
    private TimeSpan _batchStartedAt;

    /// <summary>Handles a received packet. <paramref name="messages"/> is the part after the lane header.</summary>
    public void OnPacket(in LaneHeader header, in MessageOrigin origin, ReadOnlySpan<byte> messages)
    {
        Changes changes = default;
        lock (_receiveLock)
        {
            if (ProcessHeader(header, origin.Connection, messages.Length, ref changes) == LaneArrival.Next)
            {
                ProcessFrame(header, origin, messages, ref changes);
            }

            lock (_gate)
            {
                var now = _table.Now;
                StartWaiting(now, ref changes);
                _mustAnswer |= _unsentAnswers > 0;
                changes.ShouldTransmit |= TryBeginTransmitting(now);
                changes.ShouldTransmitInline = _calls.Count <= 1;
            }
        }

        ApplyChanges(changes);
    }

    /// <summary>Blocks until the packet that is being handled, if any, is finished.</summary>
    public void WaitForReader()
    {
        lock (_receiveLock)
        {
            // Taking the lock is the wait: a reading thread holds it while it runs inline handlers.
        }
    }

    /// <summary>
    /// Ends all messages and requests that await an outcome. Called when the other node has restarted, and has refused a packet addressed to its previous
    /// generation.
    /// </summary>
    public void OnRestarted(in LaneHeader refusal)
    {
        Changes changes = default;
        lock (_gate)
        {
            var firstRefused = _out.FirstRefused(refusal.AckedLane == _out.Id ? refusal.Acked : 0);
            foreach (var call in _calls.Clear())
            {
                // A message counts as refused only if the previous generation certainly did not handle it. Any other message ends with SendOutcome.Left.
                End(call, _out.Find(call.Number)?.IsKnownUnhandled(firstRefused) == true
                    ? Answer.Refused(Refusal.WrongGeneration)
                    : MemberLeftAnswer, ref changes);
            }

            EndAll(MemberLeftAnswer, ref changes);
            BeginLane();
        }

        ApplyChanges(changes);
    }

    public override void AddHandled(ulong sequence)
    {
        lock (_gate)
        {
            _in.Finish();
            if (_out.AnswerBytes < MaxAnswerBytesWithReceipts)
            {
                _handled.Add(sequence);
                _unsentAnswers++;
            }
        }
    }

    public override void Add(MessageMode mode, ulong sequence, in Answer answer)
    {
        lock (_gate)
        {
            if (mode == MessageMode.Reliable)
            {
                _in.Finish();
            }

            // TimedOut is not sent, because the requester detects the timeout itself.
            if (_closeReason is null && answer.Outcome != SendOutcome.TimedOut
                && _out.AnswerBytes < (answer.Reply.Size == 0 ? MaxAnswerBytesWithReceipts : MaxAnswerBytes))
            {
                _out.Add(mode == MessageMode.Request ? MessageKind.Reply : MessageKind.Receipt, sequence, answer);
                _unsentAnswers++;
            }
        }
    }

    public override void Send(bool mayDefer)
    {
        if (Volatile.Read(ref _unsentAnswers) is var unsent
            && (unsent == 0 || (mayDefer && _answerAt != TimeSpan.MaxValue && unsent % AnswersPerClockRead != 1)))
        {
            return;
        }

        lock (_gate)
        {
            var now = _table.Now;
            if (mayDefer && _answerAt == TimeSpan.MaxValue)
            {
                // The timer is needed in case the next handler runs for a long time. It sends all batched answers, including those of other threads.
                _batchStartedAt = now;
                _answerAt = now + AnswerBatchDelay;
                Arm(_answerAt);
                return;
            }

            if (mayDefer && now - _batchStartedAt < AnswerBatchDelay)
            {
                return;
            }

            _mustAnswer = true;
            if (!TryBeginTransmitting(now))
            {
                return;
            }
        }

        Transmit(mayDefer);
    }

    private LaneArrival ProcessHeader(in LaneHeader header, ITransportConnection? connection, int size, ref Changes changes)
    {
        lock (_gate)
        {
            if (_closeReason is not null)
            {
                return LaneArrival.NoFrame;
            }

            var now = _table.Now;
            _lastUsedAt = now;
            _inboundConnection = connection;

            // A direct connection works, so stop relaying.
            _connection = _connection is RelayedConnection && connection is not RelayedConnection ? null : _connection;
            _ackRequests = 0;
            if (_failures > 0)
            {
                (_failures, _resumeAt) = (0, default); // a packet arrived, so the connection works again
            }

            if (header.AckedLane == _out.Id)
            {
                OnAcknowledged(header, now, ref changes);
            }

            var arrival = _in.Accept(header);
            if (arrival == LaneArrival.UnknownLane)
            {
                (_forgottenLane, _refusedFrame) = header.Lane > _in.Id ? (header.Lane, header.Number) : (0, 0);
                _mustAcknowledge |= _forgottenLane != 0;
                return arrival;
            }

            if (arrival is LaneArrival.Duplicate)
            {
                _table.Counters.CountDuplicate();
            }

            _unacknowledgedBytes += size + LaneFrame.Overhead;
            _mustAcknowledge |= header.IsAckRequested || arrival is LaneArrival.Duplicate or LaneArrival.OutOfOrder
                || _unacknowledgedBytes >= MaxUnacknowledgedBytes;
            if (arrival == LaneArrival.Next && _acknowledgeAt == TimeSpan.MaxValue)
            {
                _acknowledgeAt = now + AcknowledgementDelay;
                Arm(_acknowledgeAt);
            }

            return arrival;
        }
    }

    private void OnAcknowledged(LaneHeader header, TimeSpan now, ref Changes changes)
    {
        if (header.IsRefusal)
        {
            var firstRefused = _out.FirstRefused(header.Acked);
            foreach (var call in _calls.All.Where(call => _out.Find(call.Number)?.IsKnownUnhandled(firstRefused) != true).ToArray())
            {
                _calls.TryRemove(call.Number, out _);
                End(call, MemberLeftAnswer, ref changes);
            }

            (_sentMessages, _finishedMessages) = ((ulong)_out.Restart(_table.NextLane(), header.Acked), 0);
            return;
        }

        if (_out.OnAcknowledged(header.Acked, header.HighestStamp, out var isFrameLost))
        {
            _failures = _losses = 0;
            _resumeAt = default;
        }
        else if (isFrameLost && _losses++ > 0)
        {
            _resumeAt = now + RetrySchedule.AfterFailure(_losses); // back off: frames are being reordered, or many are lost
            Arm(_resumeAt);
        }

        _finishedMessages = Math.Clamp(header.Finished, _finishedMessages, _sentMessages);
        _window = Math.Max(header.Window, MinWindow);
        _requestAckAt = _out.HasFramesInFlight || !HasWindowSpace ? now + RetrySchedule.AfterNoAnswer(1) : TimeSpan.MaxValue;
        Arm(_requestAckAt);
    }

    private void ProcessFrame(in LaneHeader header, in MessageOrigin origin, ReadOnlySpan<byte> messages, ref Changes changes)
    {
        var callNumber = header.FirstCall;
        var skipped = (ulong)header.Skipped;
        var reader = new WireReader(messages);
        while (reader.Next())
        {
            switch ((MessageKind)reader.Field)
            {
                case MessageKind.Envelope:
                    if (Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, callNumber, header.Created, out var envelope))
                    {
                        _ = (!_table.Intake.IsStopping && _table.Intake.TryRunInline(origin, envelope))
                            || _table.Intake.TryAccept(origin, envelope, OrderingKey);
                    }
                    else
                    {
                        skipped++;
                        _table.Intake.OnMalformed(MessageKind.Envelope, Instance);
                    }

                    callNumber++;
                    break;
                case MessageKind.Skipped:
                    skipped += Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, callNumber, header.Created, out var skippedEnvelope)
                        && skippedEnvelope.Mode == MessageMode.Reliable ? 1UL : 0;
                    callNumber++;
                    break;
                case MessageKind.Receipt or MessageKind.Reply:
                    if (AnswerFields.TryRead(reader.Bytes, out var fields))
                    {
                        OnAnswer((MessageKind)reader.Field, fields, ref changes);
                    }

                    break;
                case MessageKind.Cancel:
                    if (DeliveryAddress.TryRead(reader.Bytes, out var address))
                    {
                        _table.Intake.OnCancel(new RequestKey(Instance, address.Sequence, IsInLane: true));
                    }

                    break;
                default:
                    break; // a message kind of a later version
            }
        }

        if (skipped > 0)
        {
            lock (_gate)
            {
                _in.Finish(skipped);
            }
        }
    }

    private void OnAnswer(MessageKind kind, in AnswerFields fields, ref Changes changes)
    {
        var first = fields.Address.Sequence;
        if (kind == MessageKind.Reply)
        {
            PendingCall? request;
            lock (_gate)
            {
                if (!_calls.TryRemove(first, out request))
                {
                    return;
                }
            }

            changes.FreedSlots += request.Unanswered;
            changes.Add(request, _table.Intake.ToAnswer(kind, fields, Instance));
            return;
        }

        var answer = _table.Intake.ToAnswer(kind, fields, Instance);
        lock (_gate)
        {
            changes.FreedSlots += _calls.RecordAnswer(first, fields.Count, _answered);
        }

        foreach (var call in _answered)
        {
            call.End(answer);
        }

        _answered.Clear();
    }
}
