using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>What the coordinator counts, with a clock that the test sets.</summary>
public sealed class LockStoreMaintenanceTests
{
    private const long Floor = 1L << 40;
    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(10);

    private readonly LockStoreMaintenance _counts = new(static () => Floor);
    private CoordinationState _state = CoordinationState.Empty;
    private Instant _now = Instant.Zero + TimeSpan.FromHours(1);

    public LockStoreMaintenanceTests() => _counts.OnBecameCoordinator(_now, metadata: null);

    [Fact]
    public void Lease_ends_after_its_full_time_without_a_renewal()
    {
        var (silent, renewed) = (Open(1), Open(2));
        Look(5);
        Receive(new RenewLease(renewed));

        Look(4.7);
        Assert.Equal(2, _state.Locks.Leases.Count);
        Look(0.7);
        Assert.Equal([renewed], _state.Locks.Leases.Keys);
        Assert.Null(_state.FindLease(silent));
        Look(5);
        Assert.Empty(_state.Locks.Leases);
    }

    [Fact]
    public void Stored_lease_with_the_longest_duration_stays()
    {
        var lease = Open(1);
        var leases = _state.Locks.Leases.SetItem(lease, _state.Locks.Leases[lease] with { Duration = TimeSpan.MaxValue });
        var timers = new LeaseTimers();
        timers.Restart(_now);
        timers.Advance(_now + LeaseTimers.Period);

        Assert.Empty(timers.FindExpired(leases));
    }

    [Fact]
    public void New_coordinator_without_a_note_gives_each_lease_its_full_time()
    {
        Open(1);
        Look(9);
        _counts.OnBecameCoordinator(_now, metadata: null);

        Look(9.7);
        Assert.Single(_state.Locks.Leases);
        Look(0.6);
        Assert.Empty(_state.Locks.Leases);
    }

    [Fact]
    public void New_coordinator_continues_the_timers_in_the_note()
    {
        var (_, renewed) = (Open(1), Open(2));
        Look(6);
        Receive(new RenewLease(renewed));
        HandOver(secondsWithoutCoordinator: 20);

        Look(3.3);
        Assert.Equal(2, _state.Locks.Leases.Count);
        Look(0.4);
        Assert.Equal([renewed], _state.Locks.Leases.Keys);
        Look(5.6);
        Assert.Single(_state.Locks.Leases);
    }

    [Theory]
    [InlineData(new byte[] { 0x08 })]
    [InlineData(new byte[] { 0x18, 0x01, 0x20, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f })]
    public void Malformed_note_is_ignored(byte[] note)
    {
        Open(1);
        _counts.OnBecameCoordinator(_now, new RoundMetadata(note, TimeSpan.Zero));

        Look(9.7);
        Assert.Single(_state.Locks.Leases);
    }

    [Fact]
    public void Gap_in_the_ticks_is_added_to_all_leases()
    {
        Open(1);
        Look(5);

        Pause(20);
        Look(4.3);
        Assert.Single(_state.Locks.Leases);
        Look(0.4);
        Assert.Empty(_state.Locks.Leases);
    }

    [Fact]
    public void Lifetime_of_an_entry_starts_when_it_is_written()
    {
        Look(500);
        Set("first", 5);
        Look(4.9);
        Set("second", 5);

        Look(0.4);
        Assert.Equal(["second"], _state.List("").Select(entry => entry.Key));
        Look(4.4);
        Assert.Single(_state.List(""));
        Look(0.6);
        Assert.Empty(_state.List(""));
    }

    [Fact]
    public void Pause_of_the_coordinator_neither_shortens_nor_extends_the_life_of_an_entry()
    {
        Set("a", 25);
        Look(1);
        Pause(20);

        Look(3.9);
        Assert.Single(_state.List(""));
        Look(0.3);
        Assert.Empty(_state.List(""));
    }

    [Fact]
    public void New_coordinator_counts_the_time_without_a_coordinator_for_entries()
    {
        Set("a", 20);
        HandOver(secondsWithoutCoordinator: 16);

        Look(3.9);
        Assert.Single(_state.List(""));
        Look(0.3);
        Assert.Empty(_state.List(""));
    }

    [Fact]
    public void New_coordinator_without_a_note_continues_the_committed_clock()
    {
        Set("a", 200);
        Look(150.9);
        _counts.OnBecameCoordinator(_now, metadata: null);

        Look(49);
        Assert.Single(_state.List(""));
        Look(1.4);
        Assert.Empty(_state.List(""));
    }

    [Fact]
    public void Commit_of_the_clock_notifies_no_watcher()
    {
        Apply(new SetWatching(Open(1), Watches: true));
        Set("a", 200);
        _counts.OnChosen(_now, _state);
        _counts.Events.Clear();
        var clock = _state.Clock;

        Look(2);
        _counts.OnChosen(_now, _state);

        Assert.True(_state.Clock > clock);
        Assert.Empty(_counts.Events);
    }

    [Fact]
    public void Pause_of_a_successor_continues_with_a_note_and_ends_above_the_floor()
    {
        var lost = CoordinationState.Empty with { LocalLeaseTime = TimeSpan.FromSeconds(2) }; // other nodes may use the default
        _state = (CoordinationState)CoordinationState.Empty.Apply(lost.CreateSuccessorChange(7).Span, out _);
        Look(8);
        HandOver(secondsWithoutCoordinator: 0);

        Look(1.9);
        Assert.True(_state.Locks.IsPaused);
        Look(0.3);
        Assert.False(_state.Locks.IsPaused);
        Assert.True(_state.Version > Floor);
    }

