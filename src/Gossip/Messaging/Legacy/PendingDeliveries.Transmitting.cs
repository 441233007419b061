using System.Runtime.InteropServices;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <content>Transmissions.</content>
/// <remarks>
/// Messages never wait for a batch to fill. Nagle's algorithm was measured, with receipts delayed while handlers are busy. It raised the throughput of
/// small messages by a sixth. But messages behind a slow handler waited for a timer, and took up to a hundred times as long.
/// </remarks>
internal sealed partial class PendingDeliveries
{
    private readonly Queue<OutgoingPeer> _idlePeers = new(); // have transmissions, and no thread that sends them

    /// <summary>
    /// Starts the transmissions to all idle peers. This thread sends a message that is the only unfinished one to its peer, because waking another
    /// thread takes longer. Otherwise, another thread sends, and messages that are added meanwhile share the next write.
    /// </summary>
    private void Transmit()
    {
        while (_idlePeers.Count > 0) // needs no lock: this thread sees the peers that it added, and other threads handle theirs
        {
            OutgoingPeer? peer;
            bool isAlone;
            lock (_gate)
            {
                if (!_idlePeers.TryDequeue(out peer))
                {
                    return;
                }

                isAlone = peer.Unfinished <= 1;
            }

            if (!isAlone || TransmitOnce(peer))
            {
                _host.Defer(new Transmitter(this, peer));
            }
        }
    }

    /// <summary>
    /// Sends everything that waits for a peer. Returns true when more was added meanwhile. Only one thread at a time sends to a peer, so messages
    /// leave in the order of their numbers. Otherwise, a thread that is interrupted between numbering and sending could fall a thousand messages
    /// behind, and its message would be too old for the window of the target.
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
            _host.Logger.TransmissionFailed(peer.Instance, error); // the caller may be any thread, and unsent messages are sent again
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
            batch.ForEach(transmission => Conclude(transmission.Delivery, Gone));
            return;
        }

        var endpoint = view.Find(target.Id) is { } member ? member.Endpoint : NodeEndpoint.Nowhere;
        for (var rest = (ReadOnlySpan<Transmission>)CollectionsMarshal.AsSpan(batch); !rest.IsEmpty;)
        {
            var together = EnvelopeTransmitter.CountTogether(rest);
            TryTransmit(endpoint, target, rest[..together]);
            rest = rest[together..];
        }

        _transmitter.Flush(endpoint);
    }

    /// <summary>Sends transmissions that share a frame. An exception counts as a failure of these only, because others wait behind them.</summary>
    private void TryTransmit(in NodeEndpoint endpoint, NodeInstance target, ReadOnlySpan<Transmission> together)
    {
        try
        {
            if (_transmitter.TryHoldFrame(endpoint, target, together))
            {
                return;
            }
        }
        catch (Exception error)
        {
            _host.Logger.TransmissionFailed(target, error);
        }

        foreach (var transmission in together)
        {
            NoteFailure(target, transmission.Delivery.Lane, transmission.Address.Sequence);
        }
    }

    // The members below are called with the lock held.

    /// <summary>Adds the next transmission of a delivery to those of its target.</summary>
    private void Enqueue(PendingDelivery delivery, TimeSpan now)
    {
        if (delivery.Attempts++ == 0)
        {
            if (!delivery.IsOfLibrary)
            {
                _counters.CountSent();
            }
        }
        else
        {
            _counters.CountRetry();
        }

        _due.Schedule(delivery, now, RetrySchedule.AfterSilence(delivery.Attempts, delivery.Body.Length, delivery.Timeout));
        var peer = delivery.Peer!;
        peer.Outbox.Add(new Transmission(delivery, peer.AddressOf(delivery), delivery.Body));
        if (!peer.IsTransmitting)
        {
            peer.IsTransmitting = true;
            _idlePeers.Enqueue(peer);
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

            owner.Transmit(); // to other peers, whose deliveries may have room now
        }
    }
}
