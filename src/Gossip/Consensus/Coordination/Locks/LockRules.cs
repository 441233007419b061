namespace Gossip.Coordination;

/// <summary>Applies the operations on leases and locks to the agreed state. Voters replay them, so all library versions must compute the same state.</summary>
internal static class LockRules
{
    /// <summary>Opens a lease. First ends any earlier lease of the same node and generation, because the node has abandoned that lease.</summary>
    public static (CoordinationState After, CoordinationResult Result) Open(CoordinationState state, OpenLease open)
    {
        var abandoned = state.Locks.Leases.Where(lease => lease.Value.Owner == open.Owner).Select(static lease => lease.Key);
        var cleared = EndLeases(state, abandoned);
        var number = cleared.Version + 1;
        var after = cleared with
        {
            Version = number,
            LongestLease = open.Duration > state.LongestLease ? open.Duration : state.LongestLease,
            Locks = cleared.Locks.AddLease(new NodeLease(open.Owner, open.Duration, open.Address) { Watches = open.Watches }, number),
        };
        if (LimitedBytes(after) > CoordinationLimits.MaxBytes)
        {
            return state.WithResult(CoordinationOutcome.Full, LimitedBytes(after));
        }

        return after.WithResult(number: number);
    }

    /// <summary>Answers a renewal. The state stays as it is, because only the coordinator's <see cref="LeaseTimers"/> know the time of a renewal.</summary>
    public static (CoordinationState After, CoordinationResult Result) Renew(CoordinationState state, RenewLease renew)
    {
        if (state.FindLease(renew.Lease) is not { } lease)
        {
            return state.WithResult(CoordinationOutcome.Ended);
        }

        if (lease.Requests.IsEmpty)
        {
            return state.WithResult();
        }

        var grants = state.Locks.GrantsSince(renew.ListsAfter).Where(grant => grant.Lease == renew.Lease).Reverse();
        return (state, new CoordinationResult(CoordinationOutcome.Done, state.Version) { HeldLocks = [.. grants] });
    }

    public static (CoordinationState After, CoordinationResult Result) Watch(CoordinationState state, SetWatching watch)
    {
        if (state.FindLease(watch.Lease) is null)
        {
            return state.WithResult(CoordinationOutcome.Ended);
        }

        var after = state with { Locks = state.Locks.Watch(watch.Lease, watch.Watches) };
        return after.WithResult();
    }

    public static (CoordinationState After, CoordinationResult Result) Request(CoordinationState state, RequestLock request)
    {
        if (state.FindLease(request.Lease) is not { } lease)
        {
            return state.WithResult(CoordinationOutcome.Ended);
        }

        if (lease.Requests.TryGetValue(request.Request, out var repeated))
        {
            return GrantedOrWaiting(state, repeated.Lock, repeated.Key);
        }

        var existing = state.FindLock(request.Name);
        if (existing is not null && existing.Permits != request.Terms.Permits)
        {
            return state.WithResult(CoordinationOutcome.PermitsMismatch, existing.Permits);
        }

        if (!request.Waits && MustWait(state, existing, request.Terms))
        {
            return state.WithResult(CoordinationOutcome.Refused);
        }

        var version = state.Version;
        var locks = state.Locks.Add(request.Name, request.Terms, new LockRequest(request.Lease, request.Request, request.Terms.IsShared), ref version);
        var after = state with { Version = version, Locks = locks };
        if (LimitedBytes(after) > CoordinationLimits.MaxBytes)
        {
            return state.WithResult(CoordinationOutcome.Full, LimitedBytes(after));
        }

        return GrantedOrWaiting(after, request.Name, version);
    }

    public static (CoordinationState After, CoordinationResult Result) Release(CoordinationState state, ReleaseLock release)
    {
        List<long> ended = [];
        var version = state.Version;
        var locks = state.Locks.Remove(release.Lease, release.Request, release.Next, ref version, ended);
        if (ReferenceEquals(locks, state.Locks))
        {
            return state.WithResult(CoordinationOutcome.Ended);
        }

        return WithEndedLocks(state, locks, version, ended).WithResult();
    }

    /// <summary>Ends leases that were closed or have expired. Their locks pass to the next waiting requests.</summary>
    public static CoordinationState EndLeases(CoordinationState state, IEnumerable<long> leases)
    {
        List<long> ended = [];
        var locks = state.Locks;
        var version = state.Version;
        foreach (var lease in leases)
        {
            locks = locks.EndLease(lease, ref version, ended);
        }

        return ReferenceEquals(locks, state.Locks) ? state : WithEndedLocks(state, locks, version, ended);
    }

    /// <summary>Ends a successor's <see cref="CoordinationState.Pause"/>, and grants the locks that were requested meanwhile.</summary>
    public static CoordinationState EndPause(CoordinationState state)
    {
        var version = state.Version;
        var locks = state.Locks.Resume(ref version);
        return state with { Pause = TimeSpan.Zero, Locks = locks, Version = version };
    }

    /// <summary>Whether a new request cannot be granted at once. It never overtakes a waiting request, so readers do not starve a writer.</summary>
    private static bool MustWait(CoordinationState state, LockState? existing, LockSharing terms)
    {
        if (state.Locks.IsPaused)
        {
            return true;
        }

        return existing is not null && (!existing.Waiting.IsEmpty || !existing.CanGrant(terms.IsShared));
    }

    private static (CoordinationState After, CoordinationResult Result) GrantedOrWaiting(CoordinationState state, string name, long tokenOrPosition)
    {
        var isGranted = state.Locks.Locks[name].Holders.ContainsKey(tokenOrPosition);
        return isGranted ? state.WithResult(number: tokenOrPosition) : state.WithResult(CoordinationOutcome.Waiting);
    }

    /// <summary>Gets the size that <see cref="CoordinationLimits.MaxBytes"/> limits when a lease or a lock is added.</summary>
    private static int LimitedBytes(CoordinationState state) => state.IsLarge ? state.Locks.Bytes : state.Bytes;

    /// <summary>Builds the state after locks or leases have ended, and removes the store entries that were bound to them.</summary>
    private static CoordinationState WithEndedLocks(CoordinationState state, LockTable locks, long version, List<long> ended)
    {
        var store = state.Store;
        version++;
        foreach (var number in ended)
        {
            store = store.RemoveBoundTo(number, version);
        }

        return state with { Version = version, Locks = locks, Store = store };
    }
}
