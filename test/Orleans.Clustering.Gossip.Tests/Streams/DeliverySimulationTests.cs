using Gossip.Tests;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>Plays <see cref="DeliveryWorld"/>.</summary>
public sealed class DeliverySimulationTests
{
    [Fact]
    public void Each_event_reaches_each_lasting_subscriber_in_order() => Play(firstSeed: 1, seeds: 30);

    [Fact]
    [Slow]
    public void Further_seeds_find_no_violation() => Play(firstSeed: 100, seeds: 600);

    [Theory]
    [InlineData(DeliveryBug.GivesUp, "loss|order")]
    [InlineData(DeliveryBug.KeepsList, "loss|order")]
    [InlineData(DeliveryBug.ForgetsClass, "loss|order")]
    [InlineData(DeliveryBug.ReadsBackwards, "order")]
    [InlineData(DeliveryBug.RemovesOriginalFirst, "loss|order")]
    [InlineData(DeliveryBug.NeverCopies, "repetition")]
    public void Checker_finds_an_injected_bug(DeliveryBug bug, string rule)
    {
        var violation = Assert.Throws<DeliveryViolationException>(() => Play(firstSeed: 1, seeds: 30, bug));

        Assert.Matches($@"^Seed \d+: ({rule}):", violation.Message);
    }

    private static void Play(int firstSeed, int seeds, DeliveryBug bug = DeliveryBug.None)
    {
        var handled = 0;
        foreach (var seed in Enumerable.Range(firstSeed, seeds))
        {
            var world = new DeliveryWorld(seed, bug);
            try
            {
                world.Run();
            }
            catch (DeliveryViolationException e)
            {
                throw new DeliveryViolationException($"Seed {seed}: {e.Message}, after {world.Time.Seconds:0.000} s");
            }

            handled += world.Checker.Handled;
        }

        Assert.True(handled > 100 * seeds, $"The subscribers have handled only {handled} events.");
    }
}
