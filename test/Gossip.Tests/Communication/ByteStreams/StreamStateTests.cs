using Gossip.ByteStreams;
using Xunit;

namespace Gossip.Tests.Messaging.Streams;

public sealed class StreamStateTests
{
    private const int Window = 100;
    private const int Steps = 100_000;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 50)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Bytes_arrive_once_and_in_order_under_random_scheduling(int seed)
    {
        var random = new Random(seed);
        var model = new StreamModel(random.Next(0, 2000));
        model.Ends[1].Total = random.Next(0, 2000);
        for (var step = 0; step < Steps && !model.IsOver; step++)
        {
            model.Step(random);
        }

        Assert.True(model.IsOver, $"seed {seed}: it did not end");
        for (var at = 0; at < 2; at++)
        {
            var (end, other) = (model.Ends[at], model.Ends[1 - at]);
            Assert.Equal(other.Total, end.Read());
            Assert.Null(end.Ended);
            Assert.InRange(end.MaxUnread, 0, StreamModel.Window);
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Growing_window_keeps_the_order_and_its_bound(int seed)
    {
        const int Largest = 4 * StreamModel.Window;
        var random = new Random(seed);
        var model = new StreamModel(5000, Largest);
        for (var step = 0; step < Steps && !model.IsOver; step++)
        {
            model.Step(random);
        }

        Assert.True(model.IsOver, $"seed {seed}: it did not end");
        Assert.All(model.Ends, end => Assert.Equal(5000, end.Read()));
        Assert.All(model.Ends, end => Assert.InRange(end.MaxUnread, 0, Largest));
    }

    [Fact]
    public void Window_doubles_while_the_reader_waits_for_it_up_to_the_largest()
    {
        var receiver = new StreamState(Window, Window, isAnswerPending: false) { Growth = new WindowBudget(4 * Window) };

        List<int> windows = [Window];
        for (var round = 0; round < 3; round++)
        {
            FillWindow(receiver, windows[^1]);
            var credit = receiver.Next(0, completed: false);
            receiver.OnSent(credit);
            windows.Add((int)(credit.Offset - receiver.Received));
        }

        Assert.Equal([Window, 2 * Window, 4 * Window, 4 * Window], windows);
    }

    [Fact]
    public void Window_of_a_reader_that_lags_does_not_grow()
    {
        var receiver = new StreamState(Window, Window, isAnswerPending: false) { Growth = new WindowBudget(4 * Window) };
        Assert.Null(receiver.OnData(0, Window));

        receiver.Consume(Window - 1);

        Assert.Equal(new OutgoingStreamFrame(StreamFrameKind.Credit, (2 * Window) - 1), receiver.Next(0, completed: false));
    }

    [Fact]
    public void Windows_of_a_node_share_32_MiB_of_growth_and_return_it()
    {
        const int First = 16 << 20;
        var budget = new WindowBudget(2 * First);
        StreamState[] streams = [.. Enumerable.Range(0, 3).Select(_ => new StreamState(First, First, isAnswerPending: false) { Growth = budget })];
        Array.ForEach(streams, stream => FillWindow(stream, First));

        Assert.Equal([2 * First, 2 * First, First], streams.Select(stream => stream.Next(0, completed: false).Offset - stream.Received));
        Assert.False(budget.TryDouble(1));

        streams[0].ReturnGrowth();
        Assert.True(budget.TryDouble(First));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Reader_that_stops_ends_only_its_own_direction(int seed)
    {
        var random = new Random(seed);
        var model = new StreamModel(random.Next(1, 2000));
        var leaves = random.Next(0, 500);
        for (var step = 0; step < Steps && !model.IsOver; step++)
        {
            if (step == leaves)
            {
                model.Ends[1].Unread.Clear();
                model.Ends[1].State.StopReading(null);
            }

            model.Step(random);
        }

        Assert.True(model.IsOver, $"seed {seed}: it did not end");
        Assert.Equal(model.Ends[1].Total, model.Ends[0].Read());
        Assert.True(model.Ends[1].GotEnd);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Reset_at_any_time_ends_both_sides_of_a_stream(int seed)
    {
        var random = new Random(seed);
        var model = new StreamModel(2000);
        var at = random.Next(0, 500);
        var who = random.Next(2);
        for (var step = 0; step < Steps && !model.IsOver; step++)
        {
            if (step == at)
            {
                model.Ends[who].State.Abort(StreamTermination.Stopping);
            }

            model.Step(random);
        }

        Assert.True(model.IsOver, $"seed {seed}: it did not end");
        Assert.Equal(StreamTermination.Stopping, model.Ends[1 - who].Ended);
    }

    [Fact]
    public void Sender_stops_at_the_window_until_it_receives_credit()
    {
        var sender = new StreamState(Window, Window, isAnswerPending: false);
        var first = sender.Next(1000, completed: false);
        Assert.Equal(new OutgoingStreamFrame(StreamFrameKind.Data, 0, Window), first);
        sender.OnSent(first);
        Assert.Equal(StreamFrameKind.None, sender.Next(1000, completed: false).Kind);
        Assert.Equal(StreamFrameKind.None, sender.Next(1000, completed: true).Kind);

        sender.OnCredit(Window + 1);
        sender.OnCredit(Window); // credit never shrinks
        Assert.Equal(new OutgoingStreamFrame(StreamFrameKind.Data, Window, 1), sender.Next(1000, completed: false));
    }

    [Fact]
    public void Credit_is_sent_after_half_a_window_and_not_after_the_end()
    {
        var receiver = new StreamState(Window, Window, isAnswerPending: false);
        Assert.Null(receiver.OnData(0, Window));
        receiver.Consume((Window / 2) - 1);
        Assert.False(receiver.IsUrgent);
        receiver.Consume(1);
        Assert.True(receiver.IsUrgent);
        Assert.Equal(new OutgoingStreamFrame(StreamFrameKind.Credit, Window + (Window / 2)), receiver.Next(0, completed: false));

        Assert.Null(receiver.OnEnd(Window));
        Assert.Equal(StreamFrameKind.None, receiver.Next(0, completed: false).Kind);
    }

    [Fact]
    public void Lost_repeated_or_excess_data_is_rejected_with_its_cause()
    {
        Assert.Contains("was expected", Receiver().OnData(11, 1), StringComparison.Ordinal);
        Assert.Contains("was expected", Receiver().OnData(9, 1), StringComparison.Ordinal);
        Assert.Contains("allowed", Receiver().OnData(10, 0), StringComparison.Ordinal);
        Assert.Contains("allowed", Receiver().OnData(10, Window - 9), StringComparison.Ordinal);
        Assert.Contains("bytes arrived", Receiver().OnEnd(11), StringComparison.Ordinal);
        Assert.Contains("bytes arrived", Receiver().OnEnd(9), StringComparison.Ordinal);
        var ended = Receiver();
        Assert.Null(ended.OnEnd(10));
        Assert.Contains("after the end", ended.OnData(10, 1), StringComparison.Ordinal);
        Assert.Contains("twice", ended.OnEnd(10), StringComparison.Ordinal);

        static StreamState Receiver()
        {
            var state = new StreamState(Window, Window, isAnswerPending: false);
            Assert.Null(state.OnData(0, 10));
            return state;
        }
    }

    [Fact]
    public void Answer_is_sent_before_a_reset()
    {
        var state = new StreamState(Window, Window, isAnswerPending: true);
        state.Abort(StreamTermination.Stopping);
        var answer = state.Next(10, completed: true);
        Assert.Equal(StreamFrameKind.Answer, answer.Kind);
        state.OnSent(answer);
        Assert.Equal(StreamFrameKind.Reset, state.Next(10, completed: true).Kind);
    }

    [Fact]
    public void Stream_is_over_only_after_all_bytes_are_read()
    {
        var state = new StreamState(Window, Window, isAnswerPending: false);
        state.OnSent(state.Next(0, completed: true));
        Assert.Null(state.OnData(0, 10));
        Assert.Null(state.OnEnd(10));
        Assert.False(state.IsFinished);
        state.Consume(10);
        Assert.True(state.IsFinished);
    }

    [Fact]
    public void Streams_take_turns_and_urgent_ones_come_first()
    {
        var schedule = new StreamScheduler<string>();
        schedule.Add("a", urgent: false);
        schedule.Add("b", urgent: false);
        schedule.Add("a", urgent: false);
        schedule.Add("c", urgent: true);
        List<string> turns = [];
        while (schedule.TryPeek(out var stream))
        {
            turns.Add(stream);
            schedule.Remove();
            if (turns.Count < 4)
            {
                schedule.Add(stream, urgent: false);
            }
        }

        Assert.Equal(["c", "a", "b", "c", "a", "b"], turns);
    }

    [Fact]
    public async Task Stream_quota_refuses_beyond_its_limits_and_forgets_idle_peers()
    {
        var (a, b, c) = (NodeId.Parse($"{1:x32}"), NodeId.Parse($"{2:x32}"), NodeId.Parse($"{3:x32}"));
        var quota = new StreamQuota(limit: 3, limitPerPeer: 2);
        Assert.Null(quota.TryAdd(a) ?? quota.TryAdd(a));
        Assert.Contains("MaxStreamsPerPeer allows 2", quota.TryAdd(a), StringComparison.Ordinal);
        Assert.Null(quota.TryAdd(b));
        Assert.Contains("MaxStreams allows 3", quota.TryAdd(c), StringComparison.Ordinal);
        var idle = quota.WhenIdle();
        quota.Remove(a);
        Assert.Null(quota.TryAdd(c));
        quota.Remove(a);
        quota.Remove(b);
        Assert.False(idle.IsCompleted);
        quota.Remove(c);
        await idle;
        Assert.Equal((0, 0), (quota.Count, quota.PeerCount));
    }

    private static void FillWindow(StreamState receiver, int bytes)
    {
        Assert.Null(receiver.OnData(receiver.Received, bytes));
        receiver.Consume(bytes);
    }
}
