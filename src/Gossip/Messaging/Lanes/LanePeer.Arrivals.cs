using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <content>Handles packets from the other node, and collects the answers (receipts and replies) to its messages.</content>
internal sealed partial class LanePeer
{
    /// <summary>The number of received bytes after which an acknowledgement is sent without delay, so that a fast sender never waits.</summary>
    private const int MaxUnacknowledged = 256 * 1024;

    /// <summary>
    /// The size of unacknowledged answers, in bytes, at which new replies are dropped, as they would be on a full connection. The requests then time out.
    /// </summary>
    private const long MaxKept = 64L << 20;

    /// <summary>
    /// The size of unacknowledged answers, in bytes, at which even answers without a payload are dropped. This limit is reached only when the other node
    /// acknowledges nothing.
    /// </summary>
    private const long MaxKeptWithReceipts = MaxKept + (8L << 20);

    /// <summary>The longest time for which answers are batched while their thread has more messages to handle.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromMicroseconds(100);

    private const int OwedBetweenLooks = 8; // while batching, the clock is read only once per this many answers

    private readonly Lock _arriving = new(); // serializes frames, which can arrive on two connections at the same time
    private readonly List<PendingCall> _answered = []; // the calls that the current answer completes; guarded by _receiveLock
    private int _unacknowledged;
    private int _owed; // the number of answers added since the last packet was sent
    private TimeSpan _owedSince;

    /// <summary>Handles a received packet. <paramref name="messages"/> is the part after the lane header.</summary>
    public void OnPacket(in LaneHeader header, in MessageOrigin origin, ReadOnlySpan<byte> messages)
    {
        Changes changes = default;
        lock (_arriving)
        {
            if (Arrive(header, origin.Connection, messages.Length, ref changes) == LaneArrival.Next)
            {
                Handle(header, origin, messages, ref changes);
            }

            lock (_gate)
            {
                var now = _table.Now;
                StartWaiting(now, ref changes);
                _mustAnswer |= _owed > 0;
                changes.Transmits |= TryBeginTransmitting(now);
                changes.IsAlone = _calls.Count <= 1;
            }
        }

        Finish(changes);
    }

    /// <summary>Blocks until the packet that is being handled, if any, is finished.</summary>
    public void WaitForReader()
    {
        lock (_arriving)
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
            var first = _out.FirstRefused(refusal.AckedLane == _out.Id ? refusal.Acked : 0);
            foreach (var call in _calls.Clear())
            {
                // A message counts as refused only if the previous generation certainly did not handle it. Any other message ends with SendOutcome.Left.
                End(call, _out.Find(call.Number)?.IsUnhandled(first) == true ? Answer.Refused(Refusal.Generation) : Gone, ref changes);
            }

            EndAll(Gone, ref changes);
            BeginLane();
        }

