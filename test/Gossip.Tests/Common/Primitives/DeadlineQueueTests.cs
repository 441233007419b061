using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

public sealed class DeadlineQueueTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Items_expire_as_from_a_sorted_list(int seed)
    {
        var random = new Random(seed);
        var queue = new DeadlineQueue<Item>();
        List<Item> model = [];
        int[] timeouts = [30, 30, 30, 5, 200];
        for (var now = 0; now < 3000; now++)
        {
            model.Add(new Item { Deadline = new Instant(now + timeouts[random.Next(timeouts.Length)]) });
            queue.Add(model[^1]);
            if (random.Next(2) == 0)
            {
                Remove(model[random.Next(model.Count)]);
            }

            foreach (var due in model.Where(item => item.Deadline <= new Instant(now)).ToArray())
            {
                Assert.True(queue.TryPeekExpired(new Instant(now), out var first));
                Assert.Same(due, first);
                Remove(due);
            }

            Assert.False(queue.TryPeekExpired(new Instant(now), out _));
            Assert.Equal(model.Select(static item => item.Deadline).Append(Instant.Never).Min(), queue.EarliestDeadline);
        }

        void Remove(Item item)
        {
            model.Remove(item);
            queue.Remove(item);
        }
    }

    private sealed class Item : DeadlineQueueNode;
}
