using System.Collections.Immutable;
using Gossip.Agreement;

namespace Gossip.Coordination;

/// <summary>
/// Measures the times that only the coordinator can measure: of leases that are not renewed, of entries with a time to live, and of the pause after a
/// succession. Pure.
/// </summary>
/// <remarks>
/// The coordinator measures a lease from the arrival of its last renewal, and a new coordinator starts that measurement again. The holder measures from an
/// earlier moment: when it sent its last confirmed renewal. A majority accepted that renewal before it promised the ballot of the new coordinator.
/// </remarks>
internal sealed class LeaseTimers : IRegisterMaintenance
{
    /// <summary>The interval at which the coordinator checks the time.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// A longer time between two checks shows that the process was paused. Renewals may wait in its socket, so all measurements start again.
    /// </summary>
    public static readonly TimeSpan LongestGap = TimeSpan.FromMilliseconds(600);

    /// <summary>
    /// The largest number of grant notifications that a new coordinator sends again. Nodes learn of the other grants from the answers to their next
    /// renewals.
    /// </summary>
    private const int MaxRepeated = 1000;

    /// <summary>
    /// The interval at which the time of the register is stored while entries with a time to live exist. A new coordinator continues from there.
    /// </summary>
    private static readonly TimeSpan ClockPeriod = TimeSpan.FromMinutes(1);

    /// <summary>The time without a round after which voters check that there is a coordinator.</summary>
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Replaces <see cref="RoundTimeout"/> while a node waits for a lock. The shorter timeout costs two rounds a second. A new coordinator measures all
    /// leases again, so each second without a coordinator delays the takeover of a lock. Gossip needs several seconds to notice a machine that has failed.
    /// </summary>
    private static readonly TimeSpan ContendedRoundTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The shortest time between two messages about changes to a watching node. Without it, a busy store would send one for each round.
    /// </summary>
    private static readonly TimeSpan WatchPause = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<long, long> _renewed = [];
    private readonly List<(NodeInstance To, CoordinationEvent Event)> _events = [];
    private long _checkedAt;
    private long _scannedAt;
    private long _pausedSince;
    private long _clockAt;
    private TimeSpan? _clock;
    private bool _isClockWanted;
    private bool _isIdle;
    private long? _notifiedVersion;
    private long _watchersNotifiedAt;
    private CoordinationState? _pendingNotifications;

    /// <summary>The notifications for waiting nodes. The owner sends them after each call of the engine, and clears them.</summary>
    public List<(NodeInstance To, CoordinationEvent Event)> Events => _events;

    public long NextDeadline => Math.Min(_isIdle ? long.MaxValue : _checkedAt + Period.Ticks, _pendingNotifications is null ? long.MaxValue : _watchersNotifiedAt + WatchPause.Ticks);

    public void Begin(long now)
    {
        (_checkedAt, _scannedAt, _pausedSince, _clock, _notifiedVersion, _pendingNotifications, _isIdle) = (now, 0, now, null, null, null, false);
        _renewed.Clear();
    }

    public void OnTick(long now)
    {
        var gap = now - _checkedAt;
        _checkedAt = now;
        if (gap > LongestGap.Ticks)
        {
            _renewed.Clear();
            _pausedSince = now;
            _clockAt += gap;
        }

        NotifyWatchers(now);
    }

    public void Receive(long now, Change change)
    {
        if (OperationFormat.ReadHeader(change.Body.Span, out var isTimed) is > 0 and var lease)
        {
            _renewed[lease] = now;
        }

        _isClockWanted |= isTimed;
    }

    public ReadOnlyMemory<byte> Due(long now, IRegisterState state)
    {
        OnTick(now);
        var held = (CoordinationState)state;
        if (_clock is null)
        {
            (_clock, _clockAt) = (held.Clock, now);
        }

        var clock = _clock.Value + TimeSpan.FromTicks(now - _clockAt);
        var ended = now - _scannedAt >= Period.Ticks ? Scan(now, held) : [];
        var endsPause = held.Pause > TimeSpan.Zero && now - _pausedSince >= held.Pause.Ticks;
        var isClockDue = _isClockWanted || (!held.Store.Expiring.IsEmpty && (held.Store.Expiring[0].Number <= clock.Ticks || clock - held.Clock >= ClockPeriod));
        if (ended.IsEmpty && !endsPause && !isClockDue)
        {
            return default;
        }

        _isClockWanted = false;
        return OperationFormat.Encode(new AdvanceTime(ended, clock, endsPause));
    }

    public void OnChosen(long now, IRegisterState state)
    {
        var (held, reported) = ((CoordinationState)state, _notifiedVersion);
        _notifiedVersion = held.Version;
        _isIdle = IsIdle(held);
        if (reported is null)
        {
            // This coordinator does not know which notifications the previous one sent, so it notifies all nodes with a lease, and repeats grants.
            _events.AddRange(held.Locks.Leases.Values.Select(lease => (lease.Owner, new CoordinationEvent(0, 0, 0, held.Version))));
            NotifyHolders(held, held.Locks.GrantsSince(0).Take(MaxRepeated));
            return;
        }

        if (reported == held.Version)
        {
            return;
        }

        NotifyHolders(held, held.Locks.GrantsSince(reported.Value).Where(static grant => grant.HasWaited));
        _pendingNotifications = held.Locks.Watching.IsEmpty ? null : held;
        NotifyWatchers(now);
    }

    public TimeSpan? CoordinatorTimeout(IRegisterState state)
    {
        var held = (CoordinationState)state;
        return IsIdle(held) ? null : held.Locks.HasWaiting ? ContendedRoundTimeout : RoundTimeout;
    }

    private static bool IsIdle(CoordinationState state) => state is { Locks.Leases.IsEmpty: true, Store.Expiring.IsEmpty: true, Pause.Ticks: 0 };

    private void NotifyHolders(CoordinationState state, IEnumerable<LockGrant> grants) => _events.AddRange(grants.Select(grant =>
        (state.Locks.Leases[grant.Lease].Owner, new CoordinationEvent(grant.Lease, grant.Request, grant.Token, state.Version))));

    private void NotifyWatchers(long now)
    {
        if (_pendingNotifications is { } state && now - _watchersNotifiedAt >= WatchPause.Ticks)
        {
            (_pendingNotifications, _watchersNotifiedAt) = (null, now);
            _events.AddRange(state.Locks.Watching.Select(lease => (state.Locks.Leases[lease].Owner, new CoordinationEvent(0, 0, 0, state.Version))));
        }
    }

    /// <summary>Finds the expired leases. A lease that is seen for the first time gets its full duration.</summary>
    private ImmutableArray<long> Scan(long now, CoordinationState state)
    {
        _scannedAt = now;
        var leases = state.Locks.Leases;
        var ended = ImmutableArray.CreateBuilder<long>();
        foreach (var (number, lease) in leases)
        {
            if (!_renewed.TryAdd(number, now) && now - _renewed[number] >= lease.Time.Ticks)
            {
                ended.Add(number);
            }
        }

        if (_renewed.Count > leases.Count)
        {
            foreach (var number in _renewed.Keys.Where(number => !leases.ContainsKey(number)).ToList())
            {
                _renewed.Remove(number);
            }
        }

        return ended.ToImmutable();
    }
}
