using Gossip.Messaging;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

/// <summary>The edges of the rule, for messages that arrive at 0 with a timeout of 100 s. The world's scenario of overload shows what it achieves.</summary>
public sealed class DeadlineMarginTests
{
    private static readonly Arrival Message = new(MessageMode.Reliable, TimeSpan.FromSeconds(100), Arrived: Instant.Zero, new LocalAnswerPath());

    private readonly DeadlineMargin _margin = new();

    [Fact]
    public void Nothing_is_refused_until_a_call_has_ended_too_late()
    {
        End(began: 90, ended: 99.9);
        Assert.False(Refuses(at: 99.99));

        End(began: 90, ended: 100);
        Assert.True(Refuses(at: 96.1));
        Assert.False(Refuses(at: 95.9));
    }

    [Fact]
    public void Call_that_is_longer_than_the_timeout_is_not_late_through_waiting()
    {
        End(began: 50, ended: 150);

        Assert.False(Refuses(at: 99.99));
    }

    [Fact]
    public void Calls_that_began_under_one_margin_double_it_once()
    {
        for (var call = 0; call < 256; call++)
        {
            _margin.OnEnded(Message, At(90), marginAtStart: TimeSpan.Zero, At(130));
        }

        Assert.Equal(Seconds(2), _margin.For(Message));
    }

    [Fact]
    public void Margin_grows_with_each_late_call_but_lets_new_messages_begin()
    {
        var margins = Enumerable.Range(0, 7).Select(_ => End(began: 50, ended: 101).Ticks / TimeSpan.TicksPerSecond);

        Assert.Equal([2, 6, 14, 30, 62, 90, 90], margins);
        Assert.False(Refuses(at: 7.9));
        Assert.True(Refuses(at: 8.1));
    }

    [Fact]
    public void Margin_that_leaves_no_time_for_the_answer_grows()
    {
        End(began: 99, ended: 100);

        Assert.Equal(Seconds(2), End(began: 96, ended: 97.9));
        Assert.Equal(Seconds(6), End(began: 96, ended: 99));
    }

    [Fact]
    public void Margin_takes_no_larger_share_of_a_short_timeout_and_no_more_time_of_a_long_one()
    {
        End(began: 90, ended: 101);
        End(began: 90, ended: 101);

        Assert.Equal(Seconds(0.6), _margin.For(Message with { Timeout = TimeSpan.FromSeconds(10) }));
        Assert.Equal(Seconds(6), _margin.For(Message with { Timeout = TimeSpan.FromSeconds(1000) }));
    }

    [Theory]
    [InlineData(2, 4)]
    [InlineData(8, 14)]
    public void Margin_shrinks_after_a_timeout_in_which_no_call_took_half_of_it(double longest, double expected)
    {
        End(began: 90, ended: 101);
        End(began: 90, ended: 101);
        End(began: 90, ended: 101);

        EndInTime(longest, ended: 150);
        EndInTime(1, ended: 200);
        Assert.Equal(Seconds(14), _margin.For(Message));

        EndInTime(1, ended: 201);
        Assert.Equal(Seconds(expected), _margin.For(Message));
    }

    [Fact]
    public void Margin_that_has_shrunk_too_soon_returns_and_stays_longer()
    {
        End(began: 90, ended: 101);
        End(began: 90, ended: 101);
        End(began: 90, ended: 101);
        EndInTime(1, ended: 201);

        Assert.Equal(Seconds(14), End(began: 200, ended: 210));
        EndInTime(1, ended: 609);
        Assert.Equal(Seconds(14), _margin.For(Message));
        EndInTime(1, ended: 610);
        Assert.Equal(Seconds(2), _margin.For(Message));
    }

    [Fact]
    public void Margin_ends_when_nothing_waits()
    {
        End(began: 90, ended: 101);

        _margin.OnNothingWaits();

        Assert.False(Refuses(at: 99.99));
    }

    [Fact]
    public void Best_effort_message_is_never_too_late()
    {
        End(began: 90, ended: 101);

        Assert.False(_margin.Refuses(Message with { Answers = null }, At(1000)));
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    private static Instant At(double seconds) => Instant.Zero + Seconds(seconds);

    private bool Refuses(double at) => _margin.Refuses(Message, At(at));

    private void EndInTime(double duration, double ended) =>
        _margin.OnEnded(Message with { Arrived = At(ended - 50) }, At(ended - duration), _margin.For(Message), At(ended));

    private TimeSpan End(double began, double ended)
    {
        _margin.OnEnded(Message, At(began), _margin.For(Message), At(ended));
        return _margin.For(Message);
    }
}
