using Gossip.Hosting;
using Gossip.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>Asks the nodes of a <see cref="GossipTestCluster"/> about their registers.</summary>
internal static class RegisterNodes
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static Task<HealthCheckResult> HealthAsync(this GossipTestCluster cluster, string name) =>
        cluster.RunAsync(new GossipHealthCheck(cluster[name]).CheckHealthAsync(new HealthCheckContext(), Token), Token);

    public static Task<TableStatus> StatusAsync(this GossipTestCluster cluster, string name) =>
        cluster.RunAsync(cluster[name].GetTableStatusAsync(Token), Token);

    public static Task<long> CountAsync(this GossipTestCluster cluster, string name) =>
        cluster.RunAsync(cluster[name].Store.IncrementAsync("counter", cancellationToken: Token), Token);

    public static Task PassAsync(this GossipTestCluster cluster, double seconds) => cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds), Token);

    public static async Task UntilHealthAsync(this GossipTestCluster cluster, string name, HealthStatus status, string text = "")
    {
        var health = await cluster.HealthAsync(name);
        for (var left = 600; health.Status != status || !health.Description!.Contains(text, StringComparison.Ordinal); left--)
        {
            Assert.True(left > 0, $"{name} does not become {status} with '{text}'. It is {health.Status}: {health.Description}");
            await cluster.PassAsync(0.25);
            health = await cluster.HealthAsync(name);
        }
    }

    public static async Task UntilHealthyAsync(this GossipTestCluster cluster)
    {
        foreach (var name in cluster.Nodes.Keys)
        {
            await cluster.UntilHealthAsync(name, HealthStatus.Healthy);
        }
    }
}
