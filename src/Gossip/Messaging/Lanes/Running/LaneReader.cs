using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Reads the frames that a lane has accepted: passes messages to their handlers, and answers to their calls. Handlers and decompression run without the lock of
/// the lane (<paramref name="gate"/>). Reads one frame at a time.
/// </summary>
internal sealed class LaneReader(NodeInstance sender, LaneCalls calls, Lock gate)
{
    private readonly object _orderingKey = sender; // boxed once
    private readonly List<PendingCall> _answered = []; // the calls that the current receipt completes
    private readonly List<(PendingCall Call, Answer Answer)> _replies = [];

    /// <summary>Reads a frame. Returns the number of its messages that get no answer, because they are skipped or malformed.</summary>
    public ulong Read(in LaneHeader header, in MessageOrigin origin, ReadOnlySpan<byte> messages, MessageIntake intake)
    {
        var callNumber = header.FirstCall;
        var skipped = (ulong)header.Skipped;
        var reader = new WireReader(messages);
        while (reader.Next())
        {
            switch ((MessageKind)reader.Field)
            {
                case MessageKind.Envelope:
                    if (Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, callNumber++, header.Created, out var envelope))
                    {
                        _ = (!intake.IsStopping && intake.TryRunInline(origin, envelope)) || intake.TryAccept(origin, envelope, _orderingKey);
                    }
                    else
                    {
                        skipped++;
                        intake.OnMalformed(MessageKind.Envelope, sender);
                    }

                    break;
                case MessageKind.Skipped:
                    skipped += Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, callNumber++, header.Created, out var skippedEnvelope)
                        && skippedEnvelope.Mode == MessageMode.Reliable ? 1UL : 0;
                    break;
                case MessageKind.Receipt when AnswerFields.TryRead(reader.Bytes, out var receipt):
                    OnReceipt(receipt, intake.ToAnswer(MessageKind.Receipt, receipt, sender));
                    break;
                case MessageKind.Reply when AnswerFields.TryRead(reader.Bytes, out var reply) && TakeAnswered(reply.Address.Sequence) is { } request:
                    _replies.Add((request, intake.ToAnswer(MessageKind.Reply, reply, sender)));
                    break;
                case MessageKind.Cancel when DeliveryAddress.TryRead(reader.Bytes, out var address):
                    intake.OnCancel(new RequestKey(sender, address.Sequence, IsInLane: true));
                    break;
                default:
                    break; // malformed, no longer awaited, or a message kind of a later version
            }
        }

        return skipped;
    }

    /// <summary>Passes on the replies of the last frame, so that their callers are notified together with the frame's other effects.</summary>
    public void MoveRepliesTo(LaneOutbox outbox)
    {
        foreach (var (request, answer) in _replies)
        {
            outbox.Notify(request, answer);
        }

        _replies.Clear();
    }

    private PendingCall? TakeAnswered(ulong number)
    {
        lock (gate)
        {
            return calls.TakeAnswered(number);
        }
    }

    private void OnReceipt(in AnswerFields fields, in Answer answer)
    {
        lock (gate)
        {
            calls.OnReceipt(fields.Address.Sequence, fields.Count, _answered);
        }

        foreach (var call in _answered)
        {
            call.End(answer);
        }

        _answered.Clear();
    }
}
