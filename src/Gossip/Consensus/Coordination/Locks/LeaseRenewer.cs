using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>Keeps this node's lease while it is needed. One lease covers all of the node's locks. When the lease ends, they are all lost. Pure.</summary>
internal sealed class LeaseRenewer(NodeInstance self, string address, TimeSpan leaseTime, LockClaims claims, LockOperations operations, LockOutbox outbox)
{
    /// <summary>How long a lease is kept after its last use. A node that takes locks often then needs no new lease each time.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The delay before retrying after a request for a lease was refused. The voters store every refusal, so retries must not be frequent.</summary>
    private static readonly TimeSpan RefusalRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long one <see cref="OpenLease"/> is resent before a new operation replaces it. A delayed copy of the replaced operation would end the new lease.
    /// The voters refuse such a copy only when all older changes of this node have ended, which takes up to two minutes.
    /// </summary>
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromMinutes(5);

    private readonly LeaseTiming _timing = new(leaseTime);
    private readonly List<Ticket> _queuedConfirmations = [];
    private readonly List<Ticket> _inFlightConfirmations = [];

    /// <summary>The version up to which this node knows its grants. A renewal asks only for later ones.</summary>
    private long _listedThrough;
    private LeaseValidity? _validity;
    private int _leaseEpoch;

    /// <summary>Whether no lease may be requested: an <see cref="OpenLease"/> is in flight, or the node backs off until <see cref="_retryOpenAt"/>.</summary>
    private bool _isOpening;
    private Instant _retryOpenAt = Instant.Never;

    /// <summary>The latest renewal, until it is answered or replaced.</summary>
    private AwaitedRenewal? _awaited;
    private Ticket _lastAnsweredTicket;
    private bool _watches;
    private bool _isWatchSent;
    private Instant _renewAt = Instant.Never;
    private Instant _usedAt;
    private Instant _nextCheck = Instant.Never;

    /// <summary>The number of the lease, or 0 without one.</summary>
    public long Number { get; private set; }

    /// <summary>Whether the voters have this node's lease, as far as this node knows. An open lease may have expired by this node's clocks.</summary>
    public bool IsOpen => Number != 0;

    public bool IsValid => _validity is not null;

    /// <summary>
    /// The period in which the current lease is valid; null while the lease is not known to be valid. No lock is held after this period, even if the agent has
    /// not yet processed the expiry.
    /// </summary>
    public LeaseValidity? Validity => _validity;

    public Instant NextDeadline
    {
        get
        {
            if (!IsOpen)
            {
                return Instant.Min(_nextCheck, _retryOpenAt);
            }

            var renewal = _awaited?.ReplaceAt ?? _renewAt;
            var expiry = _validity?.ExpiresAt ?? Instant.Never;
            return Instant.Min(_nextCheck, Instant.Min(renewal, expiry));
        }
    }

    public void Watch(bool watches)
    {
        _watches = watches;
        _isWatchSent = false;
    }

    /// <summary>Makes a renewal due, whose result goes to <see cref="LockOutbox.Confirmed"/>.</summary>
    public void Confirm(Ticket ticket) => _queuedConfirmations.Add(ticket);

    /// <summary>Ends the lease, for example when the node stops. Other nodes then get its locks at once.</summary>
    public void Close(in Moment now)
    {
        if (IsOpen)
        {
            operations.Send(now, new CloseLease(Number), LockOperations.Timeout, static (_, _) => { });
            End();
        }
    }

    /// <summary>Stops renewing the lease without ending it. Other nodes get its locks when it has expired.</summary>
    public void Abandon(in Moment now)
    {
        End();
        _isOpening = true;
        _retryOpenAt = now.Time + leaseTime; // a new lease of this node would end the old one early
    }

    /// <summary>Opens, renews or closes the lease, if that is due.</summary>
    public void Update(in Moment now)
    {
        CheckExpiry(now);
        if (_retryOpenAt <= now.Time)
        {
            _isOpening = false;
            _retryOpenAt = Instant.Never;
        }

        if (_awaited?.ReplaceAt <= now.Time)
        {
            StopAwaiting(isConfirmed: false);
        }

        var needsLease = _watches || claims.IsAnyWanted;
        if (needsLease || claims.Count > 0)
        {
            _usedAt = now.Time;
        }

        if (!IsOpen)
        {
            if (needsLease && !_isOpening)
            {
                Open(now);
            }
        }
        else if (now.Time - _usedAt >= IdleTimeout)
        {
            Close(now); // so that a node without locks sends no renewals
        }
        else if (_awaited is null && IsRenewalDue(now))
        {
            Renew(now);
        }

        _nextCheck = IsOpen || _isOpening ? now.Time + _timing.CheckPeriod : Instant.Never;
        if (IsOpen && !_isWatchSent)
        {
            SendWatching(now);
        }
    }

