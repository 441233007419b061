using Gossip.Tables;
using Xunit;

namespace Gossip.Tests.Tables;

public sealed class TableVersionFeedTests
{
    [Fact]
    public void Number_that_a_read_does_not_reach_is_forgotten()
    {
        var feed = new TableVersionFeed();
        feed.Advance(9);
        feed.LowerIfUnchanged(expected: 9, number: 4);
        Assert.True(feed.Read(out var latest, out var next));
        Assert.Equal(4, latest);

        feed.Advance(5);
        Assert.True(next.IsCompleted);
        feed.LowerIfUnchanged(expected: 4, number: 3); // another read has learned more since
        Assert.Equal(5, feed.Latest);
    }
}
