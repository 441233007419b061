using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class SplitBrainMonitorTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silos_on_two_tables_that_meet_later_name_each_other_until_one_stops()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var beside = await cluster.AddSiloAsync(static silo => silo.AddGossip());
        var stray = await cluster.AddSiloAsync(static silo => silo
            .ConfigureServices(static services => services.RemoveAll<IMembershipTable>())
            .UseGossipClustering(static options => options.BindAddress = "127.0.0.1:0"));

        await stray.Get<GossipNode>().JoinAsync([$"{beside.Get<GossipNode>().View.Local.Address}"], Token);

        await UntilAsync(beside, HealthStatus.Degraded, $"{stray.Address()}");
        await UntilAsync(stray, HealthStatus.Degraded, $"{beside.Address()}");
        await cluster.StopAsync(stray);
        await UntilAsync(beside, HealthStatus.Healthy, "active");
        Assert.Equal(2, cluster.Warnings.Lines.Count(static line => line.StartsWith("These silos are active", StringComparison.Ordinal)));
    }

    private static Task UntilAsync(IHost silo, HealthStatus status, string text) => Awaiting.UntilAsync(async () =>
    {
        var report = await silo.Get<HealthCheckService>().CheckHealthAsync(Token);
        var entry = report.Entries[SiloHealthCheck.Name];
        return entry.Status == status && entry.Description!.Contains(text, StringComparison.Ordinal);
    });
}
