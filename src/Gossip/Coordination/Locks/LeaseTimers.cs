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
/// when the last renewal arrived, which is later. A new coordinator continues the timers in the <see cref="TimersNote"/> of the latest round, which covers
/// all confirmed renewals. It restarts all other timers. That is safe too, because a majority accepted each confirmed renewal before promising the new ballot.
/// </remarks>
/// <param name="getFloor">Gets the <see cref="CoordinationChange.Floor"/>, above which a successor's fencing tokens begin.</param>
/// <param name="mayMarkWrites">See <see cref="EvictionRule.IsKnownToVoters"/>. Default: always.</param>
internal sealed class LeaseTimers(Func<long> getFloor, Func<bool>? mayMarkWrites = null) : IRegisterMaintenance
{
    /// <summary>The interval at which the coordinator checks the time.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The longest normal gap between two checks. A longer gap means that the process was paused, or that there was no coordinator. Renewals could not be
    /// processed meanwhile, so the rest of the gap is added to all leases.
    /// </summary>
    public static readonly TimeSpan LongestGap = TimeSpan.FromMilliseconds(600);

    /// <summary>
    /// The largest number of grant notifications that a new coordinator sends again. Nodes learn of any remaining grants from the replies to their next
    /// renewals.
    /// </summary>
    private const int MaxResentGrants = 1000;

    /// <summary>A size that no encoded renewal exceeds.</summary>
    private const int MaxRenewalBytes = 64;

    /// <summary>The largest number of leases in a note. It keeps the messages of a round small, and names the leases that are silent longest.</summary>
    private const int MaxNotedLeases = 32;

    /// <summary>
    /// How often the register's clock is committed while there are entries with a time to live. A new coordinator that gets no note continues from the last
    /// committed time.
    /// </summary>
    private static readonly TimeSpan ClockPeriod = TimeSpan.FromSeconds(1);

    /// <summary>The timeout that replaces <see cref="RoundTimeout"/> while rounds are due every <see cref="ClockPeriod"/>.</summary>
    private static readonly TimeSpan ClockRoundTimeout = ClockPeriod + (2 * Period);

    /// <summary>An entry expires soon if the voters might not replace a failed coordinator by then, with <see cref="ClockRoundTimeout"/>.</summary>
    private static readonly TimeSpan ExpiresSoon = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long voters go without seeing a consensus round before they check that there is still a coordinator. A shorter lease lowers it to its duration.
    /// </summary>
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The timeout that replaces <see cref="RoundTimeout"/> while a node is waiting for a lock, or an entry expires soon. Each second without a coordinator
    /// can delay both. Gossip would take several seconds to detect that the coordinator's machine has failed. The short timeout costs two rounds a second.
    /// </summary>
    private static readonly TimeSpan ContendedRoundTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The minimum interval between two change notifications to a watching node. Without it, a busy store would send a notification for every round.
    /// </summary>
    private static readonly TimeSpan MinNotificationInterval = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<long, long> _renewedAt = [];
    private readonly List<(NodeInstance To, CoordinationEvent Event)> _events = [];
    private long[] _notedLeases = [];
    private long _checkedAt;

    /// <summary>The time that counts towards leases, which leaves out long gaps. The renewals and the next two fields are measured in it.</summary>
    private long _counted;
    private long _scanAt;
    private long _pausedSince;

    /// <summary>The difference between the register's clock and this node's monotonic clock.</summary>
    private long _clockOffset;
    private bool _isPaused;
    private bool _isClockUpdateRequested;
    private bool _isIdle;
    private CoordinationState? _chosen;
    private long _watchersNotifiedAt;

    /// <summary>The state that the watching nodes were last notified of, while they have not been notified of a later one.</summary>
    private CoordinationState? _notified;

    /// <summary>What the watching nodes watch.</summary>
    public WatchFilter Filter { get; } = new();

