using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Receives reliable messages, requests and answers in the format of version 0.1. In that format, each message carries its own target and sequence number.
/// </summary>
internal sealed class LegacyReceiver(
    INodeContext host,
    DeliveryWindows windows,
    HandlerDispatcher dispatcher,
    HandlerInvocation invocation,
    MessageIntake intake,
    PendingDeliveries pending,
    PartStore parts,
    BackgroundWorkTracker backgroundWork,
    MessagingCounters counters)
{
    /// <summary>Handles an answer or a cancellation. Returns false when it is malformed.</summary>
    public bool TryHandle(MessageKind kind, ref MessageOrigin origin, ReadOnlySpan<byte> source)
    {
        switch (kind)
        {
            case MessageKind.Receipt or MessageKind.Reply:
                if (!AnswerFields.TryRead(source, out var fields))
                {
                    return false;
                }

                if (fields.Address.Target == host.Self)
                {
                    pending.OnAnswer(origin.Sender, kind, fields, parts);
                }

                return true;

            case MessageKind.Cancel:
                if (!DeliveryAddress.TryRead(source, out var address))
                {
                    return false;
                }

                if (address.Target == host.Self)
                {
                    invocation.Requests.Cancel(new RequestKey(origin.Sender, address.Sequence, IsInLane: false));
                }

                return true;

            default:
                return true; // a message kind of a later version
        }
    }

    public void OnEnvelope(ref MessageOrigin origin, in Envelope envelope)
    {
        if (origin.Connection is null)
        {
            counters.CountDropped(); // reliable messages and requests are never sent as datagrams
            return;
        }

        var answers = origin.Answers as AnswerOutbox ?? GetOutbox(origin.Sender, origin.Connection); // one for the whole packet
        origin = origin with { Answers = answers };
        if (envelope.Address.Target != host.Self)
        {
            Refuse(answers, envelope, Refusal.WrongGeneration);
        }
        else if (origin.Sender.Id == host.Self.Id || origin.IsSenderGone)
        {
            counters.CountDropped();
        }
        else
        {
            Accept(origin, answers, envelope);
        }
    }

    private void Accept(in MessageOrigin origin, AnswerOutbox answers, in Envelope envelope)
    {
        var sequence = envelope.Address.Sequence;
        var space = envelope.Mode == MessageMode.Reliable ? SequenceSpace.Reliable : SequenceSpace.Request;
        var admission = windows.Admit(origin.Sender, space, sequence, out var outcome, out var error, out var order);
        var isDispatched = admission == Admission.New && intake.TryAccept(origin, envelope, order?.KeyOf(origin.Sender), order);
        if (order is not null && admission != Admission.New)
        {
            dispatcher.AdvanceOldest(order, envelope.Address.Oldest);
        }
        else if (order is not null && !isDispatched)
        {
            dispatcher.RecordArrival(order, sequence, envelope.Address.Oldest);
        }

        switch (admission)
        {
            case Admission.New:
                break;
            case Admission.Finished when space == SequenceSpace.Reliable:
                counters.CountDuplicate();
                answers.AddWithoutRecording(envelope.Mode, sequence, new Answer(outcome, error));
                break;
            case Admission.TooOld when space == SequenceSpace.Reliable:
                Refuse(answers, envelope, Refusal.TooOld);
                break;
            case Admission.TooOld:
                counters.CountDropped();
                break;
            default:
                counters.CountDuplicate(); // nothing to resend: the handler is still running, or this is a request, and replies are not kept
                break;
        }
    }

    private void Refuse(AnswerOutbox answers, in Envelope envelope, string reason)
    {
        counters.CountRefused();
        answers.AddWithoutRecording(envelope.Mode, envelope.Address.Sequence, Answer.Refused(reason));
    }

    /// <summary>Gets the outbox for answers to a sender. The outbox is cached on the connection.</summary>
    private AnswerOutbox GetOutbox(NodeInstance sender, ITransportConnection connection)
    {
        if (connection.State is AnswerOutbox known && known.To == sender)
        {
            return known;
        }

        var answers = new AnswerOutbox(host, windows, backgroundWork, sender, connection);
        connection.State = answers;
        return answers;
    }
}
