using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Receives reliable messages and requests without a lane, as 0.12 sends them to a client whose features it lacks. Each has its own target and number.
/// Messages can arrive out of order, so those for ordered handlers wait here for their predecessors. Thread-safe.
/// </summary>
internal sealed class LanelessReceiver(INodeContext host, MessageIntake intake, MessagingCounters counters)
{
    /// <summary>The bytes added to the size of each held message, so that the limit of bytes also limits the number of tiny messages.</summary>
    private const int HeldOverhead = 512;

    private readonly Lock _gate = new();
    private readonly LruCache<NodeInstance, LanelessInbox> _inboxes = new(DeliveryWindows.DefaultCapacity, static () => new LanelessInbox());

    public bool TryHandle(MessageKind kind, in MessageOrigin origin, ReadOnlySpan<byte> source)
    {
        switch (kind)
        {
            case MessageKind.Envelope when Envelope.TryReadLong(source, out var envelope):
                OnEnvelope(origin, envelope, source);
                return true;
            case MessageKind.Cancel when DeliveryAddress.TryRead(source, out var address):
                if (address.Target == host.Self)
                {
                    intake.OnCancel(new RequestKey(origin.Sender, address.Sequence, IsInLane: false));
                }

                return true;
            default:
                // A known kind gets here only if it is malformed. Other kinds belong to later versions, and are ignored.
                return kind is not (MessageKind.Envelope or MessageKind.Cancel);
        }
    }

    /// <summary>Refuses the held messages. Call it after <see cref="MessageIntake.BeginStop"/>, from which time no message is held.</summary>
    public void RefuseHeld()
    {
        LanelessInbox[] inboxes;
        lock (_gate)
        {
            inboxes = [.. _inboxes.Values];
        }

        Array.ForEach(inboxes, inbox => RefuseHeld(inbox, static _ => true, Refusal.Stopping));
    }

    private void OnEnvelope(in MessageOrigin origin, in Envelope envelope, ReadOnlySpan<byte> source)
    {
        var isForThisNode = envelope.Address.Target == host.Self;
        var hasInvalidSender = isForThisNode && (origin.Sender.Id == host.Self.Id || origin.IsSenderGone);
        if (origin.Connection is null || hasInvalidSender)
        {
            counters.Dropped.Add(); // reliable messages and requests are never sent as datagrams
            return;
        }

        List<AnswerPath> answers = []; // sent after the lock is released
        if (isForThisNode)
        {
            var inbox = InboxOf(origin.Sender);
            lock (inbox.Gate)
            {
                Accept(inbox, origin, envelope, source, answers);
            }
        }
        else
        {
            intake.Refuse(WithAnswerPath(origin, inbox: null, answers), envelope, Refusal.WrongGeneration);
        }

        answers.ForEach(static answer => answer.Send(mayDefer: false));
    }

    private void Accept(LanelessInbox inbox, in MessageOrigin origin, in Envelope envelope, ReadOnlySpan<byte> source, List<AnswerPath> answers)
    {
        var sequence = envelope.Address.Sequence;
        if (envelope.Mode == MessageMode.Request)
        {
            if (DeliveryWindows.TryAdmit(inbox.Requests, sequence, counters)) // a duplicate gets no answer, because replies are not kept
            {
                intake.Accept(WithAnswerPath(origin, inbox: null, answers), envelope);
            }

            return;
        }

        var isLate = inbox.IsComplete(sequence);
        var isNew = inbox.Messages.TryMark(sequence);
        inbox.Advance(envelope.Address);
        Release(inbox, sequence, answers);
        if (isNew)
        {
            AcceptNew(inbox, WithAnswerPath(origin, inbox, answers), envelope, source, isLate);
        }
        else if (inbox.Messages.IsTooOld(sequence))
        {
            intake.Refuse(WithAnswerPath(origin, inbox: null, answers), envelope, Refusal.TooOld);
        }
        else
        {
            counters.Duplicates.Add();
            if (inbox.Recall(sequence) is { } known)
            {
                WithAnswerPath(origin, inbox: null, answers).Answers!.Add(envelope.Mode, sequence, known);
            }
        }

        Release(inbox, ulong.MaxValue, answers);
    }

    private void AcceptNew(LanelessInbox inbox, in MessageOrigin origin, in Envelope envelope, ReadOnlySpan<byte> source, bool isLate)
    {
        var sequence = envelope.Address.Sequence;
        var isInOrder = !isLate && inbox.IsComplete(sequence);
        if (intake.IsStopping || !intake.IsOrdered(envelope) || isInOrder)
        {
            intake.Accept(origin, envelope);
        }
        else if (isLate)
        {
            // Its sender has abandoned it, and later messages may have been passed on. Handling it now would break the order.
            intake.Refuse(origin, envelope, Refusal.Overloaded);
        }
        else if (!intake.TryHold(origin.Sender, envelope, source.Length + HeldOverhead))
        {
            intake.Refuse(origin, envelope, Refusal.TargetBufferFull);
        }
        else
        {
            // The timer frees the memory if the sender has died.
            var timer = host.TimeProvider.CreateTimer(
                _ => RefuseHeld(inbox, held => held == sequence, Refusal.Expired), null, envelope.Timeout, Timeout.InfiniteTimeSpan);
            inbox.Held.Add(sequence, new HeldMessage(origin, source.ToArray(), timer));
        }
    }

    /// <summary>Passes on, in order, the held messages up to a number whose predecessors have all arrived.</summary>
    private void Release(LanelessInbox inbox, ulong upTo, List<AnswerPath> answers)
    {
        while (inbox.Held.Count > 0)
        {
            var first = inbox.Held.GetKeyAtIndex(0);
            if (first > upTo || !inbox.IsComplete(first))
            {
                return;
            }

            var origin = TakeHeld(inbox, first, answers, out var envelope);
            intake.Accept(origin, envelope);
        }
    }

    private void RefuseHeld(LanelessInbox inbox, Func<ulong, bool> isRefused, string reason)
    {
        List<AnswerPath> answers = [];
        lock (inbox.Gate)
        {
            foreach (var sequence in inbox.Held.Keys.Where(isRefused).ToArray())
            {
                var origin = TakeHeld(inbox, sequence, answers, out var envelope);
                intake.Refuse(origin, envelope, reason);
            }
        }

        answers.ForEach(static answer => answer.Send(mayDefer: false));
    }

    private MessageOrigin TakeHeld(LanelessInbox inbox, ulong sequence, List<AnswerPath> answers, out Envelope envelope)
    {
        var held = inbox.Held[sequence];
        inbox.Held.Remove(sequence);
        held.Timer.Dispose();
        intake.EndHold(held.Envelope.Length + HeldOverhead);
        answers.Add(held.Origin.Answers!);
        _ = Envelope.TryReadLong(held.Envelope, out envelope);
        return held.Origin;
    }

    private LanelessInbox InboxOf(NodeInstance node)
    {
        LanelessInbox? inbox, evicted;
        lock (_gate)
        {
            inbox = _inboxes.GetOrCreate(node, out evicted);
        }

        if (evicted is not null)
        {
            RefuseHeld(evicted, static _ => true, Refusal.Overloaded); // a held message would keep its whole inbox in memory
        }

        return inbox;
    }

    private MessageOrigin WithAnswerPath(in MessageOrigin origin, LanelessInbox? inbox, List<AnswerPath> answers)
    {
        answers.Add(new LanelessAnswer(host, origin.Sender, origin.Connection!, inbox));
        return origin with { Answers = answers[^1] };
    }
}
