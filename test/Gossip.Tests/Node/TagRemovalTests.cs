using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>The worked example of test/README.md.</summary>
[Virtual]
public sealed class TagRemovalTests
{
    [Fact]
    public async Task Member_that_drops_its_tag_gets_no_further_message()
    {
        var token = TestContext.Current.CancellationToken;
        await using var cluster = new LocalCluster();
        await cluster.FormAsync(3, static options => options.Tags.Add("web"));
        cluster[1].Messages.Handle<string>(static (_, _, _) => ValueTask.CompletedTask);

        await cluster[2].RemoveTagAsync("web", token);
        await Awaiting.UntilAsync(() => !LocalCluster.Sees(cluster[0], cluster[2]).HasTag("web"));
        var result = await cluster[0].Messages.SendAsync(Target.Tag("web"), "hello", token);

        result.EnsureHandled();
        Assert.Equal(cluster[1].Instance, Assert.Single(result.Targets).Target);
    }
}
