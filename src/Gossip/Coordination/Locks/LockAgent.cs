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
internal sealed class LockAgent(NodeInstance self, string address, TimeSpan leaseTime, LockOutbox outbox)
{
    /// <summary>How long an operation other than a renewal may take. After that, it is sent again if it is still needed.</summary>
    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a lease is kept after its last use. A node that takes locks often then needs no new lease each time.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The delay before retrying after a request for a lease was refused. The voters store every refusal, so retries must not be frequent.</summary>
    private static readonly TimeSpan RefusalRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a request for a lease keeps its identity. A late copy of an earlier request would end the next lease. The voters refuse such a copy only when
    /// all older changes of this node have ended, which takes up to two minutes.
    /// </summary>
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromMinutes(5);

    private readonly SortedDictionary<long, LockClaim> _claims = [];
    private readonly Dictionary<long, Action<Moment, CoordinationResult?>> _pendingCallbacks = [];

    /// <summary>The requests that may need an operation. With this queue and the next two fields, a call need not visit all requests.</summary>
    private readonly Queue<long> _due = [];
    private readonly SortedSet<(long Deadline, long Request)> _deadlines = [];
    private int _wantedCount;
    private long _lastNumber;
    private long _lastTicket;

    // One lease covers all of the node's locks. When the lease ends, they are all lost.
    private readonly LeaseTiming _timing = new(leaseTime);
    private readonly List<long> _queuedConfirmations = [];
    private readonly List<long> _inFlightConfirmations = [];
    private long _lease;
    private long _listedThrough;
    private LeaseValidity? _validity;
    private int _leaseEpoch;
    private bool _isOpening;
    private long _retryOpenAt = long.MaxValue;
    private bool _isRenewing;
    private bool _watches;
    private bool _isWatchSent;
    private long _renewAt = long.MaxValue;
    private long _usedAt;
    private long _nextCheck = long.MaxValue;

    /// <summary>The number of requests that wait for a lock, hold one, or are being released.</summary>
    public int ClaimCount => _claims.Count;

    /// <summary>The time at which <see cref="OnTick"/> must be called next.</summary>
    public long NextDeadline => Math.Min(LeaseDeadline, _deadlines.Count > 0 ? _deadlines.Min.Deadline : long.MaxValue);

    /// <summary>
    /// The period in which the current lease is valid; null while the lease is not known to be valid. No lock is held after this period, even if the agent has
    /// not yet processed the expiry.
    /// </summary>
    public LeaseValidity? Validity => _validity;

    private long LeaseDeadline =>
        Math.Min(_nextCheck, _lease == 0 ? _retryOpenAt : Math.Min(_isRenewing ? long.MaxValue : _renewAt, _validity?.ExpiresAt ?? long.MaxValue));

    /// <summary>Whether the node needs its lease.</summary>
    private bool NeedsLease => _watches || _wantedCount > 0;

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

    /// <summary>Sets whether the node is notified of changes.</summary>
    public void Watch(in Moment now, bool watches)
    {
        (_watches, _isWatchSent) = (watches, false);
        Update(now);
    }

    /// <summary>
    /// Renews the lease immediately, to confirm that a request still holds its lock. The result is added to <see cref="LockOutbox.Confirmed"/>.
    /// </summary>
    public void Confirm(in Moment now, long ticket, long request)
    {
        CheckExpiry(now);
        if (_claims.TryGetValue(request, out var claim) && claim.Stage == ClaimStage.Held)
        {
            _queuedConfirmations.Add(ticket);
        }
        else
        {
            outbox.Confirmed.Add((ticket, false));
        }

        Update(now);
    }

    /// <summary>Ends the lease, for example when the node stops. Other nodes then get its locks at once.</summary>
    public void Close(in Moment now)
    {
        if (_lease != 0)
        {
            Send(now, new CloseLease(_lease), OperationTimeout, static (_, _) => { });
            EndLease();
        }
    }

    /// <summary>Stops renewing the lease without ending it. Other nodes get its locks when it has expired.</summary>
    public void Abandon(in Moment now)
    {
        EndLease();
        (_isOpening, _retryOpenAt) = (true, now.Ticks + leaseTime.Ticks); // a new lease of this node would end the old one early
        Update(now);
    }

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

    private void CheckLease(in Moment now)
    {
        CheckExpiry(now);
        if (_retryOpenAt <= now.Ticks)
        {
            (_isOpening, _retryOpenAt) = (false, long.MaxValue);
        }

        var needsLease = NeedsLease;
        _usedAt = needsLease || _claims.Count > 0 ? now.Ticks : _usedAt;
        if (_lease == 0)
        {
            if (needsLease && !_isOpening)
            {
                Open(now);
            }
        }
        else if (now.Ticks - _usedAt >= IdleTimeout.Ticks)
        {
            Close(now); // so that a node without locks sends no renewals
        }
        else if (!_isRenewing && (now.Ticks >= _renewAt || _validity?.GetElapsed(now) >= _timing.RenewalPeriod || _queuedConfirmations.Count > 0))
        {
            Renew(now);
        }

        _nextCheck = _lease != 0 || _isOpening ? now.Ticks + _timing.CheckPeriod.Ticks : long.MaxValue;
        if (_lease != 0 && !_isWatchSent)
        {
            _isWatchSent = true;
            Send(now, new SetWatching(_lease, _watches), OperationTimeout, (_, result) => _isWatchSent &= result is not null);
        }
    }