    /// <summary>
    /// The notifications to send to waiting and watching nodes. After each call to the agreement engine, the owner of this object sends them and clears the
    /// list.
    /// </summary>
    public List<(NodeInstance To, CoordinationEvent Event)> Events => _events;

    public long NextDeadline =>
        Math.Min(
            _isIdle ? long.MaxValue : _checkedAt + (_scanAt > _counted ? _scanAt - _counted : Period.Ticks),
            _notified is null ? long.MaxValue : _watchersNotifiedAt + MinNotificationInterval.Ticks);

    public void OnBecameCoordinator(long now, RoundNote? note)
    {
        (_checkedAt, _scanAt, _pausedSince, _clockOffset) = (now, _counted, _counted, -now);
        (_chosen, _notified, _isIdle, _notedLeases) = (null, null, false, []);
        _renewedAt.Clear();
        if (note is not { Age.Ticks: <= TimersNote.MaxTicks } || TimersNote.Read(note.Body.Span) is not { } timers)
        {
            return;
        }

        var notedAt = _counted - Math.Min(note.Age.Ticks, LongestGap.Ticks);
        _pausedSince = notedAt - timers.Paused.Ticks;
        _clockOffset += (timers.Clock + note.Age).Ticks;
        foreach (var (lease, silence) in timers.Silences)
        {
            _renewedAt[lease] = notedAt - silence.Ticks;
        }
    }

    public void OnReplaced() => (_chosen, _notified) = (null, null);

    public ReadOnlyMemory<byte> CreateNote(long now) => _isIdle ? default : new TimersNote(
        TimeSpan.FromTicks(now + _clockOffset),
        TimeSpan.FromTicks(_isPaused ? _counted - _pausedSince : 0),
        [.. _notedLeases.Select(lease => (lease, TimeSpan.FromTicks(_counted - _renewedAt[lease])))]).Encode();

    public void OnTick(long now)
    {
        Count(now);
        NotifyWatchers(now);
    }

    public bool IsUrgent(Change change) => change.Body.Length <= MaxRenewalBytes && OperationFormat.ReadHeader(change.Body.Span, out _) > 0;

    public void OnChangeReceived(long now, Change change)
    {
        if (OperationFormat.ReadHeader(change.Body.Span, out var hasTimeToLive) is > 0 and var lease)
        {
            Count(now);
            _renewedAt[lease] = _counted;
        }

        _isClockUpdateRequested |= hasTimeToLive;
    }

    public ReadOnlyMemory<byte> Amend(ReadOnlyMemory<byte> change, IRegisterState state) => EvictionRule.Mark(change, (CoordinationState)state, mayMarkWrites);

    public ReadOnlyMemory<byte> GetDueChange(long now, IRegisterState state)
    {
        OnTick(now);
        var coordinationState = (CoordinationState)state;
        _clockOffset = Math.Max(_clockOffset, coordinationState.Clock.Ticks - now);
        _isPaused = coordinationState.Pause > TimeSpan.Zero;
        var clock = TimeSpan.FromTicks(now + _clockOffset);
        var expired = _counted >= _scanAt || _renewedAt.Count != coordinationState.Locks.Leases.Count ? ScanLeases(coordinationState) : [];
        var endsPause = _isPaused && _counted - _pausedSince >= coordinationState.Pause.Ticks;
        var isClockDue = _isClockUpdateRequested
            || (!coordinationState.Store.Expiring.IsEmpty
                && (coordinationState.Store.Expiring[0].Number <= clock.Ticks || clock - coordinationState.Clock >= ClockPeriod));
        if (expired.IsEmpty && !endsPause && !isClockDue)
        {
            return default;
        }

        (_isClockUpdateRequested, _isIdle) = (false, false);
        return OperationFormat.Encode(new AdvanceTime(expired, clock, endsPause) { Floor = endsPause ? getFloor() : 0 });
    }

