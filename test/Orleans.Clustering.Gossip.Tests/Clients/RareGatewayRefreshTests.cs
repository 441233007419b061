using Gossip;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A client whose Orleans asks for gateways only at its start.</summary>
[Real]
public sealed class RareGatewayRefreshTests
{
    private readonly string _id = $"{Guid.NewGuid():N}";
    private readonly string _seed = LocalCluster.NewAddress();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_learns_of_a_new_row_and_of_its_death()
    {
        using var silo = Build(builder => builder.UseOrleans(silo => silo.UseSmallCache().UseGossipClustering(options => options.BindAddress = _seed)));
        await silo.StartAsync(Token).InTime();
        using var client = Build(builder => builder.UseOrleansClient(client => client
            .UseGossipClustering(options => options.Seeds.Add(_seed))
            .Configure<GatewayOptions>(static options => options.GatewayListRefreshPeriod = TimeSpan.FromHours(1))));
        await client.StartAsync(Token).InTime();
        var table = silo.Get<IMembershipTable>();
        var messages = client.Get<GossipNode>().Messages;
        var other = Entries.New(SiloStatus.Active);
        other.IAmAliveTime = TimeProvider.System.GetUtcNow().UtcDateTime;

        Assert.True(await table.InsertRow(other, (await table.ReadAll()).Version.Next()));
        await Awaiting.UntilAsync(() => messages.HostLink.Undiscovered.Count == 1);
        await Awaiting.UntilAsync(MarkDeadAsync);
        await Awaiting.UntilAsync(() => messages.HostLink.Undiscovered.Count == 0);

        await client.StopAsync(Token);
        await silo.StopAsync(Token);

        async Task<bool> MarkDeadAsync()
        {
            var rows = await table.ReadRow(other.SiloAddress);
            other.Status = SiloStatus.Dead;
            return await table.UpdateRow(other, rows.Members[0].Item2, rows.Version.Next());
        }
    }

    private IHost Build(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new TestLog());
        configure(builder);
        builder.Services.Configure<ClusterOptions>(options => options.ClusterId = _id);
        return builder.Build();
    }
}
