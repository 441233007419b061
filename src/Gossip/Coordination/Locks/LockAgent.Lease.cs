using Gossip.Primitives;

namespace Gossip.Coordination;

/// <content>Manages the node's lease. One lease covers all of the node's locks. When the lease ends, they are all lost.</content>
internal sealed partial class LockAgent
{
    /// <summary>How long a lease is kept after its last use. A node that takes locks often then needs no new lease each time.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The delay before retrying after a request for a lease was refused. The voters store every refusal, so retries must not be frequent.</summary>
    private static readonly TimeSpan RefusalRetryDelay = TimeSpan.FromSeconds(1);

    private readonly LeaseTiming _timing = new(leaseTime);
    /// <summary>
    /// How long a request for a lease keeps its identity. A late copy of an earlier request would end the next lease. The voters refuse such a copy only when
    /// all older changes of this node have ended, which takes up to two minutes.
    /// </summary>
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromMinutes(5);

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

    /// <summary>
    /// The period in which the current lease is valid; null while the lease is not known to be valid. No lock is held after this period, even if the agent has
    /// not yet processed the expiry.
    /// </summary>
    public LeaseValidity? Validity => _validity;

    private long LeaseDeadline =>
        Math.Min(_nextCheck, _lease == 0 ? _retryOpenAt : Math.Min(_isRenewing ? long.MaxValue : _renewAt, _validity?.ExpiresAt ?? long.MaxValue));

    /// <summary>Whether the node needs its lease.</summary>
    private bool NeedsLease => _watches || _wantedCount > 0;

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
