using Gossip.Discovery;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Discovery.Dns;

public sealed class SrvRecordOrderTests
{
    private readonly SeededRandom _random = new(1);

    [Fact]
    public void Lower_priorities_come_first() => Assert.Equal([0, 10, 10, 20], Sort((20, 9), (0, 0), (10, 1), (10, 5)).Select(record => record.Priority));

    [Fact]
    public void Records_of_equal_priority_are_drawn_by_weight()
    {
        const int rounds = 20_000;
        var first = Enumerable.Range(0, rounds).CountBy(_ => Sort((0, 60), (0, 0), (0, 30), (0, 10))[0].Weight).ToDictionary();
        Assert.InRange(first[60], rounds * 0.57, rounds * 0.62);
        Assert.InRange(first[30], rounds * 0.28, rounds * 0.32);
        Assert.InRange(first[10], rounds * 0.08, rounds * 0.12);
        Assert.InRange(first[0], 1, rounds * 0.02);
    }

    private List<(int Priority, int Weight)> Sort(params (int Priority, int Weight)[] records) =>
        [.. SrvRecordOrder.Sort(records, static record => record, _random.Next)];
}