    /// <summary>
    /// Checks whether the lease has expired by this node's clocks. If so, all the node's locks are lost. However, the lease may still exist on the coordinator
    /// (the node that proposes changes). This node therefore releases the lost locks explicitly, and its waiting requests keep their queue positions.
    /// </summary>
    public void CheckExpiry(in Moment now)
    {
        if (_validity?.GetRemaining(now) <= TimeSpan.Zero)
        {
            Invalidate();
        }
    }

    /// <summary>Forgets a lease that was closed or has ended on the coordinator. Waiting requests are sent again with the next lease.</summary>
    public void End()
    {
        Invalidate();
        Number = 0;
        _renewAt = Instant.Never;
        _awaited = null;
        claims.Restart();
    }

    private bool IsRenewalDue(in Moment now) =>
        now.Time >= _renewAt || _validity?.GetElapsed(now) >= _timing.RenewalPeriod || _queuedConfirmations.Count > 0;

    private void SendWatching(in Moment now)
    {
        _isWatchSent = true;
        operations.Send(now, new SetWatching(Number, _watches), LockOperations.Timeout, (_, result) =>
        {
            if (result is null)
            {
                _isWatchSent = false;
            }
        });
    }

    private void Open(in Moment now)
    {
        var sentAt = now;
        var watches = _watches;
        _isOpening = true;
        operations.Send(now, new OpenLease(self, leaseTime, address, watches), OpenTimeout, (completedAt, result) =>
        {
            if (result is { Outcome: not CoordinationOutcome.Done })
            {
                OnRefused(completedAt, result);
                return;
            }

            _isOpening = false;
            if (result is not null)
            {
                Number = result.Number;
                _listedThrough = result.Version;
                _isWatchSent = watches == _watches;
                OnRenewed(completedAt, sentAt);
                claims.Restart();
            }
        });
    }

    /// <summary>Handles a refused lease. All requests fail, because none can be granted without a lease.</summary>
    private void OnRefused(in Moment now, CoordinationResult result)
    {
        _retryOpenAt = now.Time + RefusalRetryDelay;
        claims.RefuseAll(result);
    }

    private void Renew(in Moment now)
    {
        var sentAt = now;
        var lease = Number;
        var ticket = operations.NextTicket;
        _awaited = new AwaitedRenewal(ticket, now.Time + _timing.ReplacementDelay);
        _inFlightConfirmations.AddRange(_queuedConfirmations);
        _queuedConfirmations.Clear();
        operations.Send(now, new RenewLease(lease, _listedThrough), _timing.RenewalTimeout, (completedAt, result) =>
        {
            if (lease != Number || _lastAnsweredTicket.IsAfter(ticket))
            {
                return; // the answer belongs to an earlier lease, or a later one has overtaken it
            }

            if (result?.Outcome == CoordinationOutcome.Done)
            {
                _lastAnsweredTicket = ticket;
                OnRenewed(completedAt, sentAt);
                OnGrantsListed(result);
            }
            else if (result is not null)
            {
                End();
            }

            if (ticket == _awaited?.Ticket)
            {
                StopAwaiting(isConfirmed: result?.Outcome == CoordinationOutcome.Done);
            }
        });
    }

    private void StopAwaiting(bool isConfirmed)
    {
        _awaited = null;
        CompleteConfirmations(isConfirmed);
    }

    /// <summary>Handles the grants in the answer to a renewal. A grant is listed again until it is known to be held or released.</summary>
    private void OnGrantsListed(CoordinationResult result)
    {
        _listedThrough = result.Version;
        foreach (var grant in result.HeldLocks)
        {
            claims.OnGranted(grant.Request, grant.Token, IsValid);
            if (!claims.IsHeld(grant.Request))
            {
                _listedThrough = Math.Min(_listedThrough, grant.Token - 1);
            }
        }
    }

    private void OnRenewed(in Moment now, in Moment sentAt)
    {
        var validity = new LeaseValidity(sentAt, leaseTime, _leaseEpoch);
        _validity = validity.GetRemaining(now) > TimeSpan.Zero ? validity : null;
        _renewAt = sentAt.Time + _timing.RenewalPeriod;
    }

    private void Invalidate()
    {
        _validity = null;
        _leaseEpoch++;
        claims.LoseHeld();
        _inFlightConfirmations.AddRange(_queuedConfirmations);
        _queuedConfirmations.Clear();
        CompleteConfirmations(isConfirmed: false);
    }

    private void CompleteConfirmations(bool isConfirmed)
    {
        outbox.Confirmed.AddRange(_inFlightConfirmations.Select(ticket => (ticket, isConfirmed)));
        _inFlightConfirmations.Clear();
    }

    private readonly record struct AwaitedRenewal(Ticket Ticket, Instant ReplaceAt);
}
