using Gossip.Primitives;
using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

public class SuspicionTests
{
    private static readonly Instant Started = new(1000);
    private static readonly TimeSpan Min = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Max = TimeSpan.FromSeconds(6);

    /// <summary>max − (max − min) · log(c + 1) / log(k + 1), with k = 2: 6 s, 6 − 5 · log 2 / log 3 s, 1 s.</summary>
    [Theory]
    [InlineData(0, 6.0)]
    [InlineData(1, 2.845351)]
    [InlineData(2, 1.0)]
    public void Confirmations_shorten_a_suspicion_by_the_Lifeguard_formula(int confirmations, double seconds)
    {
        var suspicion = Suspect(confirmationsNeeded: 2);
        for (var i = 0; i < confirmations; i++)
        {
            Assert.True(suspicion.Confirm(TestNodes.Id((char)('c' + i))));
        }

        Assert.Equal(seconds, (suspicion.Deadline - Started).TotalSeconds, tolerance: 0.000001);
    }

    [Fact]
    public void Suspicion_without_possible_confirmations_is_short_at_once()
    {
        var suspicion = Suspect(confirmationsNeeded: 0);

        Assert.Equal(Started + Min, suspicion.Deadline);
        Assert.False(suspicion.Confirm(TestNodes.Id('c')));
    }

    [Fact]
    public void Each_accuser_counts_once_and_surplus_accusers_are_ignored()
    {
        var suspicion = Suspect(confirmationsNeeded: 2);

        Assert.False(suspicion.Confirm(TestNodes.Id('b')));
        Assert.True(suspicion.Confirm(TestNodes.Id('c')));
        Assert.False(suspicion.Confirm(TestNodes.Id('c')));
        Assert.True(suspicion.Confirm(TestNodes.Id('d')));
        Assert.False(suspicion.Confirm(TestNodes.Id('e')));
        Assert.Equal([TestNodes.Id('b'), TestNodes.Id('c'), TestNodes.Id('d')], suspicion.Accusers);
    }

    private static Suspicion Suspect(int confirmationsNeeded) => new(TestNodes.Id('b'), Started, Min, Max, confirmationsNeeded);
}
