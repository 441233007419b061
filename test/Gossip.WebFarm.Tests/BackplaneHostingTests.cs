using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.WebFarm.Tests.SignalR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.WebFarm.Tests;

/// <summary>The backplanes of SignalR and FusionCache in a host.</summary>
[Real]
public sealed class BackplaneHostingTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task First_service_reaches_other_nodes_at_its_start_and_stop(bool usesHub)
    {
        await using var cluster = new LocalCluster();
        var (other, client) = await StartAsync(cluster, null);
        var app = await cluster.AddWebAsync(builder =>
        {
            builder.Services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(services => new Early(
                key => usesHub ? SendAsync(services, key) : RemoveAsync(services, key))));
            AddParts(builder, null);
        });
        await ExpectAsync("start");
        await app.StopAsync(Token);
        await ExpectAsync("stop");

        Task ExpectAsync(string key) => Awaiting.UntilAsync(async () => usesHub ? await NextAsync(client) == key : !await HasAsync(other, key));
    }

    [Fact]
    public async Task Application_name_keeps_hubs_presence_and_caches_apart()
    {
        await using var cluster = new LocalCluster();
        var (blog, reader) = await StartAsync(cluster, "blog");
        var (shop, buyer) = await StartAsync(cluster, "shop");
        var sender = await cluster.AddWebAsync(static builder => AddParts(builder, "shop"));
        await cluster.FormedAsync();

        await SendAsync(sender.Services, "shop");
        await RemoveAsync(sender.Services, "start");
        Assert.Equal("shop", await NextAsync(buyer));
        await Awaiting.UntilAsync(async () => !await HasAsync(shop, "start"));
        await sender.StopAsync(Token);

        await SendAsync(blog.Services, "blog");
        Assert.Equal("blog", await NextAsync(reader));
        Assert.True(await HasAsync(blog, "start"));
        Assert.Equal("blog", Assert.Single(blog.Get<IHubPresence<ChatHub>>().List()).User);
    }

    private static void AddParts(WebApplicationBuilder builder, string? name)
    {
        builder.Services.Configure<GossipOptions>(options => options.ApplicationName = name);
        builder.Services.AddSignalR().AddGossip();
        builder.Services.AddFusionCache().WithGossipBackplane();
    }

    private static async Task<(WebApplication App, PipeClient Client)> StartAsync(LocalCluster cluster, string? name)
    {
        var (app, client) = (await cluster.AddWebAsync(builder => AddParts(builder, name)), new PipeClient(name));
        var local = new FusionCacheEntryOptions(TimeSpan.FromHours(1)) { SkipBackplaneNotifications = true };
        await app.Get<HubLifetimeManager<ChatHub>>().OnConnectedAsync(client.Context);
        await app.Get<IFusionCache>().SetAsync("start", 1, local, token: Token);
        await app.Get<IFusionCache>().SetAsync("stop", 1, local, token: Token);
        return (app, client);
    }

    private static async Task<string> NextAsync(PipeClient client) => (await client.ReadAsync().InTime()).Target;

    private static async Task<bool> HasAsync(WebApplication app, string key) => (await app.Get<IFusionCache>().TryGetAsync<int>(key, token: Token)).HasValue;

    private static Task SendAsync(IServiceProvider services, string method) =>
        services.GetRequiredService<HubLifetimeManager<ChatHub>>().SendAllAsync(method, [], Token);

    private static async Task RemoveAsync(IServiceProvider services, string key) =>
        await services.GetRequiredService<IFusionCache>().RemoveAsync(key, new FusionCacheEntryOptions { AllowBackgroundBackplaneOperations = false }, Token);

    private sealed class Early(Func<string, Task> use) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => use("start");

        public Task StopAsync(CancellationToken cancellationToken) => use("stop");
    }
}
