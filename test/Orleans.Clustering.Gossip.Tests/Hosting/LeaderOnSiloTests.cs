using System.Net;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Services that run on one node, in hosts whose node belongs to a silo.</summary>
[Real]
public sealed class LeaderOnSiloTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Service_begins_after_its_silo_started_the_node_and_ends_before_the_node_stops()
    {
        var ports = FreePorts.Find(2);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var (began, endedAsLeader) = (new TaskCompletionSource(), new TaskCompletionSource<bool>());
        builder.Services.AddSingleton(began).AddSingleton(endedAsLeader).AddGossipLeaderService<Job>("job");
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseGossipClustering(static (GossipClusteringOptions options) => options.Profile = GossipProfile.Local));
        using var host = builder.Build();

        await host.StartAsync(Token);
        await began.Task.WaitAsync(Patience, Token);
        Assert.Equal(
            host.Services.GetRequiredService<GossipNode>().Instance,
            (await host.Services.GetRequiredService<GossipLocks>().FindAsync("job", Token))?.Node);
        await host.StopAsync(Token);
        Assert.True(await endedAsLeader.Task.WaitAsync(Patience, Token));
    }

    [Fact]
    public async Task Lock_is_taken_before_the_silo_starts()
    {
        var ports = FreePorts.Find(2);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseGossipClustering(static (GossipClusteringOptions options) => options.BindAddress = "127.0.0.1:0"));
        using var host = builder.Build();

        await using (var migration = await host.Services.GetRequiredService<GossipLocks>().AcquireAsync("migration", cancellationToken: Token))
        {
            await host.StartAsync(Token);
            await migration.ConfirmAsync(Token);
        }

        Assert.Equal(7, await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IEchoGrain>(7).EchoAsync(7));
        await host.StopAsync(Token);
    }

    private sealed class Job(GossipLock leadership, TaskCompletionSource began, TaskCompletionSource<bool> endedAsLeader) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            began.SetResult();
            await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            endedAsLeader.SetResult(leadership.IsHeld);
        }
    }
}
