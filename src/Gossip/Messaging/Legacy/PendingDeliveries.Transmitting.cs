using System.Runtime.InteropServices;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <content>Passes queued messages to the transport.</content>
/// <remarks>
/// Messages never wait for a batch to fill. Such waiting was measured, using Nagle's algorithm with delayed acknowledgements, and raised the throughput of
/// small messages by a sixth. However, messages behind a slow handler then waited for a timer, and took up to a hundred times as long.
/// </remarks>
internal sealed partial class PendingDeliveries
{
    private readonly Queue<OutgoingPeer> _peersToTransmit = new(); // peers with queued transmissions that no thread is sending yet

    /// <summary>
    /// Starts sending to all peers that have queued transmissions. If no other message to the peer awaits an answer, this thread sends, because waking another
    /// thread takes longer. Otherwise a pool thread sends, and messages that are added in the meantime share the next write.
    /// </summary>
    private void Transmit()
    {
        while (_peersToTransmit.Count > 0) // needs no lock: this thread sees the peers that it added, and other threads handle theirs
        {
            OutgoingPeer? peer;
            bool shouldTransmitInline;
            lock (_gate)
            {
                if (!_peersToTransmit.TryDequeue(out peer))
                {
                    return;
                }

                shouldTransmitInline = peer.Unfinished <= 1;
            }

            if (!shouldTransmitInline || TransmitOnce(peer))
            {
                _host.Defer(new Transmitter(this, peer));
            }
        }
    }

    /// <summary>
    /// Sends everything that is queued for a peer. Returns true when more was added in the meantime. Only one thread at a time sends to a peer, so messages
    /// leave in the order of their numbers. Otherwise, a thread that is preempted between numbering and sending could fall a thousand messages behind. Its
    /// message would then be too old for the target's duplicate-detection window.
    /// </summary>
    private bool TransmitOnce(OutgoingPeer peer)
    {
        List<Transmission> batch;
        lock (_gate)
        {
            batch = peer.TakeOutbox();
        }

        try
        {
            Transmit(peer.Instance, batch);
        }
        catch (Exception error)
        {
            _host.Logger.TransmissionFailed(peer.Instance, error); // not rethrown: this may be any thread, and unsent messages are retried
        }

        lock (_gate)
        {
            batch.Clear(); // the list may be reused much later, and must not keep sent messages in memory until then

            return peer.IsTransmitting = peer.Outbox.Count > 0;
        }
    }

    private void Transmit(NodeInstance target, List<Transmission> batch)
    {
        var view = _host.View;
        if (IsGone(view, target))
        {
            batch.ForEach(transmission => EndWithoutTransmitting(transmission.Delivery, MemberLeftAnswer));
            return;
        }

        var endpoint = view.Find(target.Id) is { } member ? member.Endpoint : NodeEndpoint.NotListening;
        for (var remaining = (ReadOnlySpan<Transmission>)CollectionsMarshal.AsSpan(batch); !remaining.IsEmpty;)
        {
            var count = EnvelopeTransmitter.CountForNextFrame(remaining);
            TransmitFrame(endpoint, target, remaining[..count]);
            remaining = remaining[count..];
        }

        _transmitter.Flush(endpoint);
    }

    /// <summary>
    /// Sends transmissions that share a frame. An exception fails only these transmissions, so that the ones queued behind them are still sent.
    /// </summary>
    private void TransmitFrame(in NodeEndpoint endpoint, NodeInstance target, ReadOnlySpan<Transmission> transmissions)
    {
        try
        {
            if (_transmitter.TryQueueFrame(endpoint, target, transmissions))
            {
                return;
            }
        }
        catch (Exception error)
        {
            _host.Logger.TransmissionFailed(target, error);
        }

        foreach (var transmission in transmissions)
        {
            RecordFailure(target, transmission.Delivery.Space, transmission.Address.Sequence);
        }
    }

    // The members below are called with the lock held.

    /// <summary>Queues the next transmission of a delivery in its peer's outbox.</summary>
    private void Enqueue(PendingDelivery delivery, TimeSpan now)
    {
        if (delivery.Attempts++ == 0)
        {
            if (!delivery.IsLibraryRequest)
            {
                _counters.CountSent();
            }
        }
        else
        {
            _counters.CountRetry();
        }

        _due.Schedule(delivery, now, RetrySchedule.AfterNoAnswer(delivery.Attempts, delivery.Body.Length, delivery.Timeout));
        var peer = delivery.Peer!;
        peer.Outbox.Add(new Transmission(delivery, peer.AddressOf(delivery), delivery.Body));
        if (!peer.IsTransmitting)
        {
            peer.IsTransmitting = true;
            _peersToTransmit.Enqueue(peer);
        }
    }

    /// <summary>Sends to a peer for as long as there is something to send.</summary>
    private sealed class Transmitter(PendingDeliveries owner, OutgoingPeer peer) : IThreadPoolWorkItem
    {
        public void Execute()
        {
            while (owner.TransmitOnce(peer))
            {
                // More was added meanwhile.
            }

            owner.Transmit(); // a failed delivery may have made room for deliveries to other peers
        }
    }
}
