using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>Moves this node's lock requests through their stages (<see cref="ClaimStage"/>), and reports grants, refusals and losses. Pure.</summary>
internal sealed class LockClaims(LockOutbox outbox)
{
    private readonly SortedDictionary<long, LockClaim> _claims = [];

    /// <summary>The requests that may need an operation. With this queue and the next two fields, a call need not visit all requests.</summary>
    private readonly Queue<long> _due = [];
    private readonly SortedSet<(Instant Deadline, long Request)> _deadlines = [];
    private int _wantedCount;
    private long _lastNumber;

    public int Count => _claims.Count;

    /// <summary>Whether a caller holds a lock, or waits for one.</summary>
    public bool IsAnyWanted => _wantedCount > 0;

    public Instant NextDeadline => _deadlines.Count > 0 ? _deadlines.Min.Deadline : Instant.Never;

    public bool IsHeld(long request) => _claims.TryGetValue(request, out var claim) && claim.Stage == ClaimStage.Held;

    /// <summary>Adds a request, and returns its number.</summary>
    public long Add(string name, LockSharing terms, bool waits, Instant deadline)
    {
        _lastNumber++;
        var claim = new LockClaim(_lastNumber, name, terms, waits, deadline);
        _claims.Add(claim.Number, claim);
        SetStage(claim, ClaimStage.Pending);
        return claim.Number;
    }

    /// <summary>Begins a release. Returns false if the request has ended, or its release has already begun.</summary>
    public bool TryRelease(long request, NodeId next)
    {
        if (!_claims.TryGetValue(request, out var claim) || claim.Stage == ClaimStage.Releasing)
        {
            return false;
        }

        claim.Next = next;
        SetStage(claim, ClaimStage.Releasing);
        return true;
    }

    public void Remove(LockClaim claim) => _claims.Remove(claim.Number);

    /// <summary>Takes the next request that may need an operation, or null.</summary>
    public LockClaim? TakeDue()
    {
        while (_due.TryDequeue(out var number))
        {
            if (_claims.TryGetValue(number, out var claim))
            {
                return claim;
            }
        }

        return null;
    }

    public void MakeAllDue()
    {
        foreach (var number in _claims.Keys)
        {
            _due.Enqueue(number);
        }
    }

    /// <summary>Makes a request due, because its operation was answered or has timed out.</summary>
    public void OnOperationEnded(LockClaim claim)
    {
        claim.PendingTicket = Ticket.None;
        _due.Enqueue(claim.Number);
    }

    /// <summary>Handles a request that the voters have stored.</summary>
    public void OnAccepted(LockClaim claim)
    {
        if (claim.Stage == ClaimStage.Pending)
        {
            SetStage(claim, ClaimStage.Queued);
        }
        else
        {
            _due.Enqueue(claim.Number); // a grant or a release has overtaken the answer
        }
    }

    /// <summary>Handles a lock that was granted under the current lease. Releases the lock if no caller on this node is waiting for it.</summary>
    public void OnGranted(long request, long token, bool isLeaseValid)
    {
        if (!_claims.TryGetValue(request, out var claim))
        {
            claim = new LockClaim(request, "", LockSharing.Exclusive, waits: false, deadline: Instant.Zero);
            _claims.Add(request, claim);
            SetStage(claim, ClaimStage.Releasing);
        }
        else if (!isLeaseValid)
        {
            return; // ignore the grant while the lease is not known to be valid; the reply to the next renewal lists the lock again
        }
        else if (claim.Stage is ClaimStage.Pending or ClaimStage.Queued)
        {
            SetStage(claim, ClaimStage.Held);
            outbox.Updates.Add(new LockUpdate(request, LockUpdateKind.Granted, token));
        }
    }

    public void Refuse(LockClaim claim, LockUpdateKind kind, CoordinationOutcome outcome = CoordinationOutcome.Refused, long number = 0)
    {
        if (claim.Stage != ClaimStage.Releasing)
        {
            SetStage(claim, ClaimStage.Releasing);
            outbox.Updates.Add(new LockUpdate(claim.Number, kind, Outcome: outcome, Number: number));
        }
    }

    public void RefuseAll(CoordinationResult result)
    {
        foreach (var claim in _claims.Values)
        {
            Refuse(claim, LockUpdateKind.Refused, result.Outcome, result.Number);
        }
    }

    /// <summary>Refuses the requests whose deadlines have passed.</summary>
    public void RefuseLate(Instant now)
    {
        while (_deadlines.Count > 0 && _deadlines.Min.Deadline <= now)
        {
            var late = _claims[_deadlines.Min.Request];
            Refuse(late, late.Stage == ClaimStage.Queued ? LockUpdateKind.Refused : LockUpdateKind.TimedOut);
        }
    }

    /// <summary>Reports all held locks as lost, and begins their release.</summary>
    public void LoseHeld()
    {
        foreach (var claim in _claims.Values)
        {
            if (claim.Stage == ClaimStage.Held)
            {
                SetStage(claim, ClaimStage.Releasing);
                outbox.Updates.Add(new LockUpdate(claim.Number, LockUpdateKind.Lost));
            }
        }
    }

    /// <summary>Makes all requests due after a change of the lease, oldest first. Queue positions ended with the old lease, and are requested again.</summary>
    public void Restart()
    {
        foreach (var claim in _claims.Values)
        {
            claim.PendingTicket = Ticket.None;
            if (claim.Stage == ClaimStage.Queued)
            {
                SetStage(claim, ClaimStage.Pending);
            }
            else
            {
                _due.Enqueue(claim.Number);
            }
        }
    }

    private void SetStage(LockClaim claim, ClaimStage stage)
    {
        if (claim.Stage != ClaimStage.Releasing)
        {
            _wantedCount--;
        }

        if (stage != ClaimStage.Releasing)
        {
            _wantedCount++;
        }

        if (stage is ClaimStage.Pending or ClaimStage.Queued)
        {
            _deadlines.Add((claim.Deadline, claim.Number));
        }
        else
        {
            _deadlines.Remove((claim.Deadline, claim.Number));
        }

        claim.Stage = stage;
        _due.Enqueue(claim.Number);
    }
}
