using Gossip.Hosting;
using Gossip.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Security;

/// <summary>Tests the health of a node whose keys differ from its configuration.</summary>
[Virtual]
public sealed class ConfiguredKeysTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Gossip:EncryptionKeys:0")]
    [InlineData("Orleans:Clustering:EncryptionKeys")]
    public async Task Node_is_degraded_until_its_configuration_has_the_key_in_use(string setting)
    {
        await using var cluster = await MemoryNodes.StartAsync(["a", "b"], static options =>
        {
            options.Table = null;
            options.EncryptionKeys.Add(SealBench.Key);
        }, cancellationToken: Token);
        var configuration = new ConfigurationBuilder().AddInMemoryCollection().Build();
        var check = new GossipHealthCheck(cluster["b"], configuration: configuration);

        await cluster.RunAsync(cluster["a"].Keys.AddEverywhereAsync(SealBench.OtherKey, Token), Token);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync()).Status);

        await cluster.RunAsync(cluster["a"].Keys.UseEverywhereAsync(SealBench.OtherKey, force: false, Token), Token);
        configuration[setting] = "mistyped";
        var health = await CheckAsync();
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("could not rejoin after a restart", health.Description, StringComparison.Ordinal);

        configuration[setting] = SealBench.OtherKey;
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync()).Status);

        Task<HealthCheckResult> CheckAsync() => cluster.RunAsync(check.CheckHealthAsync(new HealthCheckContext(), Token), Token);
    }
}
