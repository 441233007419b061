using System.Text;
using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Tests how the operations on the store change <c>CoordinationState</c>.</summary>
public sealed class StoreEntriesTests : CoordinationStateBench
{
    [Fact]
    public void Refused_operation_creates_a_new_state_to_keep_its_result()
    {
        var before = State;

        Assert.Equal(CoordinationOutcome.Refused, Write([new StoreCondition(StoreConditionKind.Exists, "a")], new DeleteEntry("a")).Outcome);

        Assert.NotSame(before, State);
        Assert.Equal(before, State);
    }

    [Fact]
    public void Conditions_are_checked_together()
    {
        var version = Set("a", "1").Version;
        var token = Request(Open(1), 1, "x").Number;

        Assert.Equal(CoordinationOutcome.Refused, Write([new(StoreConditionKind.Absent, "a")], new DeleteEntry("a")).Outcome);
        Assert.Equal(
            CoordinationOutcome.Refused,
            Write([new(StoreConditionKind.Exists, "a"), new(StoreConditionKind.Version, "a", version + 1)], new DeleteEntry("a")).Outcome);
        Assert.Equal(CoordinationOutcome.Ended, Write([new(StoreConditionKind.Held, "x", token - 1)], new DeleteEntry("a")).Outcome);
        Assert.Equal("1", Get("a"));
        Assert.Equal(
            CoordinationOutcome.Done,
            Write(
                [new(StoreConditionKind.Version, "a", version), new(StoreConditionKind.Held, "x", token), new(StoreConditionKind.Absent, "b")],
                new DeleteEntry("a")).Outcome);
        Assert.Null(Get("a"));
    }

    [Fact]
    public void Transaction_happens_as_a_whole_or_not_at_all()
    {
        Set("text", "no number");

        Assert.Equal(CoordinationOutcome.InvalidNumber, Write([], new AddToEntry("n", 1), new AddToEntry("text", 1)).Outcome);
        Assert.Null(Get("n"));
        Assert.Equal(CoordinationOutcome.Done, Write([], new AddToEntry("n", 1), new DeleteEntry("text")).Outcome);
        Assert.Equal(["n"], State.List("").Select(entry => entry.Key));
    }

    [Fact]
    public void Counter_adds_and_stays_in_range()
    {
        Assert.Equal(5, Write([], new AddToEntry("n", 5)).Number);
        Assert.Equal(-2, Write([], new AddToEntry("n", -7)).Number);
        Assert.Equal("-2", Get("n"));
        Assert.Equal(CoordinationOutcome.InvalidNumber, Write([], new AddToEntry("n", long.MinValue)).Outcome);
        Assert.Equal(long.MaxValue - 2, Write([], new AddToEntry("n", long.MaxValue)).Number);
        Assert.Equal(CoordinationOutcome.InvalidNumber, Write([], new AddToEntry("n", 3)).Outcome);
    }

    [Fact]
    public void Entries_are_listed_by_prefix_in_ordinal_order()
    {
        foreach (var key in new[] { "b/2", "a", "b/10", "b", "b0", "B/1", "b/" })
        {
            Set(key, "");
        }

        Assert.Equal(["b/", "b/10", "b/2"], State.List("b/").Select(entry => entry.Key));
        Assert.Equal(7, State.List("").Count());
        Assert.Empty(State.List("c"));
    }

    [Fact]
    public void Entry_ends_with_its_lock_or_lease()
    {
        var (a, b) = (Open(1), Open(2));
        var token = Request(a, 1, "x").Number;
        Write(
            [],
            new SetEntry("lock", PayloadKind.Text, default, BoundTo: token),
            new SetEntry("lease", PayloadKind.Text, default, BoundTo: a),
            new SetEntry("other", PayloadKind.Text, default, BoundTo: b));

        Release(a, 1);
        Assert.Equal(["lease", "other"], State.List("").Select(entry => entry.Key));
        Apply(new CloseLease(a));
        Assert.Equal(["other"], State.List("").Select(entry => entry.Key));
        Assert.Equal(CoordinationOutcome.Ended, Write([], new SetEntry("late", PayloadKind.Text, default, BoundTo: token)).Outcome);
    }

    [Fact]
    public void Entry_is_removed_when_the_register_clock_reaches_its_end()
    {
        Apply(new AdvanceTime([], TimeSpan.FromSeconds(100), EndsPause: false));
        Write([], new SetEntry("a", PayloadKind.Text, default, TimeSpan.FromSeconds(5)), new SetEntry("b", PayloadKind.Text, default, TimeSpan.FromSeconds(6)));

        Apply(new AdvanceTime([], TimeSpan.FromSeconds(105), EndsPause: false));
        Assert.Equal(["b"], State.List("").Select(entry => entry.Key));
        Apply(new AdvanceTime([], TimeSpan.FromSeconds(1), EndsPause: false));
        Assert.Equal(TimeSpan.FromSeconds(105), State.Clock);
    }

    [Fact]
    public void Watcher_gets_every_change_or_learns_that_it_was_too_slow()
    {
        var start = State.Version;
        Set("a", "1");
        var middle = Set("a", "2").Version;
        Write([], new DeleteEntry("a"));

        Assert.Equal(
            ["1", "2", null],
            State.ChangesSince(start)!.Select(change => change.Entry is { } entry ? Encoding.UTF8.GetString(entry.Value.Span) : null));
        Assert.Null(State.ChangesSince(middle)!.Single().Entry);
        for (var i = 0; i < ChangeLog.MaxCount; i++)
        {
            Set("b", $"{i}");
        }

        Assert.Null(State.ChangesSince(middle));
        Assert.Equal(ChangeLog.MaxCount, State.ChangesSince(middle + 1)!.Count());
    }

    [Fact]
    public void Full_store_refuses_entries_and_still_grants_locks()
    {
        var value = new byte[CoordinationLimits.SmallValueBytes];
        var count = 0;
        while (Write([], new SetEntry($"{count}", PayloadKind.Bytes, value)).Outcome == CoordinationOutcome.Done)
        {
            count++;
        }

        Assert.Equal((CoordinationLimits.MaxBytes - CoordinationLimits.LockReserve) / (value.Length + CoordinationLimits.Overhead), count);
        Assert.Equal(CoordinationOutcome.Full, Set("more", new string('x', CoordinationLimits.SmallValueBytes)).Outcome);
        Assert.Equal(CoordinationOutcome.Done, Request(Open(1), 1, "x").Outcome);
        Assert.Equal(CoordinationOutcome.Done, Write([], new DeleteEntry("0")).Outcome);
        Assert.InRange(State.Save().Length, 0, CoordinationLimits.MaxBytes);
    }
}
