using System.Net;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Samples;

namespace Gossip.AspNetCore.Tests;

/// <summary>
/// A script for <see cref="LocalCluster"/>: the cluster in the manual's picture. Three silos, whose hosts serve the dashboard, and three workers.
/// </summary>
internal sealed class Shop(LocalCluster cluster) : IAsyncDisposable
{
    private const string Name = "shop";

    private static CancellationToken Cancel => WebNode.Cancel;

    /// <summary>Starts the nodes, subscribes to topics, takes locks and fills the store.</summary>
    public static async Task<Shop> StartAsync(LocalCluster cluster)
    {
        string[] seeds = [LocalCluster.NewAddress(), LocalCluster.NewAddress(), LocalCluster.NewAddress()];
        var silos = Enumerable.Range(0, seeds.Length).Select(index => CreateSilo(cluster, index, seeds)).ToArray();
        await Task.WhenAll(silos.Select(static silo => silo.StartAsync(Cancel))).InTime();
        for (var index = 0; index < 3; index++)
        {
            var options = cluster.Options(options => Configure(options, "worker", index, seeds));
            options.Table = new TableOptions { Votes = false };
            options.Tags.Add(index == 1 ? "gpu" : "cpu");
            options.Metadata["slots"] = index == 1 ? "2" : "8";
            await cluster.AddAsync(options);
        }

        await cluster.FormedAsync();
        foreach (var node in cluster.Nodes)
        {
            var isWorker = node.View.Local.HasTag("worker");
            await node.Topics.SubscribeAsync(
                isWorker ? "orders.*.created" : "prices.>", static (_, _) => default, new() { QueueGroup = isWorker ? "billing" : null }, Cancel);
        }

        await cluster[4].Topics.HandleRequestAsync("images.resize", static (context, _) => new(context.Payload), Cancel);
        await cluster[4].Locks.AcquireAsync("invoicing", cancellationToken: Cancel);
        await cluster[3].Locks.AcquireAsync("nightly-import", cancellationToken: Cancel);
        for (var index = 0; index < 110; index++)
        {
            await cluster[0].Store.SetAsync($"catalogue/{index}", new byte[60_000], Cancel);
        }

        return new Shop(cluster);
    }

    /// <summary>Publishes as a shop's front ends would.</summary>
    public async Task TradeAsync(int orders)
    {
        for (var order = 0; order < orders; order++)
        {
            await cluster[order % 3].Topics.PublishAsync(order % 4 == 0 ? "prices.tea" : "orders.eu.created", order, Cancel);
        }
    }

    /// <summary>Stops the silos before the cluster ends their nodes. A silo without its node would wait minutes for the table.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(cluster.Hosts<WebApplication>().Select(static silo => silo.StopAsync(Cancel)));

    private static WebApplication CreateSilo(LocalCluster cluster, int index, string[] seeds)
    {
        var ports = FreePorts.Find(2);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(new TestLog());
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.UseOrleans(silo => silo
            .Configure<ClusterOptions>(static options => (options.ClusterId, options.ServiceId) = (Name, Name))
            .Configure<SiloOptions>(options => options.SiloName = $"web-{index + 1}")
            .ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseGossipClustering(options =>
            {
                LocalCluster.SetDefaults(options);
                Configure(options, "web", index, seeds);
                (options.BindAddress, options.Table!.DataDirectory) = (seeds[index], cluster.DirectoryOf(index));
            }));
        var application = builder.Build();
        application.MapGossipDashboard("/cluster").AllowAnonymous();
        cluster.Adopt(application.Services.GetRequiredService<GossipNode>(), application);
        return application;
    }

    private static void Configure(GossipOptions options, string role, int index, string[] seeds)
    {
        (options.ClusterName, options.ServiceId, options.NodeId, options.ApplicationVersion) = (Name, Name, $"{role}-{index + 1}", "2.4.1");
        options.Tags.Add(role);
        options.Tags.Add($"zone-{(char)('a' + index)}");
        foreach (var seed in seeds)
        {
            options.Seeds.Add(seed);
        }
    }
}