    [Fact]
    public void Successor_grants_locks_after_a_lease_time_with_one_coordinator()
    {
        _state = (CoordinationState)CoordinationState.Empty.Apply(CoordinationState.Empty.CreateSuccessorChange(7).Span, out _);
        _counts.OnBecameCoordinator(_now, metadata: null);
        Look(8);
        _counts.OnBecameCoordinator(_now, metadata: null);

        Look(9.7);
        Assert.True(_state.Locks.IsPaused);
        Look(0.6);
        Assert.False(_state.Locks.IsPaused);
    }

    [Fact]
    public void Only_nodes_that_wait_or_watch_get_events()
    {
        var (a, b, watcher) = (Open(1), Open(2), Open(3));
        Apply(new RequestLock(a, 1, "x", LockSharing.Exclusive, Waits: true));
        Apply(new RequestLock(b, 4, "x", LockSharing.Exclusive, Waits: true));
        _counts.OnChosen(_now, _state);
        Assert.Equal([Node(1), Node(2), Node(3), Node(1)], _counts.Events.Select(item => item.To)); // the notifications of an earlier coordinator are not known
        Assert.Equal((a, 1L), (_counts.Events[^1].Event.Lease, _counts.Events[^1].Event.Request));
        _counts.Events.Clear();

        Apply(new ReleaseLock(a, 1));
        _counts.OnChosen(_now, _state);
        var (to, news) = Assert.Single(_counts.Events);
        Assert.Equal((Node(2), b, 4L, _state.FindLock("x")!.Holders.Keys.Single()), (to, news.Lease, news.Request, news.Token));
        _counts.Events.Clear();

        Apply(new SetWatching(watcher, Watches: true));
        Set("a", 0);
        _counts.OnChosen(_now, _state);
        Assert.Equal((Node(3), new CoordinationEvent(0, 0, 0, _state.Version)), Assert.Single(_counts.Events));
        _counts.Events.Clear();

        Apply(new RequestLock(a, 2, "free", LockSharing.Exclusive, Waits: true));
        Apply(new SetWatching(watcher, Watches: false));
        _counts.OnChosen(_now, _state);
        Assert.Empty(_counts.Events); // the answer contains the grant
    }

    [Fact]
    public void Watching_nodes_get_one_event_for_changes_that_follow_each_other_closely()
    {
        Apply(new SetWatching(Open(1), Watches: true));
        _counts.OnChosen(_now, _state);
        _counts.Events.Clear();
        for (var i = 0; i < 100; i++)
        {
            Set("a", 0);
            _counts.OnChosen(_now, _state);
        }

        Assert.Single(_counts.Events);
        _counts.Events.Clear();
        Look(0.02);
        Assert.Equal(_state.Version, Assert.Single(_counts.Events).Event.Version);
    }

    [Fact]
    public void Coordinator_looks_at_no_clock_while_nothing_is_to_be_counted()
    {
        Set("a", 0);
        _counts.OnChosen(_now, _state);
        Assert.Equal(Instant.Never, _counts.NextDeadline);

        Open(1);
        _counts.OnChosen(_now, _state);
        Assert.Equal(_now + LeaseTimers.Period, _counts.NextDeadline);
    }

    [Fact]
    public void State_without_leases_and_times_needs_no_coordinator()
    {
        Set("a", 0);
        Assert.Null(_counts.CoordinatorTimeout(_state));
        Open(1);
        Assert.NotNull(_counts.CoordinatorTimeout(_state));
    }

    private static NodeInstance Node(int number) => new(new NodeId(new UInt128(0, (ulong)number)), 1);

    private long Open(int node) => Apply(new OpenLease(Node(node), LeaseTime, "")).Number;

    private void Set(string key, double timeToLive)
    {
        Receive(new WriteStore([], [new SetEntry(key, PayloadKind.Text, default, TimeSpan.FromSeconds(timeToLive))]));
        Round(new WriteStore([], [new SetEntry(key, PayloadKind.Text, default, TimeSpan.FromSeconds(timeToLive))]));
    }

    private void Receive(CoordinationChange change) => _counts.OnChangeReceived(_now, new Change(default, 0, OperationFormat.Encode(change)));

    /// <summary>Lets time pass, with a look at it as often as the coordinator wants.</summary>
    private void Look(double seconds)
    {
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end;)
        {
            _now = Instant.Min(end, _counts.NextDeadline);
            Round();
        }
    }

    private void HandOver(double secondsWithoutCoordinator)
    {
        var note = new RoundMetadata(_counts.CreateRoundMetadata(_now), TimeSpan.FromSeconds(secondsWithoutCoordinator));
        _now += note.Age;
        _counts.OnBecameCoordinator(_now, note);
    }

    private void Pause(double seconds)
    {
        _now += TimeSpan.FromSeconds(seconds);
        Round();
    }

    private void Round(CoordinationChange? change = null)
    {
        if (_counts.GetDueChange(_now, _state) is { IsEmpty: false } upkeep)
        {
            _state = (CoordinationState)_state.Apply(upkeep.Span, out _);
        }

        if (change is not null)
        {
            Apply(change);
        }
    }

    private CoordinationResult Apply(CoordinationChange change)
    {
        _state = _state.Apply(change, out var result);
        return result;
    }
}
