using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

public sealed class BlockedThreadTimerTests
{
    [Fact]
    public void Checks_come_within_11_ms_and_share_a_hundred_moments_a_second()
    {
        var starts = Enumerable.Range(0, 10_000).Select(static step => step * TimeSpan.TicksPerSecond / 10_000).ToList();

        Assert.All(starts, static now => Assert.InRange(BlockedThreadTimer.DelayAt(new Instant(now)).TotalMilliseconds, 1, 11));
        Assert.Equal(101, starts.Select(static now => now + BlockedThreadTimer.DelayAt(new Instant(now)).Ticks).Distinct().Count());
    }
}
