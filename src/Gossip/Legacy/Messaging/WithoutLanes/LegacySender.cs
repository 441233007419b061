using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// Sends reliable messages and requests in the format of version 0.1: each has its own packet, sequence number and retries. That format is used for nodes of
/// that version, and for clients whose features are unknown. This code is meant to be plain, not fast. Thread-safe.
/// </summary>
/// <remarks>Each call ends exactly once: on an answer, on a timeout or cancellation, when its target leaves, dies or restarts, or at shutdown.</remarks>
internal sealed class LegacySender(INodeContext host, EnvelopeTransmitter transmitter, MessagingCounters counters, MessagingOptions options)
    : IFallbackSender, IThreadPoolWorkItem
{
    private readonly Lock _gate = new(); // never held while the transport is called
    private readonly Dictionary<NodeId, LegacyPeer> _peers = [];
    private readonly LinkedList<LegacyCall> _withoutSlot = new(); // the calls that wait because MaxPending is reached
    private readonly Queue<Action> _transmissions = new();
    private readonly BackgroundWorkTracker _calls = new();
    private ulong _highestForgottenSequence;
    private int _usedSlots;
    private bool _isTransmitting;
    private bool _isClosed;

    /// <summary>The number of calls that wait for their outcome.</summary>
    public int Count => _calls.Count;

    /// <summary>The number of targets for which this node keeps sequence numbers.</summary>
    public int KnownPeers => _peers.Count;

    public bool HasMessagesTo(NodeInstance node)
    {
        if (Count == 0)
        {
            return false;
        }

        lock (_gate)
        {
            foreach (var call in _withoutSlot)
            {
                if (call.Target == node && call.Mode == MessageMode.Reliable)
                {
                    return true;
                }
            }

            return _peers.TryGetValue(node.Id, out var peer) && peer.Instance == node && peer.HasMessages;
        }
    }

    public ValueTask<SendResult>? TrySend(
        NodeInstance to, ReadOnlyMemory<byte> body, SendOptions options, Func<NodeInstance, bool> hasLane, CancellationToken token)
    {
        var call = new LegacyCall(to, MessageMode.Reliable, body, options.Timeout, host.TimeProvider)
        {
            WhenFull = options.WhenFull,
            FailsFast = options.FailsFast,
        };
        var hasBegun = false;
        Change(() => hasBegun = TryBeginMessage(call, hasLane));
        return hasBegun ? new ValueTask<SendResult>(GetResultAsync()) : null;

        async Task<SendResult> GetResultAsync() => (await WaitAsync(call, token).ConfigureAwait(false)).ToResult(to);
    }

    public async ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(
        NodeInstance to, ReadOnlyMemory<byte> body, TimeSpan timeout, bool isLibraryRequest, CancellationToken cancellationToken)
    {
        var call = new LegacyCall(to, MessageMode.Request, body, timeout, host.TimeProvider) { IsLibraryRequest = isLibraryRequest };
        Change(() => Begin(call));
        return (to, await WaitAsync(call, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Finds the call that an answer is for. Only a refusal for the wrong generation comes from a generation other than the call's target.</summary>
    public LegacyCall? FindAnswered(NodeInstance from, MessageMode mode, ulong sequence, bool isWrongGeneration)
    {
        lock (_gate)
        {
            return _peers.TryGetValue(from.Id, out var peer) && isWrongGeneration != (peer.Instance == from) ? peer.Find(mode, sequence) : null;
        }
    }

    /// <summary>Ends a call with its answer. If a restarted target refuses a retry, its previous generation may have handled an earlier attempt.</summary>
    public void OnAnswer(LegacyCall call, Answer answer, bool isWrongGeneration) =>
        Change(() => End(call, isWrongGeneration && call.Attempts - call.Failures > 1 ? Answer.MemberLeft : answer));

    /// <summary>Handles a transmission that did not reach the network, or that a relaying member returned.</summary>
    public void OnFailure(MessageMode mode, DeliveryAddress address, bool wasReturned = false) => Change(() =>
    {
        if (_peers.TryGetValue(address.Target.Id, out var peer) && peer.Instance == address.Target && peer.Find(mode, address.Sequence) is { } call)
        {
            call.OnFailure(wasReturned);
            if (call is { FailsFast: true, Attempts: >= RetrySchedule.FailFastAttempts } && call.Failures >= call.Attempts)
            {
                End(call, Answer.NoConnectionIn(call.Attempts));
            }
        }
    });

    /// <summary>Ends the calls to members that left, died or restarted, and forgets clients that have disconnected.</summary>
    public void OnViewChanged(ClusterView view) => Change(() =>
    {
        foreach (var peer in _peers.Values.Where(peer => view.IsGone(peer.Instance) || (peer.IsIdle && view.IsUnknown(peer.Instance, host.Clients))).ToArray())
        {
            Forget(peer);
        }
    });

    /// <summary>Completes when no call waits for its outcome.</summary>
    public Task WhenIdle() => _calls.WhenIdle();

    /// <summary>Ends all calls as timed out, and accepts no more.</summary>
    public void Close() => Change(() =>
    {
        _isClosed = true;
        foreach (var call in _withoutSlot.Concat(_peers.Values.SelectMany(static peer => peer.Calls)).ToArray())
        {
            End(call, Answer.Stopped);
        }
    });

    void IThreadPoolWorkItem.Execute()
    {
        while (TryTakeTransmission(out var transmit))
        {
            transmit();
        }
    }

    private async Task<Answer> WaitAsync(LegacyCall call, CancellationToken cancellationToken)
    {
        try
        {
            return await call.Outcome.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Change(() => Cancel(call));
            throw;
        }
    }

    /// <summary>Changes the state under the lock, and then sends the packets that the change has queued.</summary>
    /// <remarks>
    /// Only one thread at a time sends, so packets leave in the order of their numbers. Otherwise, a preempted thread could fall behind the target's window.
    /// The calling thread sends only one packet, because it may be the one that answers probes.
    /// </remarks>
    private void Change(Action change)
    {
        Action? first;
        lock (_gate)
        {
            change();
            while (_usedSlots < options.MaxPending && _withoutSlot.First?.Value is { } call)
            {
                _withoutSlot.RemoveFirst();
                Start(call);
            }

            if (_isTransmitting || !TryTakeTransmission(out first))
            {
                return;
            }
        }

        first();
        lock (_gate)
        {
            _isTransmitting = _transmissions.Count > 0;
            if (!_isTransmitting)
            {
                return;
            }
        }

        host.Defer(this);
    }

    private bool TryTakeTransmission([NotNullWhen(true)] out Action? transmit)
    {
        lock (_gate)
        {
            var hasNext = _transmissions.TryDequeue(out transmit);
            _isTransmitting = hasNext;
            return hasNext;
        }
    }

    /// <summary>Sends a call, or with <paramref name="isCancellation"/> its cancellation, which may be lost. Never throws.</summary>
    private void Transmit(LegacyCall call, DeliveryAddress address, bool isCancellation = false)
    {
        // A request that has ended is skipped. A message is not: later messages may have told the target to expect it, and then wait for it there.
        if (call is { Mode: MessageMode.Request, HasEnded: true } && !isCancellation)
        {
            return;
        }

        var view = host.View;
        if (view.IsGone(call.Target))
        {
            Change(() => End(call, Answer.MemberLeft));
            return;
        }

        try
        {
            var endpoint = view.Find(call.Target.Id)?.Endpoint ?? NodeEndpoint.NotListening;
            if (isCancellation ? transmitter.TrySendCancel(endpoint, address) : transmitter.TrySendFrame(endpoint, address, call.Body.Span))
            {
                return;
            }
        }
        catch (Exception error)
        {
            host.Logger.TransmissionFailed(call.Target, error); // not rethrown: this may be any thread, and the call is retried
        }

        OnFailure(call.Mode, address);
    }

    // The members below are called with the lock held.

    private bool TryBeginMessage(LegacyCall call, Func<NodeInstance, bool> hasLane)
    {
        // Counted before the look at the lane, so that a thread which opens the lane meanwhile waits for the lock in HasMessagesTo.
        _calls.Begin();
        var belongsHere = !hasLane(call.Target) || HasMessagesTo(call.Target);
        if (belongsHere)
        {
            Begin(call);
        }

        _calls.End();
        return belongsHere;
    }

    private void Begin(LegacyCall call)
    {
        _calls.Begin();
        if (_isClosed || (_usedSlots >= options.MaxPending && call.WhenFull == QueueFullMode.Fail))
        {
            End(call, _isClosed ? Answer.Stopped : Answer.Refused(Refusal.TooManyPending));
            return;
        }

        call.StartTimer(() => Change(() => OnDue(call)));
        call.QueueNode = _withoutSlot.AddLast(call);
        var droppable = _withoutSlot.Where(other => other.WhenFull == QueueFullMode.DropOldest && other.Target.Id == call.Target.Id);
        if (call.WhenFull == QueueFullMode.DropOldest && droppable.Count() > options.SendQueue)
        {
            End(droppable.First(), Answer.Refused(Refusal.Dropped));
        }
    }

    /// <summary>Gives a call a slot. A new generation of the target proves that the previous one has stopped, so the calls to that one end.</summary>
    private void Start(LegacyCall call)
    {
        if (_peers.TryGetValue(call.Target.Id, out var peer) && peer.Instance.Generation < call.Target.Generation)
        {
            Forget(peer);
            peer = null;
        }

        // A forgotten peer can return, for example after a partition. Numbering starts above all forgotten numbers, so that none is reused.
        if (peer is null)
        {
            peer = new LegacyPeer(call.Target, _highestForgottenSequence);
            _peers[call.Target.Id] = peer;
        }

        if (peer.Instance != call.Target)
        {
            End(call, Answer.MemberLeft);
            return;
        }

        _usedSlots++;
        peer.Add(call);
        SendWaiting(peer);
    }

    private void SendWaiting(LegacyPeer peer)
    {
        while (peer.TryNumberNext(out var call))
        {
            counters.Sent.Add(call.IsLibraryRequest ? 0 : 1);
            Attempt(call);
        }
    }

    private void Attempt(LegacyCall call)
    {
        call.OnAttempt();
        var address = call.Peer!.AddressOf(call);
        _transmissions.Enqueue(() => Transmit(call, address));
    }

    private void OnDue(LegacyCall call)
    {
        if (call.HasEnded || call.HasTimedOut)
        {
            End(call, call.TimeoutAnswer);
        }
        else if (call.IsRetryDue)
        {
            counters.Retries.Add();
            Attempt(call);
        }
        else
        {
            call.Arm(); // the timer fired early
        }
    }

    private void Cancel(LegacyCall call)
    {
        End(call, new Answer(SendOutcome.TimedOut));
        if (call is { Mode: MessageMode.Request, Sequence: > 0 })
        {
            _transmissions.Enqueue(() => Transmit(call, new DeliveryAddress(call.Target, call.Sequence), isCancellation: true));
        }
    }

    private void Forget(LegacyPeer peer)
    {
        Array.ForEach(peer.Calls, call => End(call, Answer.MemberLeft));
        _highestForgottenSequence = Math.Max(_highestForgottenSequence, peer.LastSequence);
        _peers.Remove(peer.Instance.Id);
    }

    private void End(LegacyCall call, in Answer answer)
    {
        if (call.HasEnded)
        {
            return;
        }

        _calls.End(); // first, so that a caller that has its outcome no longer counts as pending
        call.End(answer);
        if (call.Peer is { } peer)
        {
            _usedSlots--;
            peer.Remove(call);
            SendWaiting(peer);
        }
    }
}
