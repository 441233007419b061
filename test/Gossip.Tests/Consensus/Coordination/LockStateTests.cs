using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Tests how the operations on leases and locks change <c>CoordinationState</c> and its <c>LockTable</c>.</summary>
public sealed class LockStateTests : CoordinationStateBench
{
    [Fact]
    public void Lock_goes_to_requests_in_order_of_arrival()
    {
        var (a, b, c) = (Open(1), Open(2), Open(3));

        Assert.Equal(CoordinationOutcome.Done, Request(a, 1, "x").Outcome);
        Assert.Equal(CoordinationOutcome.Waiting, Request(b, 1, "x").Outcome);
        Assert.Equal(CoordinationOutcome.Waiting, Request(c, 1, "x").Outcome);
        Release(a, 1);
        Assert.Equal([b], HoldersOf("x"));
        Release(b, 1);
        Assert.Equal([c], HoldersOf("x"));
        Release(c, 1);
        Assert.Null(State.FindLock("x"));
        Assert.Equal(SizeOfLeases(3), State.Locks.Bytes);
    }

    [Fact]
    public void Token_rises_with_each_grant()
    {
        var (a, b) = (Open(1), Open(2));
        var first = Request(a, 1, "x").Number;
        Request(b, 1, "x");
        Release(a, 1);
        var second = State.FindLock("x")!.Holders.Keys.Single();
        Release(b, 1);

        Assert.True(first < second);
        Assert.True(second < Request(a, 2, "x").Number);
    }

    [Fact]
    public void Repeated_request_gets_the_same_answer()
    {
        var (a, b) = (Open(1), Open(2));
        var token = Request(a, 1, "x").Number;
        Request(b, 1, "x");

        Assert.Equal((CoordinationOutcome.Done, token), (Request(a, 1, "x").Outcome, Request(a, 1, "x").Number));
        Assert.Equal(CoordinationOutcome.Waiting, Request(b, 1, "x").Outcome);
        Assert.Single(State.FindLock("x")!.Waiting);
    }

    [Fact]
    public void Request_that_does_not_wait_is_refused_while_the_lock_is_held()
    {
        var (a, b) = (Open(1), Open(2));
        Request(a, 1, "x");

        Assert.Equal(CoordinationOutcome.Refused, Request(b, 1, "x", waits: false).Outcome);
        Release(a, 1);
        Assert.Equal(CoordinationOutcome.Done, Request(b, 2, "x", waits: false).Outcome);
    }

    [Fact]
    public void Permits_limit_the_holders()
    {
        var leases = Enumerable.Range(1, 4).Select(Open).ToArray();
        foreach (var lease in leases)
        {
            Request(lease, 1, "x", new LockSharing(Permits: 3));
        }

        Assert.Equal(leases[..3], HoldersOf("x"));
        Assert.Equal(
            (CoordinationOutcome.PermitsMismatch, 3L),
            (Request(leases[0], 2, "x", new LockSharing(Permits: 2)).Outcome, Request(leases[0], 2, "x", new LockSharing(Permits: 2)).Number));
        Release(leases[1], 1);
        Assert.Equal([leases[0], leases[2], leases[3]], HoldersOf("x"));
    }

    [Fact]
    public void Shared_requests_behind_an_exclusive_one_wait()
    {
        var leases = Enumerable.Range(1, 4).Select(Open).ToArray();
        var shared = new LockSharing(IsShared: true);
        Request(leases[0], 1, "x", shared);
        Request(leases[1], 1, "x");
        Request(leases[2], 1, "x", shared);
        Request(leases[3], 1, "x", shared);

        Assert.Equal([leases[0]], HoldersOf("x"));
        Release(leases[0], 1);
        Assert.Equal([leases[1]], HoldersOf("x"));
        Release(leases[1], 1);
        Assert.Equal([leases[2], leases[3]], HoldersOf("x"));
    }

    [Fact]
    public void Release_can_name_the_next_holder()
    {
        var (a, b, c) = (Open(1), Open(2), Open(3));
        Request(a, 1, "x");
        Request(b, 1, "x");
        Request(c, 1, "x");

        Apply(new ReleaseLock(a, 1, Node(3).Id));

        Assert.Equal([c], HoldersOf("x"));
        Release(c, 1);
        Assert.Equal([b], HoldersOf("x"));
    }

