using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos.Turns;

/// <summary>Turns are granted in order of arrival, and each has a time limit.</summary>
public sealed class WriteTurnQueueTests
{
    private readonly PaxosOutbox _outbox = new();
    private readonly WriteTurnQueue _queue;

    public WriteTurnQueueTests() => _queue = new WriteTurnQueue(_outbox);

    private ulong[] Granted => [.. _outbox.Turns.Where(turn => turn.Message.Step == TurnStep.Grant).Select(turn => turn.Message.Turn.Number)];

    [Fact]
    public void Turns_are_granted_in_the_order_of_requests()
    {
        Ask(3, 1, 2);
        Assert.Equal([3UL], Granted);

        _queue.End(now: new Instant(1), TurnOf(3));
        _queue.End(now: new Instant(2), TurnOf(1));
        Assert.Equal([3UL, 1UL, 2UL], Granted);
        Assert.Equal(0, _queue.WaitingCount);
    }

    [Fact]
    public void Turn_ends_by_itself_at_its_time_limit()
    {
        Ask(1, 2);
        _queue.OnTick(Instant.Zero + WriteTurnQueue.MaxTurnDuration - TimeSpan.FromTicks(1));
        Assert.Equal([1UL], Granted);

        Assert.Equal(Instant.Zero + WriteTurnQueue.MaxTurnDuration, _queue.NextDeadline);
        _queue.OnTick(Instant.Zero + WriteTurnQueue.MaxTurnDuration);
        Assert.Equal([1UL, 2UL], Granted);
    }

    [Fact]
    public void Abandoned_request_is_skipped_and_a_repeated_one_counts_once()
    {
        Ask(1, 2, 2, 3);
        _queue.End(now: Instant.Zero, TurnOf(2));
        _queue.End(now: Instant.Zero, TurnOf(1));

        Assert.Equal([1UL, 3UL], Granted);
    }

    [Fact]
    public void Queue_without_requests_has_no_deadline()
    {
        Ask(1);
        _queue.End(now: Instant.Zero, TurnOf(1));

        Assert.Equal(Instant.Never, _queue.NextDeadline);
    }

    [Fact]
    public void Requests_per_node_are_limited_across_all_its_generations()
    {
        const ulong Wishes = 1000;
        const ulong Other = 5000;
        for (var number = 1UL; number <= Wishes; number++)
        {
            _queue.Request(now: Instant.Zero, TurnOf(number) with { Owner = TurnOf(number).Owner with { Generation = number } });
        }

        Assert.Equal(WriteTurnQueue.MaxPerNode, _queue.WaitingCount);
        Assert.Equal(Wishes - WriteTurnQueue.MaxPerNode, (ulong)Granted.Length); // these are granted at once

        var other = new WriteTurn(new NodeInstance(new NodeId(new UInt128(0, 6)), 1), Other);
        _queue.Request(now: Instant.Zero, other);
        Assert.Equal(WriteTurnQueue.MaxPerNode + 1, _queue.WaitingCount);
        for (var turn = 1; turn <= WriteTurnQueue.MaxPerNode + 1; turn++)
        {
            _queue.OnTick(Instant.Zero + (turn * WriteTurnQueue.MaxTurnDuration));
        }

        Assert.Equal(Other, Granted[^1]);
        Ask(6000, 6001);
        Assert.Equal(2, _queue.WaitingCount); // finished turns no longer count
    }

    [Theory]
    [InlineData(TurnStep.Request)]
    [InlineData(TurnStep.Grant)]
    [InlineData(TurnStep.End)]
    public void Turn_messages_survive_their_encoding(object step)
    {
        var message = new TurnMessage((TurnStep)step, TurnOf(77));
        Assert.True(TurnMessage.TryRead(message.Encode(), out var read));
        Assert.Equal(message, read);
    }

    private static WriteTurn TurnOf(ulong number) => new(new NodeInstance(new NodeId(new UInt128(0, 5)), 6), number);

    private void Ask(params ulong[] numbers)
    {
        foreach (var number in numbers)
        {
            _queue.Request(now: Instant.Zero, TurnOf(number));
        }
    }
}
