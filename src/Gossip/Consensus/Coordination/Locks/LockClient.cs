using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// Requests and releases the locks of one node (<see cref="LockClaims"/>) under its lease (<see cref="LeaseRenewer"/>). Does no I/O and reads no clock. After
/// each call, the owner of this object sends the operations and reports the results that are in the <see cref="LockOutbox"/>.
/// </summary>
/// <remarks>
/// A release is sent only after the lock request has been answered or has timed out. A delayed duplicate of the request then has no effect. Should the lock be
/// granted anyway, the reply to the next renewal lists the lock, and the node releases it.
/// </remarks>
internal sealed class LockClient
{
    private readonly LockOutbox _outbox;
    private readonly LockOperations _operations;
    private readonly LockClaims _claims;
    private readonly LeaseRenewer _lease;
    private Instant _heldBackUntil = Instant.Never;

    public LockClient(NodeInstance self, string address, TimeSpan leaseTime, LockOutbox outbox)
    {
        _outbox = outbox;
        _operations = new LockOperations(outbox);
        _claims = new LockClaims(outbox);
        _lease = new LeaseRenewer(self, address, leaseTime, _claims, _operations, outbox);
    }

    /// <summary>The number of requests that wait for a lock, hold one, or are being released.</summary>
    public int ClaimCount => _claims.Count;

    /// <summary>The time at which <see cref="OnTick"/> must be called next.</summary>
    public Instant NextDeadline => Instant.Min(Instant.Min(_lease.NextDeadline, _claims.NextDeadline), _heldBackUntil);

    /// <summary>Gets for how long no lock may be requested, because a store that the cluster has forgotten may have granted it.</summary>
    public Func<TimeSpan> GetQuarantine { get; init; } = static () => TimeSpan.Zero;

    /// <inheritdoc cref="LeaseRenewer.Validity"/>
    public LeaseValidity? Validity => _lease.Validity;

    /// <summary>Requests a lock.</summary>
    /// <param name="now">The time.</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="terms">The sharing rules.</param>
    /// <param name="waits">Whether to queue the request if the lock is not free.</param>
    /// <param name="deadline">The deadline for acquiring the lock.</param>
    /// <returns>The number that identifies the request in <see cref="LockOutbox.Updates"/>.</returns>
    public long Request(in Moment now, string name, LockSharing terms, bool waits, Instant deadline)
    {
        var request = _claims.Add(name, terms, waits, deadline);
        Update(now);
        return request;
    }

    /// <summary>Releases a lock, or withdraws a waiting request.</summary>
    public void Release(in Moment now, long request, NodeId next = default)
    {
        if (_claims.TryRelease(request, next))
        {
            Update(now);
        }
    }

    /// <summary>Handles the result of an operation. The result is null if the operation timed out.</summary>
    public void OnResult(in Moment now, Ticket ticket, CoordinationResult? result)
    {
        if (_operations.Take(ticket) is { } callback)
        {
            _lease.CheckExpiry(now); // an answer never restores an expired lease
            callback(now, result);
            Update(now);
        }
    }

    /// <summary>Handles a notification that a lock was granted.</summary>
    public void OnEvent(in Moment now, in CoordinationEvent notification)
    {
        _lease.CheckExpiry(now);
        if (notification.Lease != 0 && notification.Lease == _lease.Number)
        {
            _claims.OnGranted(notification.Request, notification.Token, _lease.IsValid);
            Update(now);
        }
    }

    public void OnTick(in Moment now) => Update(now);

    /// <summary>Sets whether the node is notified of changes.</summary>
    public void Watch(in Moment now, bool watches)
    {
        _lease.Watch(watches);
        Update(now);
    }

    /// <summary>
    /// Renews the lease immediately, to confirm that a request still holds its lock. The result is added to <see cref="LockOutbox.Confirmed"/>.
    /// </summary>
    public void Confirm(in Moment now, Ticket ticket, long request)
    {
        _lease.CheckExpiry(now);
        if (_claims.IsHeld(request))
        {
            _lease.Confirm(ticket);
        }
        else
        {
            _outbox.Confirmed.Add((ticket, false));
        }

        Update(now);
    }

    /// <inheritdoc cref="LeaseRenewer.Close"/>
    public void Close(in Moment now) => _lease.Close(now);

    /// <inheritdoc cref="LeaseRenewer.Abandon"/>
    public void Abandon(in Moment now)
    {
        _lease.Abandon(now);
        Update(now);
    }

    private void Update(in Moment now)
    {
        _lease.Update(now);
        _claims.RefuseLate(now.Time);
        if (now.Time >= _heldBackUntil)
        {
            _heldBackUntil = Instant.Never;
            _claims.MakeAllDue();
        }

        while (_claims.TakeDue() is { } claim)
        {
            if (!_lease.IsOpen && claim.Stage == ClaimStage.Releasing)
            {
                _claims.Remove(claim); // the request ended with the lease, so there is nothing to release
            }
            else if (claim.Stage == ClaimStage.Pending && GetQuarantine() is { Ticks: > 0 } wait)
            {
                _heldBackUntil = now.Time + wait;
            }
            else if (_lease.IsOpen && claim.PendingTicket == Ticket.None && claim.Stage is ClaimStage.Pending or ClaimStage.Releasing)
            {
                SendRequestOrRelease(now, claim);
            }
        }
    }

    private void SendRequestOrRelease(in Moment now, LockClaim claim)
    {
        var isRelease = claim.Stage == ClaimStage.Releasing;
        CoordinationChange change = isRelease
            ? new ReleaseLock(_lease.Number, claim.Number, claim.Next)
            : new RequestLock(_lease.Number, claim.Number, claim.Name, claim.Terms, claim.Waits);
        var ticket = _operations.NextTicket;
        claim.PendingTicket = ticket;
        _operations.Send(now, change, LockOperations.Timeout, (_, result) =>
        {
            if (claim.PendingTicket != ticket)
            {
                return; // the answer belongs to an earlier lease
            }

            _claims.OnOperationEnded(claim);
            if (result is null)
            {
                return; // timed out; the claim is due again, so the next update sends what it still needs
            }

            if (isRelease)
            {
                _claims.Remove(claim);
            }
            else
            {
                OnRequestResult(claim, result);
            }
        });
    }

    private void OnRequestResult(LockClaim claim, CoordinationResult result)
    {
        switch (result.Outcome)
        {
            case CoordinationOutcome.Done:
                _claims.OnAccepted(claim);
                _claims.OnGranted(claim.Number, result.Number, _lease.IsValid);
                break;
            case CoordinationOutcome.Waiting:
                _claims.OnAccepted(claim);
                break;
            case CoordinationOutcome.Ended:
                _lease.End();
                break;
            default:
                _claims.Refuse(claim, LockUpdateKind.Refused, result.Outcome, result.Number);
                _claims.Remove(claim); // a refused request has nothing to release
                break;
        }
    }
}
