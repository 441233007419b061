using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// Manages the locks of one node: renews its lease, requests locks and releases them. Does no I/O and reads no clock. After each call, the owner of this object
/// sends the operations and reports the results that are in the <see cref="LockOutbox"/>.
/// </summary>
/// <remarks>
/// A release is sent only after the lock request has been answered or has timed out. A delayed duplicate of the request then has no effect. Should the lock be
/// granted anyway, the reply to the next renewal lists the lock, and the node releases it.
/// </remarks>
internal sealed partial class LockAgent(NodeInstance self, string address, TimeSpan leaseTime, LockOutbox outbox)
{
    /// <summary>How long an operation other than a renewal may take. After that, it is sent again if it is still needed.</summary>
    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(10);

    private readonly SortedDictionary<long, LockClaim> _claims = [];
    private readonly Dictionary<long, Action<Moment, CoordinationResult?>> _pendingCallbacks = [];

    /// <summary>The requests that may need an operation. With this queue and the next two fields, a call need not visit all requests.</summary>
    private readonly Queue<long> _due = [];
    private readonly SortedSet<(long Deadline, long Request)> _deadlines = [];
    private int _wantedCount;
    private long _lastNumber;
    private long _lastTicket;

    /// <summary>The number of requests that wait for a lock, hold one, or are being released.</summary>
    public int ClaimCount => _claims.Count;

    /// <summary>The time at which <see cref="OnTick"/> must be called next.</summary>
    public long NextDeadline => Math.Min(LeaseDeadline, _deadlines.Count > 0 ? _deadlines.Min.Deadline : long.MaxValue);

    /// <summary>Requests a lock.</summary>
    /// <param name="now">The time.</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="terms">The sharing rules.</param>
    /// <param name="waits">Whether to queue the request if the lock is not free.</param>
    /// <param name="deadline">The deadline for acquiring the lock, in monotonic ticks.</param>
    /// <returns>The number that identifies the request in <see cref="LockOutbox.Updates"/>.</returns>
    public long Request(in Moment now, string name, LockTerms terms, bool waits, long deadline)
    {
        var claim = new LockClaim(++_lastNumber, name, terms, waits, deadline);
        _claims.Add(claim.Number, claim);
        SetStage(claim, ClaimStage.Pending);
        Update(now);
        return claim.Number;
    }

    /// <summary>Releases a lock, or withdraws a waiting request.</summary>
    public void Release(in Moment now, long request, NodeId next = default)
    {
        if (_claims.TryGetValue(request, out var claim) && claim.Stage != ClaimStage.Releasing)
        {
            claim.Next = next;
            SetStage(claim, ClaimStage.Releasing);
            Update(now);
        }
    }

    /// <summary>Handles the result of an operation. The result is null if the operation timed out.</summary>
    public void OnResult(in Moment now, long ticket, CoordinationResult? result)
    {
        if (_pendingCallbacks.Remove(ticket, out var callback))
        {
            CheckExpiry(now); // an answer never restores an expired lease
            callback(now, result);
            Update(now);
        }
    }

    /// <summary>Handles a notification that a lock was granted.</summary>
    public void OnEvent(in Moment now, in CoordinationEvent notification)
    {
        CheckExpiry(now);
        if (notification.Lease != 0 && notification.Lease == _lease)
        {
            OnGranted(notification.Request, notification.Token);
            Update(now);
        }
    }

    public void OnTick(in Moment now) => Update(now);

    private void Update(in Moment now)
    {
        CheckLease(now);
        while (_deadlines.Count > 0 && _deadlines.Min.Deadline <= now.Ticks)
        {
            var late = _claims[_deadlines.Min.Request];
            Refuse(late, late.Stage == ClaimStage.Queued ? LockUpdateKind.Refused : LockUpdateKind.TimedOut);
        }

        while (_due.TryDequeue(out var number))
        {
            if (!_claims.TryGetValue(number, out var claim))
            {
                continue;
            }

            if (_lease == 0 && claim.Stage == ClaimStage.Releasing)
            {
                _claims.Remove(claim.Number); // the request ended with the lease, so there is nothing to release
            }
            else if (_lease != 0 && claim.PendingTicket == 0 && claim.Stage is ClaimStage.Pending or ClaimStage.Releasing)
            {
                SendRequestOrRelease(now, claim);
            }
        }
    }

