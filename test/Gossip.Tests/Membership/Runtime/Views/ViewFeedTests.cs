using Xunit;

namespace Gossip.Tests.Node.Views;

/// <summary>Tests that the view shows the effect of a call when its task completes.</summary>
[Virtual]
public sealed class ViewFeedTests
{
    private const int Updates = 2000;
    private const int Starts = 20;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task View_shows_an_update_when_its_task_completes()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAloneAsync();
        for (var i = 0; i < Updates; i++)
        {
            await node.SetMetadataAsync("count", i, Cancellation);
            Assert.Equal(i, node.View.Local.Metadata.Get<int>("count"));
        }
    }

    [Fact]
    public async Task View_shows_a_started_node_alive_with_its_tags()
    {
        await using var cluster = new LocalCluster();
        for (var i = 0; i < Starts; i++)
        {
            var node = await cluster.AddAloneAsync(options => options.Tags.Add("tag"));
            Assert.Equal(MemberState.Alive, node.View.Local.State);
            Assert.True(node.View.Local.HasTag("tag"));
        }
    }
}
