using Xunit;

namespace Gossip.Containers.Tests.Clusters;

/// <summary>Sends messages by tag, and compares the sender's result with what the nodes have received.</summary>
internal static class TaggedMessages
{
    /// <summary>Sends once. Exactly the expected nodes must handle the message, once each. Returns the number of targets that failed.</summary>
    public static async Task<int> AssertReachesAsync(this ContainerCluster cluster, NodeContainer sender, string tag, params NodeContainer[] expected)
    {
        var text = $"{Guid.NewGuid():N}";
        var results = await sender.SendAsync(tag, text, TestContext.Current.CancellationToken);

        Assert.True(results.Count(static result => result.Outcome == "Handled") == expected.Length, $"{sender.Name} to {tag}: {string.Join(", ", results.AsEnumerable())}");
        await ContainerCluster.AwaitAsync([.. cluster.Running], report => report.Received.Count(received => received == text) == expected.Count(node => node.Name == report.Name));
        return results.Length - expected.Length;
    }
}
