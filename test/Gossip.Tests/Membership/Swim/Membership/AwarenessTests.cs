using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

public class AwarenessTests
{
    private const int Max = 8;

    [Fact]
    public void Health_score_stays_between_zero_and_its_maximum()
    {
        var awareness = new Awareness(Max);
        awareness.Improve();
        Assert.Equal(0, awareness.Score);

        awareness.Worsen(3);
        awareness.Improve();
        Assert.Equal(2, awareness.Score);

        awareness.Worsen(100);
        Assert.Equal(Max, awareness.Score);
    }

    [Fact]
    public void Health_score_multiplies_timeouts_by_the_score_plus_one()
    {
        var awareness = new Awareness(Max);
        Assert.Equal(TimeSpan.FromSeconds(1), awareness.Scale(TimeSpan.FromSeconds(1)));

        awareness.Worsen(2);
        Assert.Equal(TimeSpan.FromSeconds(3), awareness.Scale(TimeSpan.FromSeconds(1)));
    }
}
