using System.Globalization;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Samples;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Applications that stop their web server and their node.</summary>
[Real]
public sealed class ServerStopTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("ws")]
    [InlineData("http")]
    public async Task Web_server_stops_with_open_connections_while_the_node_runs(string scheme)
    {
        var port = FreePorts.Find(1)[0];
        var url = string.Create(CultureInfo.InvariantCulture, $"{scheme}://127.0.0.1:{port}/gossip");
        var cluster = LocalCluster.NewName();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}"));

        // Until then a server waits for its connections.
        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        builder.Services.AddGossipNode(options =>
        {
            options.ClusterName = cluster;
            options.Profile = GossipProfile.Local;
            options.BindAddress = "127.0.0.1:0";
            options.Web.Address = url;
        });
        await using var application = builder.Build();
        application.MapGossip("/gossip");
        var node = application.Services.GetRequiredService<GossipNode>();
        await node.StartAsync(Cancel);
        await application.StartAsync(Cancel);
        await using var client = await GossipNode.StartAsync(
            new GossipOptions { ClusterName = cluster, Profile = GossipProfile.Local, Client = true, Seeds = { url } },
            cancellationToken: Cancel);
        await client.WaitForViewAsync(view => view.Find(node.Id) is not null, Cancel);

        await application.StopAsync(Cancel).InTime();
        Assert.Equal(GossipNodeState.Running, node.State);
    }
    [Fact]
    public async Task Node_without_a_port_stops_before_its_web_server()
    {
        var port = FreePorts.Find(1)[0];
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}"));
        builder.Services.AddGossip(options =>
        {
            options.WebOnly = true;
            options.Web.Address = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}/gossip");
        });
        await using var application = builder.Build();
        application.MapGossip("/gossip");
        await application.StartAsync(Cancel);
        var node = application.Services.GetRequiredService<GossipNode>();
        GossipNodeState? state = null;
        using var stopping = application.Lifetime.ApplicationStopping.Register(() => state = node.State); // then the server stops

        await application.StopAsync(Cancel).InTime();

        Assert.Equal(GossipNodeState.Stopped, state);
    }
}