    [Fact]
    public void Ended_lease_frees_its_locks_and_its_places()
    {
        var (a, b, c) = (Open(1), Open(2), Open(3));
        Request(a, 1, "x");
        Request(b, 1, "x");
        Request(b, 2, "y");
        Request(c, 1, "x");

        Apply(new AdvanceTime([a, b], TimeSpan.Zero, EndsPause: false));

        Assert.Equal([c], HoldersOf("x"));
        Assert.Null(State.FindLock("y"));
        Assert.Equal(CoordinationOutcome.Ended, Apply(new RenewLease(a)).Outcome);
        Assert.Equal(CoordinationOutcome.Ended, Request(a, 3, "x").Outcome);
    }

    [Fact]
    public void New_lease_of_a_process_ends_its_earlier_one()
    {
        var (first, other) = (Open(1), Open(2));
        Request(first, 1, "x");
        Request(other, 1, "x");

        var second = Open(1);

        Assert.Equal([other], HoldersOf("x"));
        Assert.Equal([other, second], State.Locks.Leases.Keys);
    }

    [Fact]
    public void Renewal_lists_the_locks_of_the_lease_and_changes_nothing()
    {
        var (a, b) = (Open(1), Open(2));
        var token = Request(a, 7, "x").Number;
        Request(b, 1, "y");
        Request(a, 8, "y");
        var before = State;

        var answer = Apply(new RenewLease(a));

        Assert.Same(before, State);
        Assert.Equal((token, 7L), (answer.HeldLocks.Single().Token, answer.HeldLocks.Single().Request));
    }

    [Fact]
    [Slow]
    public void Locks_are_limited_and_leave_no_trace_when_refused()
    {
        var lease = Open(1);
        var last = 0;
        while (Request(lease, ++last, $"{last}").Outcome == CoordinationOutcome.Done)
        {
        }

        Assert.Equal(CoordinationOutcome.Full, Request(lease, last, "y").Outcome);
        Assert.Null(State.FindLock("y"));
        Assert.InRange(State.Save().Length, 0, CoordinationLimits.MaxBytes);
    }

    [Fact]
    public void Successor_keeps_entries_ends_leases_and_pauses_before_grants()
    {
        var old = Open(1);
        var token = Request(old, 1, "x").Number;
        Set("stays", "1");
        Write([], new SetEntry("ends", PayloadKind.Text, default, BoundTo: token));
        var seen = State.Version + 100;

        State = (CoordinationState)CoordinationState.Empty.Apply(State.CreateSuccessorChange(seen).Span, out _);
        var lease = Open(2);

        Assert.Equal(["stays"], State.List("").Select(entry => entry.Key));
        Assert.Equal(CoordinationOutcome.Ended, Apply(new RenewLease(old)).Outcome);
        Assert.Equal(CoordinationOutcome.Refused, Request(lease, 1, "x", waits: false).Outcome);
        Assert.Equal(CoordinationOutcome.Waiting, Request(lease, 2, "x").Outcome);
        Assert.Equal(LeaseTime, State.Pause);
        Apply(new AdvanceTime([], TimeSpan.Zero, EndsPause: true));
        Assert.True(State.FindLock("x")!.Holders.Keys.Single() > seen);
    }

    [Fact]
    public void Successor_of_an_unknown_state_pauses_for_its_own_lease_time()
    {
        var empty = new CoordinationFormat(TimeSpan.FromSeconds(30)).Empty;

        var state = (CoordinationState)empty.Apply(empty.CreateSuccessorChange(7).Span, out _);

        Assert.Equal((TimeSpan.FromSeconds(30), true), (state.Pause, state.Locks.IsPaused));
        Assert.True(state.Version > 7);
    }

    [Fact]
    public void First_operation_lifts_the_version_to_the_floor()
    {
        Apply(new OpenLease(Node(1), LeaseTime, "") { Floor = 1000 });
        var version = Apply(new OpenLease(Node(2), LeaseTime, "") { Floor = 5000 }).Version;

        Assert.Equal(1002, version);
        Assert.Null(State.ChangesSince(999));
    }

    [Fact]
    public void Tokens_begin_at_the_floor_when_a_register_begins_with_a_write()
    {
        Apply(new WriteStore([], [new AddToEntry("count", 1)]).WithFloor(1000));

        Assert.True(Request(Open(1), 1, "x").Number > 1000);
    }

    private static int SizeOfLeases(int count) => count * CoordinationLimits.Overhead * 2;
}
