using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

public sealed class MonotonicTimeTests
{
    [Theory]
    [InlineData(10_000_000, 638_000_000_000_000_001, 638_000_000_000_000_001)] // a fake clock that counts from the year 1
    [InlineData(1_000_000_000, 9_000_000_000_000_000_199, 90_000_000_000_000_001)]
    [InlineData(24_000_000, 2_400_000_000_000_000_012, 1_000_000_000_000_000_005)]
    [InlineData(1000, 3, 30_000)]
    public void Ticks_are_exact_for_any_frequency(long frequency, long timestamp, long ticks)
    {
        var clock = new Clock(frequency, timestamp);

        Assert.Equal((ticks, TimeSpan.FromTicks(1)), (clock.GetInstant().Ticks, clock.Since(new Instant(ticks - 1))));
    }

    private sealed class Clock(long frequency, long timestamp) : TimeProvider
    {
        public override long TimestampFrequency => frequency;

        public override long GetTimestamp() => timestamp;
    }
}
