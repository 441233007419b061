using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

public class RateLimiterTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Gradual_limit_allows_a_burst_and_then_a_fixed_rate()
    {
        var limiter = new RateLimiter(burst: 100, perPeriod: 10, TimeSpan.FromSeconds(1), isGradual: true);
        Assert.True(limiter.TryTake(60, Instant.Zero));
        Assert.False(limiter.TryTake(50, Instant.Zero));
        Assert.True(limiter.TryTake(45, Instant.Zero + (Second / 2)));
        Assert.True(limiter.TryTake(5, Instant.Zero + Second));
        Assert.False(limiter.TryTake(1, Instant.Zero + Second));
        Assert.False(limiter.TryTake(101, Instant.Zero + (1000 * Second)));
        Assert.True(limiter.TryTake(100, Instant.Zero + (1000 * Second)));
    }

    [Fact]
    public void Fixed_window_adds_nothing_until_its_period_has_passed()
    {
        var limiter = RateLimiter.FixedWindow(3, TimeSpan.FromSeconds(1));
        Assert.True(limiter.Has(3, Instant.Zero + (7 * Second)));
        Assert.True(limiter.TryTake(3, Instant.Zero + (7 * Second)));
        Assert.False(limiter.TryTake(1, Instant.Zero + (8 * Second) - TimeSpan.FromTicks(1)));
        Assert.True(limiter.TryTake(3, Instant.Zero + (8 * Second)));
        Assert.False(limiter.TryTake(4, Instant.Zero + (1000 * Second)));
    }
}
