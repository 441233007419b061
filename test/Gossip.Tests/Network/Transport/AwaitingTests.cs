using Gossip.Tests.Node;
using Xunit;
using Xunit.Sdk;

namespace Gossip.Tests.Transport;

[Real]
public sealed class AwaitingTests
{
    [Fact]
    public async Task Timeout_prints_the_condition_and_the_logs()
    {
        await using var cluster = await LocalCluster.StartAsync(1);

        var error = await Assert.ThrowsAsync<XunitException>(() => Awaiting.UntilAsync(() => Task.FromResult(cluster.Kills > 0), TimeSpan.Zero));

        Assert.Contains("cluster.Kills > 0", error.Message, StringComparison.Ordinal);
        Assert.Contains(cluster.Name, error.Message, StringComparison.Ordinal);
    }
}
