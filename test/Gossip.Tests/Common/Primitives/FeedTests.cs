using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

public sealed class FeedTests
{
    [Fact]
    public void Only_a_higher_version_wakes_the_readers()
    {
        var feed = new ObservableValue<long>(4);
        Assert.True(feed.Read(out _, out var next));

        feed.Advance(3);
        feed.Advance(4);
        Assert.Equal((4, false), (feed.Current, next.IsCompleted));

        feed.Advance(5);
        Assert.Equal((5, true), (feed.Current, next.IsCompleted));
    }

    [Fact]
    public async Task Slow_reader_skips_values_but_gets_the_last_one()
    {
        var feed = new ObservableValue<long>(1);
        await using var reader = feed.ReadAsync(TestContext.Current.CancellationToken).GetAsyncEnumerator(TestContext.Current.CancellationToken);
        Assert.True(await reader.MoveNextAsync());

        feed.Publish(2);
        feed.Publish(3);
        feed.Complete();

        Assert.True(await reader.MoveNextAsync());
        Assert.Equal(3, reader.Current);
        Assert.False(await reader.MoveNextAsync());
        Assert.False(feed.Read(out _, out var next));
        Assert.True(next.IsCompleted);
    }
}
