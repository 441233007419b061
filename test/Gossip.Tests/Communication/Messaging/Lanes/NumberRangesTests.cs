using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

public sealed class NumberRangesTests
{
    [Fact]
    public void Merge_joins_numbers_in_any_order_up_to_the_limit()
    {
        var ranges = new NumberRanges(maxCount: 4);

        foreach (var number in new ulong[] { 9, 2, 3, 1, 11, 12, 13, 14, 15, 4, 8 })
        {
            ranges.Add(number);
        }

        Assert.Equal([(1, 4), (8, 2), (11, 4), (15, 1)], ranges.Merge().ToArray());
    }
}
