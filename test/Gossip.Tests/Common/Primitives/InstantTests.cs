using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

public sealed class InstantTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly long[] Edges =
    [
        long.MinValue, long.MinValue + 1, -TimeSpan.TicksPerDay, -1, 0, 1, TimeSpan.TicksPerDay, long.MaxValue - 1, long.MaxValue,
    ];

    [Fact]
    public void Duration_moves_a_time_and_two_times_give_it_back()
    {
        var start = new Instant(12_345);
        var end = start + Second;

        Assert.Equal(12_345 + TimeSpan.TicksPerSecond, end.Ticks);
        Assert.Equal(start, end - Second);
        Assert.Equal(Second, end - start);
        Assert.Equal(-Second, start - end);
    }

    [Fact]
    public void Never_and_long_ago_stay_what_they_are()
    {
        foreach (var duration in Edges.Select(TimeSpan.FromTicks))
        {
            Assert.Equal(Instant.Never, Instant.Never + duration);
            Assert.Equal(Instant.Never, Instant.Never - duration);
            Assert.Equal(Instant.LongAgo, Instant.LongAgo + duration);
            Assert.Equal(Instant.LongAgo, Instant.LongAgo - duration);
        }
    }

    [Fact]
    public void Result_beyond_the_range_is_the_end_of_the_range()
    {
        foreach (var left in Edges[1..^1])
        {
            foreach (var right in Edges)
            {
                Assert.Equal(long.CreateSaturating((Int128)left + right), (new Instant(left) + new TimeSpan(right)).Ticks);
                Assert.Equal(long.CreateSaturating((Int128)left - right), (new Instant(left) - new TimeSpan(right)).Ticks);
                Assert.Equal(long.CreateSaturating((Int128)left - right), (new Instant(left) - new Instant(right)).Ticks);
            }
        }
    }

    [Fact]
    public void Times_are_in_the_order_of_their_ticks()
    {
        foreach (var left in Edges)
        {
            foreach (var right in Edges)
            {
                var a = new Instant(left);
                var b = new Instant(right);

                Assert.Equal((left < right, left <= right, left > right, left >= right), (a < b, a <= b, a > b, a >= b));
                Assert.Equal(left.CompareTo(right), a.CompareTo(b));
                Assert.Equal(Math.Min(left, right), Instant.Min(a, b).Ticks);
                Assert.Equal(Math.Max(left, right), Instant.Max(a, b).Ticks);
            }
        }
    }

    [Fact]
    public void Time_has_no_conversion() =>
        Assert.DoesNotContain(typeof(Instant).GetMethods(), static method => method.Name is "op_Implicit" or "op_Explicit");
}
