using Gossip.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

[Virtual]
public sealed class ReadinessTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, false, HealthStatus.Degraded)]
    [InlineData(true, true, HealthStatus.Unhealthy)]
    [InlineData(false, false, HealthStatus.Unhealthy)]
    public async Task Lost_majority_fails_only_a_new_or_strict_node(bool wasReady, bool isStrict, HealthStatus expected)
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        var services = new ServiceCollection().AddLogging().AddGossip().AddSingleton(cluster["a"]);
        if (isStrict)
        {
            services.AddHealthChecks().RequireGossipQuorum();
        }

        await using var provider = services.BuildServiceProvider();
        await cluster.CountAsync("a");
        await cluster.PassAsync(10);
        await cluster.UntilHealthAsync("a", HealthStatus.Healthy);
        if (wasReady)
        {
            Assert.Equal(HealthStatus.Healthy, (await CheckAsync()).Status);
        }

        cluster.Cut(["b", "c"]);
        await cluster.UntilHealthAsync("a", HealthStatus.Unhealthy, "The table has no quorum");
        await cluster.UntilHealthAsync("a", HealthStatus.Unhealthy, "The store has no quorum");

        var health = await CheckAsync();
        Assert.Equal(expected, health.Status);
        Assert.Contains("The table has no quorum", health.Description, StringComparison.Ordinal);

        async Task<HealthReportEntry> CheckAsync() =>
            (await cluster.RunAsync(provider.GetRequiredService<HealthCheckService>().CheckHealthAsync(Token), Token)).Entries["gossip"];
    }
}
