using System.Collections.Concurrent;
using System.Net;
using Gossip.ServiceDiscovery;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;
using Yarp.ReverseProxy.Configuration;

namespace Gossip.WebFarm.Tests;

[Real]
public sealed class ServiceDiscoveryTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Smoke]
    public async Task Client_reaches_the_ready_members_with_the_tag_and_other_hosts_as_before()
    {
        await using var cluster = new LocalCluster();
        var isReady = true;
        var caller = await StartAsync(cluster, "caller", tag: "web");
        await StartAsync(cluster, "one");
        await StartAsync(cluster, "two", isReady: () => Volatile.Read(ref isReady));
        using var client = caller.Get<IHttpClientFactory>().CreateClient();

        await UntilOfferedAsync(caller, 2);
        Assert.Equal(["one", "two"], (await AskAsync("http://orders")).Order());
        Assert.Equal(["one", "two"], (await AskAsync("https+http://ORDERS")).Order());
        Assert.InRange((await caller.MeasureAsync("gossip.discovery.", "web-farm.md"))["members"], 2, 3); // the caller offers itself too
        Assert.Equal(["caller"], await AskAsync($"{caller.Url()}"));

        Volatile.Write(ref isReady, false);
        await Awaiting.UntilAsync(async () => await AskAsync("http://orders") is ["one"]);

        async Task<string[]> AskAsync(string url) =>
            [.. (await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => client.GetStringAsync(new Uri(url), Token)))).Distinct()];
    }

    [Fact]
    public async Task Rolling_restart_behind_YARP_under_load_fails_no_request()
    {
        await using var cluster = new LocalCluster();
        var proxy = await cluster.AddWebAsync(
            static builder => builder.Services.AddGossipServiceDiscovery(static options => options.DrainTime = default).AddReverseProxy()
                .AddServiceDiscoveryDestinationResolver()
                .LoadFromMemory(
                    [new() { RouteId = "all", ClusterId = "orders", Match = new() { Path = "{**path}" } }],
                    [
                        new()
                        {
                            ClusterId = "orders",
                            Destinations = new Dictionary<string, DestinationConfig> { ["all"] = new() { Address = "http://orders" } },
                        },
                    ]),
            static app => app.MapReverseProxy());
        WebApplication[] old = [await StartAsync(cluster, "old-0"), await StartAsync(cluster, "old-1")];
        await Awaiting.UntilAsync(
            () => proxy.Get<Yarp.ReverseProxy.IProxyStateLookup>().GetClusters().Single().DestinationsState.AvailableDestinations.Count == 2);

        using var client = new HttpClient();
        var (answered, isDone) = (new ConcurrentDictionary<string, bool>(), false);
        var load = Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            while (!Volatile.Read(ref isDone))
            {
                answered[await client.GetStringAsync(proxy.Url(), Token)] = true;
                await Task.Delay(2, Token);
            }
        }));
        for (var i = 0; i < old.Length; i++)
        {
            await old[i].StopAsync(Token);
            await StartAsync(cluster, $"new-{i}", drains: false);
            await Awaiting.UntilAsync(() => answered.ContainsKey($"new-{i}") || load.IsCompleted);
        }

        Volatile.Write(ref isDone, true);
        await load;
    }

    [Theory]
    [InlineData("http://[::]:8080", "10.0.0.4", "http://10.0.0.4:8080/")]
    [InlineData("https://+:443", "fd00::4", "https://[fd00::4]/")]
    [InlineData("http://localhost:5000", "127.0.0.1", "http://localhost:5000/")]
    [InlineData("http://localhost:5000", "10.0.0.4", null)]
    [InlineData("http://unix:/run/web.sock", "10.0.0.4", null)]
    public void Listening_address_becomes_one_that_others_can_reach(string listening, string node, string? url) =>
        Assert.Equal(url, UrlPublisher.Reachable(listening, IPAddress.Parse(node))?.AbsoluteUri);

    private static Task UntilOfferedAsync(WebApplication app, int count) => Awaiting.UntilAsync(async () =>
        app.Get<MemberUrls>().Find("orders", MemberUrls.Schemes).Count == count
        && (await app.Get<Microsoft.Extensions.ServiceDiscovery.ServiceEndpointResolver>().GetEndpointsAsync("http://orders", Token)).Endpoints.Count == count);

    private static Task<WebApplication> StartAsync(LocalCluster cluster, string name, string tag = "orders", Func<bool>? isReady = null, bool? drains = null) =>
        cluster.AddWebAsync(
            builder => builder.Services
                .AddGossip(options => options.Tags.Add(tag))
                .AddGossipServiceDiscovery(options =>
                {
                    options.HealthCheckTag = isReady is null ? null : "serving";
                    options.DrainTime = drains == false ? default : options.DrainTime;
                })
                .AddHealthChecks().AddCheck("own", () => isReady?.Invoke() != false ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(), ["serving"]),
            app =>
            {
                app.MapGet("/", () => name);
                _ = name == "old-1" ? GossipWebEndpoint.Create(app.Services) : null; // such a node stops before its server
            });
}
