using Gossip.Caching;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

public sealed class RecentRemovalsTests
{
    private readonly HandClock _time = new();

    [Theory]
    [InlineData(0)]
    [InlineData(1999)]
    [InlineData(3999)]
    public void Removal_is_remembered_for_two_seconds_and_forgotten_after_six(int startMilliseconds)
    {
        var removals = new RecentRemovals(_time);
        _time.Milliseconds = startMilliseconds;
        removals.Add("key", 7);

        for (; _time.Milliseconds <= startMilliseconds + 2000; _time.Milliseconds += 100)
        {
            Assert.Equal((7, 0), (removals.FloorOf("key"), removals.FloorOf("other")));
        }

        _time.Milliseconds = startMilliseconds + 6000;
        Assert.Equal(0, removals.FloorOf("key"));
    }

    [Fact]
    public void Removals_beyond_the_room_keep_their_floor()
    {
        var removals = new RecentRemovals(_time);
        var stamps = Enumerable.Range(1, 100_000).ToList();

        stamps.ForEach(stamp => removals.Add($"{stamp}", stamp));

        Assert.DoesNotContain(stamps, stamp => removals.FloorOf($"{stamp}") < stamp);
    }

    private sealed class HandClock : TimeProvider
    {
        public long Milliseconds { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Milliseconds;
    }
}
