using System.Collections.Immutable;
using Gossip.Agreement;

namespace Gossip.Coordination;

/// <summary>
/// The timers of the coordinator. The coordinator is the node that proposes changes to the register (the agreed state of the locks and the store). The timers
/// end leases that are not renewed, and remove entries whose time to live has passed. A register that replaces a lost one grants no locks at first, and the
/// timers also end that pause. Does no I/O and reads no clock.
/// </summary>
/// <remarks>
/// A lease always expires for its holder first. The holder measures the lease from when it sent its last confirmed renewal. The coordinator measures it from
/// when the last renewal arrived, which is later. A new coordinator restarts every lease's timer when it takes over. The takeover also comes after the holder
/// sent its renewal, because a majority accepted that renewal before promising the new coordinator's ballot.
/// </remarks>
internal sealed class LeaseTimers : IRegisterMaintenance
{
    /// <summary>The interval at which the coordinator checks the time.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The longest normal gap between two checks. A longer gap means that the process was paused. Unread renewals may then be waiting in its socket buffers, so
    /// the lease timers restart, and the gap does not count as elapsed time.
    /// </summary>
    public static readonly TimeSpan LongestGap = TimeSpan.FromMilliseconds(600);

    /// <summary>
    /// The largest number of grant notifications that a new coordinator sends again. Nodes learn of any remaining grants from the replies to their next
    /// renewals.
    /// </summary>
    private const int MaxResentGrants = 1000;

    /// <summary>
    /// How often the register's clock is committed while there are entries with a time to live. A new coordinator continues from the last committed time.
    /// </summary>
    private static readonly TimeSpan ClockPeriod = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long voters go without seeing a consensus round before they check that there is still a coordinator. A shorter lease lowers it to its duration.
    /// </summary>
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The timeout that replaces <see cref="RoundTimeout"/> while a node is waiting for a lock. It is short because a new coordinator restarts all lease
    /// timers. Each second without a coordinator therefore delays the takeover of a dead holder's lock. Gossip would take several seconds to detect that the
    /// coordinator's machine has failed. The short timeout costs two rounds a second.
    /// </summary>
    private static readonly TimeSpan ContendedRoundTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The minimum interval between two change notifications to a watching node. Without it, a busy store would send a notification for every round.
    /// </summary>
    private static readonly TimeSpan MinNotificationInterval = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<long, long> _renewedAt = [];
    private readonly List<(NodeInstance To, CoordinationEvent Event)> _events = [];
    private long _checkedAt;
    private long _scannedAt;
    private long _pausedSince;
    private long _clockAt;
    private TimeSpan? _clock;
    private bool _isClockUpdateRequested;
    private bool _isIdle;
    private long? _notifiedVersion;
    private long _watchersNotifiedAt;
    private CoordinationState? _pendingNotifications;

    /// <summary>
    /// The notifications to send to waiting and watching nodes. After each call to the agreement engine, the owner of this object sends them and clears the
    /// list.
    /// </summary>
    public List<(NodeInstance To, CoordinationEvent Event)> Events => _events;

    public long NextDeadline =>
        Math.Min(
            _isIdle ? long.MaxValue : _checkedAt + Period.Ticks,
            _pendingNotifications is null ? long.MaxValue : _watchersNotifiedAt + MinNotificationInterval.Ticks);

    public void OnBecameCoordinator(long now)
    {
        (_checkedAt, _scannedAt, _pausedSince, _clock, _notifiedVersion, _pendingNotifications, _isIdle) = (now, 0, now, null, null, null, false);
        _renewedAt.Clear();
    }

    public void OnTick(long now)
    {
        var gap = now - _checkedAt;
        _checkedAt = now;
        if (gap > LongestGap.Ticks)
        {
            _renewedAt.Clear();
            _pausedSince = now;
            _clockAt += gap;
        }

        NotifyWatchers(now);
    }

    public void OnChangeReceived(long now, Change change)
    {
        if (OperationFormat.ReadHeader(change.Body.Span, out var hasTimeToLive) is > 0 and var lease)
        {
            _renewedAt[lease] = now;
        }

        _isClockUpdateRequested |= hasTimeToLive;
    }

