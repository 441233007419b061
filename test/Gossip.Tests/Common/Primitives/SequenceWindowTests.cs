using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

public class SequenceWindowTests
{
    [Theory]
    [InlineData(64)]
    [InlineData(1024)]
    [InlineData(65_536)]
    [Slow]
    public void Window_agrees_with_a_set_of_all_counters(int size)
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            var window = new SequenceWindow(size);
            HashSet<ulong> seen = [];
            var highest = 0UL;
            for (var i = 0; i < 3000; i++)
            {
                var counter = random.Next(4) switch
                {
                    0 => highest + (ulong)random.Next(4),
                    1 => highest + (ulong)random.Next(3 * size), // a jump over more than the whole window, now and then
                    _ => (ulong)Math.Max(0, (long)highest - random.Next(size + (size / 8))),
                };
                var isTooOld = counter < highest && highest - counter >= (ulong)size;
                Assert.Equal((isTooOld, isTooOld || seen.Contains(counter)), (window.IsTooOld(counter), window.IsMarked(counter)));
                var isNew = !isTooOld && seen.Add(counter);
                highest = Math.Max(highest, counter);
                Assert.True(isNew == window.TryMark(counter), $"seed {seed}, step {i}, counter {counter}, highest {highest}");
            }
        }
    }

    [Fact]
    public void Window_handles_the_highest_counter()
    {
        var window = new SequenceWindow(64);
        Assert.True(window.TryMark(ulong.MaxValue));
        Assert.False(window.TryMark(ulong.MaxValue));
        Assert.True(window.TryMark(ulong.MaxValue - 63));
        Assert.False(window.TryMark(ulong.MaxValue - 64));
        Assert.False(window.TryMark(0));
    }
}