    private void SetStage(LockClaim claim, ClaimStage stage)
    {
        _wantedCount += (stage != ClaimStage.Releasing ? 1 : 0) - (claim.Stage != ClaimStage.Releasing ? 1 : 0);
        _ = stage is ClaimStage.Pending or ClaimStage.Queued
            ? _deadlines.Add((claim.Deadline, claim.Number))
            : _deadlines.Remove((claim.Deadline, claim.Number));
        claim.Stage = stage;
        _due.Enqueue(claim.Number);
    }

    private void SendRequestOrRelease(in Moment now, LockClaim claim)
    {
        var isRelease = claim.Stage == ClaimStage.Releasing;
        CoordinationChange change = isRelease
            ? new ReleaseLock(_lease, claim.Number, claim.Next)
            : new RequestLock(_lease, claim.Number, claim.Name, claim.Terms, claim.Waits);
        var ticket = _lastTicket + 1;
        claim.PendingTicket = ticket;
        Send(now, change, OperationTimeout, (_, result) =>
        {
            if (claim.PendingTicket != ticket)
            {
                return; // the answer belongs to an earlier lease
            }

            claim.PendingTicket = 0;
            _due.Enqueue(claim.Number);
            if (isRelease && result is not null)
            {
                _claims.Remove(claim.Number);
            }
            else if (result is not null)
            {
                OnRequestResult(claim, result);
            }
        });
    }

    private void OnRequestResult(LockClaim claim, CoordinationResult result)
    {
        switch (result.Outcome)
        {
            case CoordinationOutcome.Done or CoordinationOutcome.Waiting:
                SetStage(claim, claim.Stage == ClaimStage.Pending ? ClaimStage.Queued : claim.Stage);
                if (result.Outcome == CoordinationOutcome.Done)
                {
                    OnGranted(claim.Number, result.Number);
                }

                break;
            case CoordinationOutcome.Ended:
                EndLease();
                break;
            default:
                Refuse(claim, LockUpdateKind.Refused, result.Outcome, result.Number);
                _claims.Remove(claim.Number); // a refused request has nothing to release
                break;
        }
    }

    /// <summary>Handles a lock that was granted under the current lease. Releases the lock if no caller on this node is waiting for it.</summary>
    private void OnGranted(long request, long token)
    {
        if (!_claims.TryGetValue(request, out var claim))
        {
            claim = new LockClaim(request, "", LockTerms.Exclusive, waits: false, deadline: 0);
            _claims.Add(request, claim);
            SetStage(claim, ClaimStage.Releasing);
        }
        else if (_validity is null)
        {
            return; // ignore the grant while the lease is not known to be valid; the reply to the next renewal lists the lock again
        }
        else if (claim.Stage is ClaimStage.Pending or ClaimStage.Queued)
        {
            SetStage(claim, ClaimStage.Held);
            outbox.Updates.Add(new LockUpdate(request, LockUpdateKind.Granted, token));
        }
    }

    private void Refuse(LockClaim claim, LockUpdateKind kind, CoordinationOutcome outcome = CoordinationOutcome.Refused, long number = 0)
    {
        if (claim.Stage != ClaimStage.Releasing)
        {
            SetStage(claim, ClaimStage.Releasing);
            outbox.Updates.Add(new LockUpdate(claim.Number, kind, Outcome: outcome, Number: number));
        }
    }

    private void Send(in Moment now, CoordinationChange change, TimeSpan timeout, Action<Moment, CoordinationResult?> callback)
    {
        _pendingCallbacks.Add(++_lastTicket, callback);
        outbox.Changes.Add((_lastTicket, change, now.Ticks + timeout.Ticks));
    }
}
