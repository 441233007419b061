using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

/// <summary>The edges of the rule. The world's story of overload shows what it achieves.</summary>
public sealed class BacklogTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly BacklogClock _clock = new(burstTimeouts: 1);
    private Backlog _backlog;
    private long _now;

    [Fact]
    public void Line_that_has_never_moved_takes_everything()
    {
        Wait(seconds: 100);

        Assert.True(Admit(ahead: 1_000_000));
    }

    [Fact]
    public void Pace_counts_after_a_whole_timeout()
    {
        Move(perSecond: 10, seconds: 29);
        Assert.True(Admit(ahead: 1_000_000));

        Move(perSecond: 10, seconds: 2);
        Assert.False(Admit(ahead: 1_000_000));
        Assert.True(_backlog.Admit(Arrive() with { Timeout = 2 * Timeout }, ahead: 1_000_000, _clock));
    }

    [Fact]
    public void Line_takes_one_and_a_half_timeouts_of_work_and_two_thirds_after_a_refusal()
    {
        Move(perSecond: 10, seconds: 40);

        Assert.True(Admit(ahead: 445));
        Assert.False(Admit(ahead: 455));
        Assert.False(Admit(ahead: 205));
        Assert.True(Admit(ahead: 195));
    }

    [Fact]
    public void Refusal_of_a_short_timeout_takes_nothing_from_a_longer_one()
    {
        Move(perSecond: 10, seconds: 40);

        Assert.False(_backlog.Admit(Arrive() with { Timeout = TimeSpan.FromSeconds(1) }, ahead: 295, _clock));
        Assert.True(Admit(ahead: 295));
    }

    [Fact]
    public void Best_effort_message_is_never_too_late()
    {
        Move(perSecond: 10, seconds: 40);
        Assert.False(Admit(ahead: 1000));
        var bestEffort = Arrive() with { Answers = null, Arrived = 0 };

        Assert.True(_backlog.Admit(bestEffort, ahead: 1000, _clock));
        Assert.True(_backlog.Pass(bestEffort, waiting: 1000, running: 0, _clock));
    }

    [Fact]
    public void Only_an_overloaded_line_sheds_its_oldest_messages()
    {
        Move(perSecond: 10, seconds: 40);

        Assert.True(_backlog.Pass(Arrive(), waiting: 1000, running: 0, _clock));
        Assert.False(Admit(ahead: 1000));
        Assert.False(_backlog.Pass(Arrive(), waiting: 230, running: 0, _clock));
        Assert.True(_backlog.Pass(Arrive(), waiting: 220, running: 0, _clock));
    }

    [Fact]
    public void Pace_follows_a_handler_that_slows_down()
    {
        Move(perSecond: 100, seconds: 600);
        Move(perSecond: 10, seconds: 240);

        Assert.True(Admit(ahead: 435));
        Assert.False(Admit(ahead: 495));
    }

    [Fact]
    public void Overload_ends_with_its_refusals_although_the_line_is_never_empty()
    {
        Move(perSecond: 10, seconds: 40);
        Assert.False(Admit(ahead: 1000));
        Assert.False(Admit(ahead: 250));

        Move(perSecond: 10, seconds: 30);

        Assert.True(Admit(ahead: 250));
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(3, false)]
    public void Message_is_shed_if_a_call_takes_longer_than_it_has_left(int secondsLeft, bool passes)
    {
        Move(perSecond: 10, seconds: 40);
        var old = Arrive() with { Arrived = _now - (Timeout - TimeSpan.FromSeconds(secondsLeft)).Ticks };

        Assert.Equal(passes, _backlog.Pass(old, waiting: 1, running: 30, _clock));
    }

    private Arrival Arrive() => new(MessageMode.Reliable, Timeout, _now, new OwnAnswer());

    private bool Admit(int ahead) => _backlog.Admit(Arrive(), ahead, _clock);

    private void Wait(double seconds)
    {
        _now += TimeSpan.FromSeconds(seconds).Ticks;
        _clock.AdvanceTo(_now);
    }

    private void Move(int perSecond, int seconds)
    {
        for (var i = 0; i < perSecond * seconds; i++)
        {
            Wait(1.0 / perSecond);
            Assert.True(_backlog.Pass(Arrive(), waiting: 1, running: 0, _clock));
        }
    }
}
