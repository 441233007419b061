using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Sending;

public sealed class RetryScheduleTests
{
    private const int Part = 1 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void Retry_interval_of_a_small_message_doubles_up_to_two_seconds()
    {
        Assert.Equal(
            [500, 1000, 2000, 2000],
            Enumerable.Range(1, 4).Select(attempts => RetrySchedule.AfterNoAnswer(attempts, size: 64, Timeout).TotalMilliseconds));
    }

    /// <summary>At ten megabits in a second four parts of a large message, which are on their way at once, take 3.4 s.</summary>
    [Fact]
    public void Large_message_is_not_retried_while_a_slow_network_carries_it() =>
        Assert.True(RetrySchedule.AfterNoAnswer(1, Part, Timeout) > TimeSpan.FromSeconds(3.4));

    [Fact]
    public void Very_large_message_is_retried_after_about_half_its_timeout()
    {
        var wait = RetrySchedule.AfterNoAnswer(1, 64 * Part, Timeout);

        Assert.InRange(wait, Timeout / 2, Timeout * 0.6);
    }
}