    private void Open(in Moment now)
    {
        var (sentAt, watches) = (now, _watches);
        _isOpening = true;
        Send(now, new OpenLease(self, leaseTime, address, watches), OpenTimeout, (completedAt, result) =>
        {
            if (result is { Outcome: not CoordinationOutcome.Done })
            {
                OnRefused(completedAt, result);
                return;
            }

            _isOpening = false;
            if (result is not null)
            {
                (_lease, _listedThrough, _isWatchSent) = (result.Number, result.Version, watches == _watches);
                OnRenewed(completedAt, sentAt);
                RestartClaims();
            }
        });
    }

    /// <summary>Handles a refused lease. All requests fail, because none can be granted without a lease.</summary>
    private void OnRefused(in Moment now, CoordinationResult result)
    {
        _retryOpenAt = now.Ticks + RefusalRetryDelay.Ticks;
        foreach (var claim in _claims.Values)
        {
            Refuse(claim, LockUpdateKind.Refused, result.Outcome, result.Number);
        }
    }

    private void Renew(in Moment now)
    {
        var (sentAt, lease) = (now, _lease);
        _isRenewing = true;
        _inFlightConfirmations.AddRange(_queuedConfirmations);
        _queuedConfirmations.Clear();
        Send(now, new RenewLease(lease, _listedThrough), _timing.RenewalTimeout, (completedAt, result) =>
        {
            if (lease != _lease)
            {
                return;
            }

            _isRenewing = false;
            if (result?.Outcome == CoordinationOutcome.Done)
            {
                OnRenewed(completedAt, sentAt);
                OnGrantsListed(result);
            }
            else if (result is not null)
            {
                EndLease();
            }

            CompleteConfirmations(isConfirmed: result?.Outcome == CoordinationOutcome.Done);
        });
    }

    /// <summary>Handles the grants in the answer to a renewal. A grant is listed again until it is known to be held or released.</summary>
    private void OnGrantsListed(CoordinationResult result)
    {
        _listedThrough = result.Version;
        foreach (var grant in result.HeldLocks)
        {
            OnGranted(grant.Request, grant.Token);
            _listedThrough = _claims[grant.Request].Stage == ClaimStage.Held ? _listedThrough : Math.Min(_listedThrough, grant.Token - 1);
        }
    }

    private void OnRenewed(in Moment now, in Moment sentAt)
    {
        var validity = new LeaseValidity(sentAt, leaseTime, _leaseEpoch);
        _validity = validity.GetRemaining(now) > TimeSpan.Zero ? validity : null;
        _renewAt = sentAt.Ticks + _timing.RenewalPeriod.Ticks;
    }

    /// <summary>
    /// Checks whether the lease has expired by this node's clocks. If so, all the node's locks are lost. However, the lease may still exist on the coordinator
    /// (the node that proposes changes). This node therefore releases the lost locks explicitly, and its waiting requests keep their queue positions.
    /// </summary>
    private void CheckExpiry(in Moment now)
    {
        if (_validity?.GetRemaining(now) <= TimeSpan.Zero)
        {
            InvalidateLease();
        }
    }

    private void InvalidateLease()
    {
        _validity = null;
        _leaseEpoch++;
        foreach (var claim in _claims.Values)
        {
            if (claim.Stage == ClaimStage.Held)
            {
                SetStage(claim, ClaimStage.Releasing);
                outbox.Updates.Add(new LockUpdate(claim.Number, LockUpdateKind.Lost));
            }
        }

        _inFlightConfirmations.AddRange(_queuedConfirmations);
        _queuedConfirmations.Clear();
        CompleteConfirmations(isConfirmed: false);
    }

    /// <summary>Forgets a lease that was closed or has ended on the coordinator. Waiting requests are sent again with the next lease.</summary>
    private void EndLease()
    {
        InvalidateLease();
        (_lease, _renewAt, _isRenewing) = (0, long.MaxValue, false);
        RestartClaims();
    }

    /// <summary>Makes all requests due, in the order in which they were made.</summary>
    private void RestartClaims()
    {
        foreach (var claim in _claims.Values)
        {
            claim.PendingTicket = 0;
            SetStage(claim, claim.Stage == ClaimStage.Queued ? ClaimStage.Pending : claim.Stage);
        }
    }

    private void CompleteConfirmations(bool isConfirmed)
    {
        outbox.Confirmed.AddRange(_inFlightConfirmations.Select(ticket => (ticket, isConfirmed)));
        _inFlightConfirmations.Clear();
    }
}
