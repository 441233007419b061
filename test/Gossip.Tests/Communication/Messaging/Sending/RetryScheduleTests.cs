using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Sending;

public sealed class RetryScheduleTests
{
    [Fact]
    public void Retry_interval_of_a_small_message_doubles_up_to_two_seconds()
    {
        Assert.Equal(
            [500, 1000, 2000, 2000],
            Enumerable.Range(1, 4).Select(attempts => RetrySchedule.AfterNoAnswer(attempts).TotalMilliseconds));
    }
}
