using Gossip.Wire;

namespace Gossip.Messaging;

/// <content>Handles receipts (acknowledgements of reliable messages), replies and failed transmissions.</content>
internal sealed partial class PendingDeliveries
{
    /// <summary>Handles a receipt or a reply.</summary>
    public void OnAnswer(NodeInstance from, MessageKind kind, in AnswerFields fields, PartStore parts)
    {
        if (kind == MessageKind.Receipt)
        {
            OnReceipt(from, fields, fields.ToAnswer(kind, from, parts, _formats));
            return;
        }

        PendingDelivery? delivery;
        lock (_gate)
        {
            if (!_peers.TryGetValue(from.Id, out var peer)
                || (delivery = peer.Find(SequenceSpace.Request, fields.Address.Sequence)) is null
                || fields.IsWrongGeneration == (peer.Instance == from))
            {
                return;
            }
        }

        End(delivery, OutcomeOf(delivery, fields, fields.ToAnswer(kind, from, parts, _formats)));
    }

    private void OnReceipt(NodeInstance from, in AnswerFields fields, in Answer answer)
    {
        List<PendingDelivery> ended = [];
        lock (_gate)
        {
            if (!_peers.TryGetValue(from.Id, out var peer) || fields.IsWrongGeneration == (peer.Instance == from))
            {
                return;
            }

            var first = fields.Address.Sequence;
            for (var sequence = first; sequence - first < (ulong)fields.Count; sequence++)
            {
                if (peer.Find(SequenceSpace.Reliable, sequence) is { } delivery)
                {
                    Remove(delivery);
                    delivery.MarkEnded();
                    ended.Add(delivery);
                }
            }

            StartWaiting(from);
            StartWaiting();
        }

        Transmit();
        foreach (var delivery in ended)
        {
            delivery.ReportResult(OutcomeOf(delivery, fields, answer)); // outside the lock, so that sending threads are not held up
        }
    }

    /// <summary>
    /// Gets the outcome from an answer. If a restarted target refuses a retry, its previous generation may have handled an earlier attempt. The outcome is
    /// then <see cref="SendOutcome.Left"/>.
    /// </summary>
    private static Answer OutcomeOf(PendingDelivery delivery, in AnswerFields fields, in Answer answer) =>
        fields.IsWrongGeneration && delivery.Attempts - delivery.Failures > 1 ? MemberLeftAnswer : answer;

    /// <summary>Handles a transmission that did not reach the network. The next attempt follows soon, because no answer can arrive.</summary>
    public void OnFailure(NodeInstance target, SequenceSpace space, ulong sequence)
    {
        RecordFailure(target, space, sequence);
        Transmit();
    }

    /// <summary>
    /// Like <see cref="OnFailure"/>, but without starting other transmissions. The transmitting thread calls this method, and starts those transmissions
    /// later. Otherwise, the method calls would nest one level deeper for each peer that fails.
    /// </summary>
    private void RecordFailure(NodeInstance target, SequenceSpace space, ulong sequence)
    {
        PendingDelivery? unreachable = null;
        lock (_gate)
        {
            if (_peers.TryGetValue(target.Id, out var peer) && peer.Instance == target && peer.Find(space, sequence) is { } delivery)
            {
                delivery.Failures++;
                _due.Schedule(delivery, _due.Now, RetrySchedule.AfterFailure(delivery.Attempts));
                unreachable = delivery.ShouldFailFast ? delivery : null;
            }
        }

        if (unreachable is not null)
        {
            EndWithoutTransmitting(unreachable, new Answer(SendOutcome.Unreachable, $"no connection in {unreachable.Attempts} attempts"));
        }
    }
}
