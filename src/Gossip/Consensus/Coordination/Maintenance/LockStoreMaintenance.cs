using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// The work that only the coordinator (the node that proposes changes) does for the lock store. The agreed state reads no clock, so the coordinator measures
/// time (<see cref="LeaseTimers"/>, <see cref="ExpiryClock"/>) and proposes it as an <see cref="AdvanceTime"/>. It also tells other nodes of committed
/// changes (<see cref="ChangeNotifier"/>). Does no I/O and reads no clock.
/// </summary>
/// <param name="getFloor">Gets the <see cref="CoordinationChange.Floor"/>, above which a successor's fencing tokens begin.</param>
internal sealed class LockStoreMaintenance(Func<long> getFloor) : IRegisterMaintenance
{
    /// <summary>A size that no encoded renewal exceeds.</summary>
    private const int MaxRenewalBytes = 64;

    /// <summary>The timeout that replaces <see cref="RoundTimeout"/> while rounds are due every <see cref="ExpiryClock.CommitPeriod"/>.</summary>
    private static readonly TimeSpan ClockRoundTimeout = ExpiryClock.CommitPeriod + (2 * LeaseTimers.Period);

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

    private readonly LeaseTimers _leases = new();
    private readonly ExpiryClock _clock = new();
    private readonly ChangeNotifier _notifier = new();
    private bool _isPaused;

    /// <summary>Whether this coordinator has got no timer snapshot, and has not yet looked how long the voters were down.</summary>
    private bool _mayFollowOutage;

    /// <summary>Whether nothing in the state can expire, so that the coordinator needs neither ticks nor timer snapshots.</summary>
    private bool _isIdle;

    /// <summary>When this node opened the store, as a <see cref="CoordinationChange.Floor"/>.</summary>
    public long StartedAt { get; } = getFloor();

    /// <inheritdoc cref="ChangeNotifier.Filter"/>
    public WatchFilter Filter => _notifier.Filter;

    /// <inheritdoc cref="ChangeNotifier.Events"/>
    public List<(NodeInstance To, CoordinationEvent Event)> Events => _notifier.Events;

    public Instant NextDeadline => _isIdle ? _notifier.NextDeadline : Instant.Min(_leases.NextDeadline, _notifier.NextDeadline);

    public void OnBecameCoordinator(Instant now, RoundMetadata? metadata)
    {
        _isIdle = false;
        _notifier.Reset();
        _leases.Restart(now);
        _clock.Set(now, TimeSpan.Zero);
        _mayFollowOutage = metadata is null;
        if (metadata is { Age.Ticks: <= TimerSnapshot.MaxTicks } && TimerSnapshot.Read(metadata.Body.Span) is { } timers)
        {
            _leases.ContinueFrom(timers, metadata.Age);
            _clock.Set(now, timers.Clock + metadata.Age);
        }
    }

    public void OnReplaced() => _notifier.Reset();

    public ReadOnlyMemory<byte> CreateRoundMetadata(Instant now)
    {
        if (_isIdle)
        {
            return default;
        }

        var paused = _isPaused ? _leases.PauseElapsed : TimeSpan.Zero;
        return new TimerSnapshot(_clock.Read(now), paused, _leases.ListSilences()).Encode();
    }

    public void OnTick(Instant now)
    {
        _leases.Advance(now);
        _notifier.NotifyWatchersIfDue(now);
    }

    /// <summary>Whether a change is a lease renewal. Renewals overtake writes, so that load cannot cost a lock.</summary>
    public bool IsUrgent(Change change) => change.Body.Length <= MaxRenewalBytes && OperationFormat.ReadHeader(change.Body.Span, out _) > 0;

    public void OnChangeReceived(Instant now, Change change)
    {
        var renewedLease = OperationFormat.ReadHeader(change.Body.Span, out var hasTimeToLive);
        if (renewedLease > 0)
        {
            _leases.OnRenewalReceived(now, renewedLease);
        }

        if (hasTimeToLive)
        {
            _clock.RequestCommit(); // a time to live counts from the committed clock, so a lagging clock would expire the entry early
        }
    }

    public ReadOnlyMemory<byte> GetDueChange(Instant now, IRegisterState state)
    {
        OnTick(now);
        var current = (CoordinationState)state;
        _clock.CatchUp(now, current.Clock + TakeOutage(current));
        _isPaused = current.Pause > TimeSpan.Zero;
        var expired = _leases.FindExpired(current.Locks.Leases);
        var endsPause = _isPaused && _leases.PauseElapsed >= current.Pause;
        if (expired.IsEmpty && !endsPause && !_clock.IsCommitDue(now, current))
        {
            return current.IsLarge ? default : OperationFormat.Encode(new EnlargeStore { Floor = getFloor() });
        }

        _clock.OnCommitProposed();
        _isIdle = false;
        var datesClock = current is { IsLarge: true, Locks.IsPaused: false }; // during the pause, a floor would raise the version each time
        return OperationFormat.Encode(new AdvanceTime(expired, _clock.Read(now), endsPause) { Floor = endsPause || datesClock ? getFloor() : 0 });
    }

    public void OnChosen(Instant now, IRegisterState state)
    {
        var chosen = (CoordinationState)state;
        _isIdle = IsIdle(chosen);
        _notifier.OnChosen(now, chosen);
    }

    public TimeSpan? CoordinatorTimeout(IRegisterState state) => (CoordinationState)state switch
    {
        var idle when IsIdle(idle) => null,
        { Locks.HasWaiting: true } => ContendedRoundTimeout,
        { Store.Expiring: [var first, ..], Clock: var clock } => first.Number <= (clock + ExpiresSoon).Ticks ? ContendedRoundTimeout : ClockRoundTimeout,
        var other => other.Locks.Leases.Values.Select(static lease => lease.Duration).Append(RoundTimeout).Min(),
    };

    /// <summary>Only the wall clock knows how long all voters were down. It counts for nothing else, so a jump while they run expires nothing.</summary>
    private TimeSpan TakeOutage(CoordinationState state)
    {
        var followsOutage = _mayFollowOutage && state.IsClockOlderThan(StartedAt);
        _mayFollowOutage = false;
        var micros = followsOutage ? Math.Clamp(getFloor() - state.ClockSetAt, 0, (long)GossipStore.MaxTimeToLive.TotalMicroseconds) : 0;
        return TimeSpan.FromMicroseconds(micros);
    }

    private static bool IsIdle(CoordinationState state) => state is { Locks.Leases.IsEmpty: true, Store.Expiring.IsEmpty: true, Pause.Ticks: 0 };
}
