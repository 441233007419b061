using System.Diagnostics.CodeAnalysis;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// Tracks the deliveries (reliable messages and requests) that use the format of version 0.1, from the first transmission to the answer. Each delivery ends
/// exactly once: on an answer, on a timeout or cancellation, when its target leaves, dies or restarts, or at shutdown.
/// </summary>
internal sealed partial class PendingDeliveries
{
    private readonly Lock _gate = new(); // never held while the transport is called
    private readonly Dictionary<NodeId, OutgoingPeer> _peers = [];
    private readonly INodeContext _host;
    private readonly EnvelopeTransmitter _transmitter;
    private readonly PayloadFormats _formats;
    private readonly MessagingCounters _counters;
    private readonly int _capacity;
    private readonly OverflowQueue _overflow;
    private readonly DueQueue _due;
    private ulong _highestForgottenSequence;
    private ulong _lastBroadcast;
    private int _count;
    private bool _closed;
    private TaskCompletionSource? _idle;

    public PendingDeliveries(
        INodeContext host, EnvelopeTransmitter transmitter, PayloadFormats formats, MessagingCounters counters, int capacity, int maxDroppable)
    {
        _host = host;
        _transmitter = transmitter;
        _formats = formats;
        _counters = counters;
        _capacity = capacity;
        _overflow = new OverflowQueue(maxDroppable);
        _due = new DueQueue(host.TimeProvider, RetrySchedule.AfterNoAnswer(1), _ => OnDue());
    }

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _count + _overflow.Count;
            }
        }
    }

    /// <summary>The number of targets for which this node keeps sequence numbers.</summary>
    public int KnownPeers
    {
        get
        {
            lock (_gate)
            {
                return _peers.Count;
            }
        }
    }

    /// <summary>
    /// Whether a view shows that this generation of a node has left, died or been replaced. Always false for a client, because clients never appear in the
    /// view.
    /// </summary>
    public static bool IsGone(ClusterView view, NodeInstance target) =>
        view.Find(target.Id) is { } member && (!member.IsPresent || member.Instance != target);

    /// <summary>
    /// Assigns a sequence number to a best-effort message. Also gets the cached result for a successful send to this target alone. Returns false when a later
    /// generation of the target is known.
    /// </summary>
    public bool TryAssignSequence(NodeInstance target, SequenceSpace space, out ulong sequence, [NotNullWhen(true)] out SendResult? sent)
    {
        lock (_gate)
        {
            var found = TryGetOrCreatePeer(target, out var peer);
            sequence = found ? peer!.NextSequence(space) : 0;
            sent = found ? peer!.SentResult : null;
            StartWaiting(); // TryGetOrCreatePeer may have ended the deliveries to an earlier generation, which makes room
            if (_peersToTransmit.Count == 0)
            {
                return found;
            }
        }

        Transmit();
        return sent is not null;
    }

    public ulong NextBroadcastSequence() => Interlocked.Increment(ref _lastBroadcast);

    /// <summary>Starts a delivery now, or when there is room. The delivery always reports a result, even if it cannot start.</summary>
    public void Begin(PendingDelivery delivery, QueueFullMode whenFull)
    {
        lock (_gate)
        {
            if (_closed)
            {
                delivery.End(new Answer(SendOutcome.TimedOut, Refusal.Stopping));
                return;
            }

            var now = _due.Now;
            delivery.Deadline = now + delivery.Timeout;
            if (_count < _capacity)
            {
                Start(delivery, now);
            }
            else if (whenFull == QueueFullMode.Fail)
            {
                delivery.End(Answer.Refused(Refusal.TooManyPending));
            }
            else
            {
                _due.Schedule(delivery, now, RetrySchedule.Max);
                if (_overflow.Add(delivery, whenFull == QueueFullMode.DropOldest) is { } oldest)
                {
                    Remove(oldest, Answer.Refused(Refusal.Dropped));
                }
            }

            StartWaiting();
        }

        Transmit();
    }

    /// <summary>Ends a delivery that its caller has cancelled.</summary>
    public void Abandon(PendingDelivery delivery, CancellationToken cancelledBy = default)
    {
        lock (_gate)
        {
            delivery.CancelledBy = cancelledBy;
        }

        End(delivery, new Answer(SendOutcome.TimedOut));
    }

    /// <summary>Ends the deliveries to members that left, died or restarted, and forgets clients that have left.</summary>
    public void OnViewChanged(ClusterView view)
    {
        lock (_gate)
        {
            foreach (var peer in _peers.Values
                .Where(peer => peer.IsIdle && view.Find(peer.Instance.Id) is null && _host.Clients.Find(peer.Instance.Id) != peer.Instance)
                .ToArray())
            {
                Forget(peer, MemberLeftAnswer);
            }

            foreach (var peer in _peers.Values.Where(peer => IsGone(view, peer.Instance)).ToArray())
            {
                Forget(peer, MemberLeftAnswer);
            }

            StartWaiting();
        }

        Transmit();
    }

    /// <summary>Completes when nothing is pending.</summary>
    public Task WhenIdle()
    {
        lock (_gate)
        {
            return _count == 0 ? Task.CompletedTask : (_idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Ends all deliveries as timed out, and accepts no new ones.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _closed = true;
            foreach (var peer in _peers.Values.ToArray())
            {
                Forget(peer, new Answer(SendOutcome.TimedOut, Refusal.Stopping));
            }

            while (_overflow.TryTake(out var delivery))
            {
                delivery.End(new Answer(SendOutcome.TimedOut, Refusal.Stopping));
            }

            StartWaiting();
            _due.Close();
        }
    }

    private static Answer MemberLeftAnswer { get; } = new(SendOutcome.Left, "the member left, died or restarted");

    private void OnDue()
    {
        lock (_gate)
        {
            if (_closed)
            {
                return;
            }

            var now = _due.Now;
            while (_due.TryTake(now, out var delivery))
            {
                if (now >= delivery.Deadline)
                {
                    Remove(delivery, CreateTimeoutAnswer(delivery));
                    StartWaiting(delivery.Target);
                    StartWaiting();
                }
                else if (delivery.Sequence == 0)
                {
                    _due.Schedule(delivery, now, RetrySchedule.Max);
                }
                else
                {
                    Enqueue(delivery, now);
                }
            }

            _due.Rearm();
        }

        Transmit();
    }

    private static Answer CreateTimeoutAnswer(PendingDelivery delivery) =>
        delivery.OverflowNode is not null ? new Answer(SendOutcome.TimedOut, $"{Refusal.TooManyPending}; timed out after {delivery.Timeout}")
            : delivery.Attempts > 0 && delivery.Failures >= delivery.Attempts
            ? new Answer(SendOutcome.Unreachable, $"no connection within {delivery.Timeout}")
            : new Answer(SendOutcome.TimedOut, $"no answer within {delivery.Timeout}");

    private void End(PendingDelivery delivery, in Answer answer)
    {
        EndWithoutTransmitting(delivery, answer);
        Transmit();
    }

    /// <summary>Ends a delivery and starts waiting deliveries if that makes room. The caller must then call <see cref="Transmit()"/>.</summary>
    private void EndWithoutTransmitting(PendingDelivery delivery, in Answer answer)
    {
        lock (_gate)
        {
            if (delivery.HasEnded)
            {
                return;
            }

            Remove(delivery, answer);
            StartWaiting(delivery.Target);
            StartWaiting();
        }
    }

    // The members below are called with the lock held.

    /// <summary>
    /// Finds or creates the peer for a target. A new generation proves that the previous generation has stopped, so the deliveries to the previous generation
    /// end. Returns false when a later generation than <paramref name="target"/> is known.
    /// </summary>
    private bool TryGetOrCreatePeer(NodeInstance target, [NotNullWhen(true)] out OutgoingPeer? peer)
    {
        if (_peers.TryGetValue(target.Id, out peer))
        {
            if (peer.Instance.Generation >= target.Generation)
            {
                return peer.Instance == target;
            }

            Forget(peer, MemberLeftAnswer);
        }

        // A forgotten peer can return, for example after a partition. Numbering starts above all forgotten numbers, so that none is reused.
        peer = new OutgoingPeer(target, _highestForgottenSequence);
        _peers.Add(target.Id, peer);
        return true;
    }

    private void Forget(OutgoingPeer peer, in Answer answer)
    {
        foreach (var delivery in peer.Deliveries.ToArray())
        {
            if (!delivery.HasEnded)
            {
                Remove(delivery, answer);
            }
        }

        _highestForgottenSequence = Math.Max(_highestForgottenSequence, peer.LastSequence);
        _peers.Remove(peer.Instance.Id);
    }

    private void Start(PendingDelivery delivery, TimeSpan now)
    {
        if (!TryGetOrCreatePeer(delivery.Target, out var peer))
        {
            delivery.End(MemberLeftAnswer);
            return;
        }

        _count++;
        delivery.Peer = peer;
        if (peer.TryStart(delivery))
        {
            Enqueue(delivery, now);
        }
        else
        {
            _due.Schedule(delivery, now, RetrySchedule.Max);
        }
    }

    private void Remove(PendingDelivery delivery, in Answer answer)
    {
        Remove(delivery);
        delivery.End(answer);
    }

    private void Remove(PendingDelivery delivery)
    {
        _due.Remove(delivery);
        if (delivery.OverflowNode is not null)
        {
            _overflow.Remove(delivery);
            return;
        }

        delivery.Peer!.Remove(delivery);
        _count--;
    }

    private void StartWaiting(NodeInstance target)
    {
        while (_peers.TryGetValue(target.Id, out var peer) && peer.TryStartWaiting(out var delivery))
        {
            Enqueue(delivery, _due.Now);
        }
    }

    /// <summary>Starts waiting deliveries while there is room.</summary>
    private void StartWaiting()
    {
        while (_count < _capacity && _overflow.TryTake(out var delivery))
        {
            Start(delivery, _due.Now);
        }

        if (_count == 0)
        {
            _idle?.TrySetResult();
            _idle = null;
        }
    }
}