    public void OnChosen(long now, IRegisterState state)
    {
        var (coordinationState, previous) = ((CoordinationState)state, _chosen);
        _chosen = coordinationState;
        _isIdle = IsIdle(coordinationState);
        if (previous is null)
        {
            // This coordinator does not know which notifications the previous one sent, so it notifies all nodes with a lease, and announces granted locks
            // again.
            _events.AddRange(coordinationState.Locks.Leases.Values.Select(lease => (lease.Owner, new CoordinationEvent(0, 0, 0, coordinationState.Version))));
            NotifyHolders(coordinationState, coordinationState.Locks.GrantsSince(0).Take(MaxResentGrants));
            return;
        }

        if (previous.Version == coordinationState.Version
            || (ReferenceEquals(previous.Locks, coordinationState.Locks) && ReferenceEquals(previous.Store, coordinationState.Store)))
        {
            return; // at most the clock has advanced
        }

        NotifyHolders(coordinationState, coordinationState.Locks.GrantsSince(previous.Version).Where(static grant => grant.HasWaited));
        _notified = coordinationState.Locks.Watching.IsEmpty ? null : _notified ?? previous;
        NotifyWatchers(now);
    }

    public TimeSpan? CoordinatorTimeout(IRegisterState state) => (CoordinationState)state switch
    {
        var idle when IsIdle(idle) => null,
        { Locks.HasWaiting: true } => ContendedRoundTimeout,
        { Store.Expiring: [var first, ..], Clock: var clock } => first.Number <= (clock + ExpiresSoon).Ticks ? ContendedRoundTimeout : ClockRoundTimeout,
        var other => other.Locks.Leases.Values.Select(static lease => lease.Duration).Append(RoundTimeout).Min(),
    };

    private void Count(long now) => (_counted, _checkedAt) = (_counted + Math.Min(now - _checkedAt, LongestGap.Ticks), now);

    private static bool IsIdle(CoordinationState state) => state is { Locks.Leases.IsEmpty: true, Store.Expiring.IsEmpty: true, Pause.Ticks: 0 };

    private void NotifyHolders(CoordinationState state, IEnumerable<LockGrant> grants) => _events.AddRange(grants.Select(grant =>
        (state.Locks.Leases[grant.Lease].Owner, new CoordinationEvent(grant.Lease, grant.Request, grant.Token, state.Version))));

    private void NotifyWatchers(long now)
    {
        if (_notified is { } before && _chosen is { } state && now - _watchersNotifiedAt >= MinNotificationInterval.Ticks)
        {
            var nodes = Filter.Select(now, state.Locks.Watching.Select(lease => state.Locks.Leases[lease].Owner), before, state);
            (_notified, _watchersNotifiedAt) = (null, now);
            _events.AddRange(nodes.Select(node => (node, new CoordinationEvent(0, 0, 0, state.Version))));
        }
    }

    /// <summary>Finds the expired leases, and those for the note. The timer of a lease that is seen for the first time starts now.</summary>
    private ImmutableArray<long> ScanLeases(CoordinationState state)
    {
        var leases = state.Locks.Leases;
        var expired = ImmutableArray.CreateBuilder<long>();
        _scanAt = _counted + Period.Ticks;
        foreach (var (number, lease) in leases)
        {
            _renewedAt.TryAdd(number, _counted);
            var expiry = _renewedAt[number] + lease.Duration.Ticks;
            if (expiry <= _counted)
            {
                expired.Add(number);
            }
            else
            {
                _scanAt = Math.Min(_scanAt, expiry);
            }
        }

        if (_renewedAt.Count > leases.Count)
        {
            foreach (var number in _renewedAt.Keys.Where(number => !leases.ContainsKey(number)).ToList())
            {
                _renewedAt.Remove(number);
            }
        }

        _notedLeases = [.. leases.Keys.OrderBy(number => _renewedAt[number]).Take(MaxNotedLeases)];
        return expired.ToImmutable();
    }
}
