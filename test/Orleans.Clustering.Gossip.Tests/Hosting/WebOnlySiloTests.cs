using System.Net;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Silos that others reach through the web server of their application, which by default starts after them.</summary>
[Real]
public sealed class WebOnlySiloTests
{
    /// <summary>An orderly stop of both silos takes a second. Connections that do not end, or a table that cannot be reached, take far more.</summary>
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(10);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silos_reached_only_by_MapGossip_form_a_cluster()
    {
        var ports = FreePorts.Find(2);
        await using var first = Build(ports[0], WebOnly);
        await using var second = Build(ports[1], WebOnly);
        await Task.WhenAll(first.StartAsync(Token), second.StartAsync(Token));
        await Awaiting.UntilAsync(() => ActiveIn(first) == 2 && ActiveIn(second) == 2);

        var report = await first.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Token);
        Assert.Equal(HealthStatus.Healthy, report.Entries["gossip-silo"].Status);
        await Task.WhenAll(first.StopAsync(Token), second.StopAsync(Token)).WaitAsync(StopTime, Token);

        void WebOnly(GossipClusteringOptions options)
        {
            options.WebOnly = true;
            foreach (var port in ports)
            {
                options.Seeds.Add(Url(port));
            }
        }
    }

    [Fact]
    public async Task Silo_with_sockets_starts_in_its_turn_and_is_not_ready_before()
    {
        await using var silo = Build(FreePorts.Find(1)[0], static _ => { });
        Assert.False(silo.Services.GetRequiredService<IOptions<HostOptions>>().Value.ServicesStartConcurrently);
        var report = await silo.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Token);
        Assert.Equal(HealthStatus.Unhealthy, report.Entries["gossip-silo"].Status);
    }

    private static int ActiveIn(WebApplication silo) =>
        silo.Services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values.Count(static member => member.Status == SiloStatus.Active);

    private static string Url(int port) => $"http://127.0.0.1:{port}/gossip";

    private static WebApplication Build(int port, Action<GossipClusteringOptions> configure)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls($"http://127.0.0.1:{port}");
        builder.Services.AddRoutingCore().AddLogging();

        // Until then a server waits for its connections.
        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        var ports = FreePorts.Find(2);
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1]).UseGossipClustering((GossipClusteringOptions options) =>
        {
            options.Profile = GossipProfile.Local;
            options.Web.Address = Url(port);
            configure(options);
        }));
        var application = builder.Build();
        application.MapGossip("/gossip");
        return application;
    }
}
