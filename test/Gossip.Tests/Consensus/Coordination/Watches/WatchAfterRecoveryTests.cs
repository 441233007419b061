using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination.Watches;

/// <summary>While a successor grants no locks, each write raises its version to the writer's clock.</summary>
public sealed class WatchAfterRecoveryTests
{
    private const long Clock = 1_800_000_000_000_000;

    private static readonly Guid Old = new(1, 0, 0, new byte[8]);
    private static readonly Guid Successor = new(2, 0, 0, new byte[8]);

    private readonly CoordinationState _lost = Write(new CoordinationState { IsLarge = true }, "watched/first", Clock);

    [Fact]
    public void One_recovery_gives_one_gap_and_no_change_is_missed()
    {
        var cursor = new WatchCursor("watched/", position: 0);
        Assert.Single(Read(cursor, _lost, Old));
        var state = (CoordinationState)_lost.CreateSuccessor(above: 0);
        var seen = Read(cursor, state, Successor);

        for (var i = 1; i <= 100; i++)
        {
            state = Write(state, i % 10 == 0 ? $"watched/{i}" : "other", state.Version + 100_000);
            seen.AddRange(i % 25 == 0 ? Read(cursor, state, Successor) : []);
        }

        Assert.Equal(["watched/first after a gap", .. Enumerable.Range(1, 10).Select(static i => $"watched/{i * 10}")], seen);
    }

    [Fact]
    public void Position_that_a_jump_has_passed_may_be_of_the_lost_store_and_gets_its_gap()
    {
        var state = (CoordinationState)_lost.CreateSuccessor(above: 0);
        var passed = state.Version + 5;
        state = Write(Write(state, "watched/next", passed + 100), "other", passed + 200);

        Assert.Equal(["watched/first after a gap", "watched/next"], Read(new("watched/", passed), state, Successor));
    }

    private static CoordinationState Write(CoordinationState state, string key, long clock) =>
        state.Apply(new StoreTransaction().Set(key, MessagePayload.FromText("x")).Build().WithFloor(clock), out _);

    private static List<string> Read(WatchCursor cursor, CoordinationState state, Guid register) =>
        [.. cursor.Read(cursor.Question.Answer(state, register)).Select(static each => each.HasGap ? $"{each.Change.Key} after a gap" : each.Change.Key)];
}