    public ReadOnlyMemory<byte> GetDueChange(long now, IRegisterState state)
    {
        OnTick(now);
        var coordinationState = (CoordinationState)state;
        if (_clock is null)
        {
            (_clock, _clockAt) = (coordinationState.Clock, now);
        }

        var clock = _clock.Value + TimeSpan.FromTicks(now - _clockAt);
        var expired = now - _scannedAt >= Period.Ticks ? FindExpiredLeases(now, coordinationState) : [];
        var endsPause = coordinationState.Pause > TimeSpan.Zero && now - _pausedSince >= coordinationState.Pause.Ticks;
        var isClockDue = _isClockUpdateRequested
            || (!coordinationState.Store.Expiring.IsEmpty
                && (coordinationState.Store.Expiring[0].Number <= clock.Ticks || clock - coordinationState.Clock >= ClockPeriod));
        if (expired.IsEmpty && !endsPause && !isClockDue)
        {
            return default;
        }

        _isClockUpdateRequested = false;
        return OperationFormat.Encode(new AdvanceTime(expired, clock, endsPause));
    }

    public void OnChosen(long now, IRegisterState state)
    {
        var (coordinationState, previousVersion) = ((CoordinationState)state, _notifiedVersion);
        _notifiedVersion = coordinationState.Version;
        _isIdle = IsIdle(coordinationState);
        if (previousVersion is null)
        {
            // This coordinator does not know which notifications the previous one sent, so it notifies all nodes with a lease, and announces granted locks
            // again.
            _events.AddRange(coordinationState.Locks.Leases.Values.Select(lease => (lease.Owner, new CoordinationEvent(0, 0, 0, coordinationState.Version))));
            NotifyHolders(coordinationState, coordinationState.Locks.GrantsSince(0).Take(MaxResentGrants));
            return;
        }

        if (previousVersion == coordinationState.Version)
        {
            return;
        }

        NotifyHolders(coordinationState, coordinationState.Locks.GrantsSince(previousVersion.Value).Where(static grant => grant.HasWaited));
        _pendingNotifications = coordinationState.Locks.Watching.IsEmpty ? null : coordinationState;
        NotifyWatchers(now);
    }

    public TimeSpan? CoordinatorTimeout(IRegisterState state)
    {
        var coordinationState = (CoordinationState)state;
        return IsIdle(coordinationState) ? null
            : coordinationState.Locks.HasWaiting ? ContendedRoundTimeout
            : coordinationState.Locks.Leases.Values.Select(static lease => lease.Duration).Append(RoundTimeout).Min();
    }

    private static bool IsIdle(CoordinationState state) => state is { Locks.Leases.IsEmpty: true, Store.Expiring.IsEmpty: true, Pause.Ticks: 0 };

    private void NotifyHolders(CoordinationState state, IEnumerable<LockGrant> grants) => _events.AddRange(grants.Select(grant =>
        (state.Locks.Leases[grant.Lease].Owner, new CoordinationEvent(grant.Lease, grant.Request, grant.Token, state.Version))));

    private void NotifyWatchers(long now)
    {
        if (_pendingNotifications is { } state && now - _watchersNotifiedAt >= MinNotificationInterval.Ticks)
        {
            (_pendingNotifications, _watchersNotifiedAt) = (null, now);
            _events.AddRange(state.Locks.Watching.Select(lease => (state.Locks.Leases[lease].Owner, new CoordinationEvent(0, 0, 0, state.Version))));
        }
    }

    /// <summary>Finds the expired leases. The timer of a lease that is seen for the first time starts now.</summary>
    private ImmutableArray<long> FindExpiredLeases(long now, CoordinationState state)
    {
        _scannedAt = now;
        var leases = state.Locks.Leases;
        var expired = ImmutableArray.CreateBuilder<long>();
        foreach (var (number, lease) in leases)
        {
            if (!_renewedAt.TryAdd(number, now) && now - _renewedAt[number] >= lease.Duration.Ticks)
            {
                expired.Add(number);
            }
        }

        if (_renewedAt.Count > leases.Count)
        {
            foreach (var number in _renewedAt.Keys.Where(number => !leases.ContainsKey(number)).ToList())
            {
                _renewedAt.Remove(number);
            }
        }

        return expired.ToImmutable();
    }
}
