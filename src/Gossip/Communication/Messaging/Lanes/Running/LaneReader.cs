using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Reads the packets of a lane: passes messages to their handlers, and answers to their calls. Handlers and decompression run without the lock of
/// the lane. Thread-safe.
/// </summary>
internal sealed class LaneReader(NodeInstance sender, LaneDriver lane)
{
    private readonly Lock _reading = new(); // serializes frames, which can arrive on two connections at the same time
    private readonly object _orderingKey = sender; // boxed once
    private readonly List<PendingCall> _answered = []; // the calls that the current receipt completes
    private readonly List<(PendingCall Call, Answer Answer)> _replies = []; // their callers resume with the other effects of the frame

    /// <summary>Handles a received packet. <paramref name="messages"/> is the part after the lane header.</summary>
    public void OnPacket(in LaneHeader header, in MessageOrigin origin, ReadOnlySpan<byte> messages, MessageIntake intake)
    {
        LaneEffects effects;
        lock (_reading)
        {
            bool isNext;
            lock (lane.Gate)
            {
                lane.Route.OnArrival(origin.Connection);
                isNext = lane.Engine.OnHeader(header, messages.Length, lane.TimeAt(origin.Arrived).Now);
                lane.SetTimer(); // already here, because an inline handler can take long
            }

            var skipped = isNext ? Read(header, origin, messages, intake) : 0;
            lock (lane.Gate)
            {
                foreach (var (request, answer) in _replies)
                {
                    lane.Engine.Outbox.Notify(request, answer);
                }

                _replies.Clear();
                lane.Engine.OnPacketRead(skipped, lane.ReadTime());
                effects = lane.TakeEffects();
            }
        }

        lane.Apply(effects);
    }

    /// <summary>Blocks until the packet that is being handled, if any, is finished.</summary>
    public void WaitUntilIdle()
    {
        lock (_reading)
        {
            // Taking the lock is the wait: a reading thread holds it while it runs inline handlers.
        }
    }

    /// <summary>Reads a frame. Returns the number of its messages that get no answer, because they are skipped or malformed.</summary>
    private ulong Read(in LaneHeader header, in MessageOrigin origin, ReadOnlySpan<byte> messages, MessageIntake intake)
    {
        var callNumber = header.FirstCall;
        var skipped = (ulong)header.Skipped;
        using var batch = intake.BeginBatch(_orderingKey);
        var reader = new WireReader(messages);
        while (reader.Next())
        {
            switch ((MessageKind)reader.Field)
            {
                case MessageKind.Envelope:
                    if (Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, callNumber++, header.Created, out var envelope))
                    {
                        intake.Accept(origin, envelope, batch, mayRunInline: !intake.IsStopping);
                    }
                    else
                    {
                        skipped++;
                        intake.OnMalformed(MessageKind.Envelope, sender);
                    }

                    break;
                case MessageKind.Skipped:
                    var isRead = Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, callNumber++, header.Created, out var skippedEnvelope);
                    if (isRead && skippedEnvelope.Mode == MessageMode.Reliable)
                    {
                        skipped++;
                    }

                    break;
                case MessageKind.Receipt when AnswerFields.TryRead(reader.Bytes, out var receipt):
                    OnReceipt(receipt, intake.ToAnswer(MessageKind.Receipt, receipt, sender));
                    break;
                case MessageKind.Reply when AnswerFields.TryRead(reader.Bytes, out var reply):
                    if (TakeAnswered(reply.Address.Sequence) is { } request)
                    {
                        _replies.Add((request, intake.ToAnswer(MessageKind.Reply, reply, sender)));
                    }

                    break;
                case MessageKind.Cancel when DeliveryAddress.TryRead(reader.Bytes, out var address):
                    intake.OnCancel(new RequestKey(sender, address.Sequence));
                    break;
                default:
                    break; // malformed, or a message kind of a later version
            }
        }

        return skipped;
    }

    private PendingCall? TakeAnswered(ulong number)
    {
        lock (lane.Gate)
        {
            return lane.Engine.Calls.TakeAnswered(number);
        }
    }

    private void OnReceipt(in AnswerFields fields, in Answer answer)
    {
        lock (lane.Gate)
        {
            lane.Engine.Calls.OnReceipt(fields.Address.Sequence, fields.Count, _answered);
        }

        foreach (var call in _answered)
        {
            call.End(answer);
        }

        _answered.Clear();
    }
}