        Finish(changes);
    }

    public override void AddHandled(ulong sequence)
    {
        lock (_gate)
        {
            _in.Finish();
            if (_out.AnswerBytes < MaxKeptWithReceipts)
            {
                _handled.Add(sequence);
                _owed++;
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
            if (_closed is null && answer.Outcome != SendOutcome.TimedOut && _out.AnswerBytes < (answer.Reply.Size == 0 ? MaxKeptWithReceipts : MaxKept))
            {
                _out.Add(mode == MessageMode.Request ? MessageKind.Reply : MessageKind.Receipt, sequence, answer);
                _owed++;
            }
        }
    }

    public override void Send(bool later)
    {
        if (Volatile.Read(ref _owed) is var owed && (owed == 0 || (later && _answerAt != TimeSpan.MaxValue && owed % OwedBetweenLooks != 1)))
        {
            return;
        }

        lock (_gate)
        {
            var now = _table.Now;
            if (later && _answerAt == TimeSpan.MaxValue)
            {
                // The timer is needed in case the next handler runs for a long time. It sends all batched answers, including those of other threads.
                _owedSince = now;
                _answerAt = now + Gathering;
                Arm(_answerAt);
                return;
            }

            if (later && now - _owedSince < Gathering)
            {
                return;
            }

            _mustAnswer = true;
            if (!TryBeginTransmitting(now))
            {
                return;
            }
        }

        Transmit(later);
    }

    private LaneArrival Arrive(in LaneHeader header, ITransportConnection? connection, int size, ref Changes changes)
    {
        lock (_gate)
        {
            if (_closed is not null)
            {
                return LaneArrival.Nothing;
            }

            var now = _table.Now;
            _usedAt = now;
            _arrival = connection;
            _path = _path is RelayedConnection && connection is not RelayedConnection ? null : _path; // a direct connection works, so stop relaying
            _asks = 0;
            if (_failures > 0)
            {
                (_failures, _resumeAt) = (0, default); // a packet arrived, so the connection works again
            }

            if (header.AckedLane == _out.Id)
            {
                OnAcknowledged(header, now, ref changes);
            }

            var arrival = _in.Accept(header);
            if (arrival == LaneArrival.Foreign)
            {
                (_forgotten, _refused) = header.Lane > _in.Id ? (header.Lane, header.Number) : (0, 0);
                _mustAcknowledge |= _forgotten != 0;
                return arrival;
            }

            if (arrival is LaneArrival.Duplicate)
            {
                _table.Counters.CountDuplicate();
            }

            _unacknowledged += size + LaneFrame.Overhead;
            _mustAcknowledge |= header.Asks || arrival is LaneArrival.Duplicate or LaneArrival.Early || _unacknowledged >= MaxUnacknowledged;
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
        if (header.IsLost)
        {
            var first = _out.FirstRefused(header.Acked);
            foreach (var call in _calls.All.Where(call => _out.Find(call.Number)?.IsUnhandled(first) != true).ToArray())
            {
                _calls.TryRemove(call.Number, out _);
                End(call, Gone, ref changes);
            }

            (_sentMessages, _finishedMessages) = ((ulong)_out.Restart(_table.NextLane(), header.Acked), 0);
            return;
        }

        if (_out.OnAcknowledged(header.Acked, header.Seen, out var isMissing))
        {
            _failures = _losses = 0;
            _resumeAt = default;
        }
        else if (isMissing && _losses++ > 0)
        {
            _resumeAt = now + RetrySchedule.AfterFailure(_losses); // back off: frames are being reordered, or many are lost
            Arm(_resumeAt);
        }

        _finishedMessages = Math.Clamp(header.Finished, _finishedMessages, _sentMessages);
        _room = Math.Max(header.Room, LeastRoom);
        _askAt = _out.HasUnderWay || !HasRoom ? now + RetrySchedule.AfterSilence(1) : TimeSpan.MaxValue;
        Arm(_askAt);
    }

    private void Handle(in LaneHeader header, in MessageOrigin origin, ReadOnlySpan<byte> messages, ref Changes changes)
    {
        var call = header.FirstCall;
        var skipped = (ulong)header.Skipped;
        var reader = new WireReader(messages);
        while (reader.Next())
        {
            switch ((MessageKind)reader.Field)
            {
                case MessageKind.Envelope:
                    if (Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, call, header.Created, out var envelope))
                    {
                        _ = (!_table.Intake.IsStopping && _table.Intake.TryRunInline(origin, envelope)) || _table.Intake.TryAccept(origin, envelope, Key);
                    }
                    else
                    {
                        skipped++;
                        _table.Intake.OnMalformed(MessageKind.Envelope, Instance);
                    }

                    call++;
                    break;
                case MessageKind.Skipped:
                    skipped += Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, call, header.Created, out var given) && given.Mode == MessageMode.Reliable ? 1UL : 0;
                    call++;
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
                        _table.Intake.OnCancel(Instance, address.Sequence);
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

            changes.Places += request.Unanswered;
            changes.Add(request, _table.Intake.ToAnswer(kind, fields, Instance));
            return;
        }

        var answer = _table.Intake.ToAnswer(kind, fields, Instance);
        lock (_gate)
        {
            changes.Places += _calls.Answer(first, fields.Count, _answered);
        }

        foreach (var call in _answered)
        {
            call.End(answer);
        }

        _answered.Clear();
    }
}
