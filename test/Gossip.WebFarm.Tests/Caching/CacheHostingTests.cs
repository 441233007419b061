using Gossip.Caching;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

[Real]
public sealed class CacheHostingTests
{
    private static readonly IDataProtectionProvider SharedKeys = new EphemeralDataProtectionProvider();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Smoke]
    public async Task Sessions_and_pages_are_shared_in_any_order_of_registration_and_outlive_a_stop(bool isCacheFirst)
    {
        await using var cluster = new LocalCluster();
        var renders = 0;
        var (first, second) = (await StartAsync(), await StartAsync());
        await Awaiting.UntilAsync(() => cluster.Hosts<WebApplication>().All(static app => CacheScript.IsSettled(app.Get<CacheNode>(), nodes: 2, copies: 1)));
        using var browser = new HttpClient();
        browser.DefaultRequestHeaders.Host = "shop.example";

        Assert.Equal("1", await browser.GetStringAsync(first.Url("/visits"), Token));
        Assert.Equal("2", await browser.GetStringAsync(second.Url("/visits"), Token));
        Assert.Equal("1", await browser.GetStringAsync(first.Url("/page"), Token));
        await Awaiting.UntilAsync(() => cluster.Hosts<WebApplication>().Sum(static app => app.Get<CacheNode>().Entries.Keys().Length) == 2);
        Assert.Equal("1", await browser.GetStringAsync(second.Url("/page"), Token));
        await first.Get<IOutputCacheStore>().EvictByTagAsync("pages", Token);
        Assert.Equal("2", await browser.GetStringAsync(second.Url("/page"), Token));
        Assert.IsType<GossipHybridCache>(first.Get<HybridCache>());

        var owner = first.Get<CacheNode>().Entries.Keys().Any(static key => key[0] == CacheKeyPrefixes.Distributed) ? first : second;
        await owner.StopAsync(Token);
        Assert.Equal("3", await browser.GetStringAsync((owner == first ? second : first).Url("/visits"), Token));

        Task<WebApplication> StartAsync() => cluster.AddWebAsync(
            builder =>
            {
                _ = isCacheFirst ? builder.Services.AddGossipCache() : null;
                builder.Services.AddSession().AddOutputCache().AddSingleton(SharedKeys).AddControllersWithViews();
                builder.Services.AddHybridCache();
                _ = isCacheFirst ? null : builder.Services.AddGossipCache();
                builder.Services.Configure<GossipCacheOptions>(static options => (options.Copies, options.Timeout) = (1, TimeSpan.FromMinutes(1)));
            },
            app =>
            {
                app.UseSession().UseOutputCache();
                app.MapGet("/page", () => $"{Interlocked.Increment(ref renders)}").CacheOutput(static page => page.Tag("pages").Expire(TimeSpan.FromHours(1)));
                app.MapGet("/visits", static (HttpContext context) =>
                {
                    context.Session.SetInt32("visits", (context.Session.GetInt32("visits") ?? 0) + 1);
                    return $"{context.Session.GetInt32("visits")}";
                });
            });
    }

    [Fact]
    [Smoke]
    public async Task One_node_works_without_options_is_healthy_and_has_the_documented_metrics()
    {
        await using var cluster = new LocalCluster();
        var app = await cluster.AddWebAsync(static builder => builder.Services.AddGossipCache());
        await app.Get<IDistributedCache>().SetStringAsync("key", "value", Token);
        Assert.Equal("value", await app.Get<IDistributedCache>().GetStringAsync("key", Token));
        Assert.Equal(HealthStatus.Healthy, await app.HealthAsync("gossip-cache"));

        var sums = await app.MeasureAsync("gossip.cache.", "caching.md");
        Assert.Equal((1, 1), (sums["reads"], sums["writes"]));
    }

    [Fact]
    public async Task Cache_works_before_the_host_runs_and_in_the_last_service_to_stop()
    {
        await using var cluster = new LocalCluster();
        var other = await cluster.AddWebAsync(static builder => builder.Services.AddGossipCache());
        var app = await cluster.AddWebAsync(
            static builder => builder.Services.AddGossipCache().Insert(0, ServiceDescriptor.Singleton<IHostedService, LastWords>()),
            static app => Task.Run(() => app.Get<IDistributedCache>().SetString("menu", "soup")).Wait(Token));
        Assert.Equal("soup", await other.Get<IDistributedCache>().GetStringAsync("menu", Token));

        await app.StopAsync(Token);

        Assert.Equal("closed", await other.Get<IDistributedCache>().GetStringAsync("menu", Token));
    }

    [Fact]
    public async Task Named_applications_have_their_own_entries_and_read_units()
    {
        await using var cluster = new LocalCluster();
        var (shop, blog) = (await StartAsync("shop"), await StartAsync("blog"));

        await shop.Get<IDistributedCache>().SetStringAsync("user", "ann", Token);

        Assert.Null(await blog.Get<IDistributedCache>().GetAsync("user", Token));
        Assert.Equal("ann", await (await StartAsync("shop")).Get<IDistributedCache>().GetStringAsync("user", Token));
        Assert.True(shop.Get<IOptions<GossipCacheOptions>>().Value is { MaxBytes: 16 << 20, Timeout.TotalSeconds: 50 });

        Task<WebApplication> StartAsync(string name) => cluster.AddWebAsync(builder =>
        {
            (builder.Configuration["GossipCache:MaxBytes"], builder.Configuration["GossipCache:Timeout"]) = ("16MiB", "50s");
            builder.Services.AddGossipCache().AddGossip(options => options.ApplicationName = name);
        });
    }

    [Fact]
    public async Task Wrong_options_are_named_at_the_start()
    {
        await using var cluster = new LocalCluster();
        var copies = await Assert.ThrowsAsync<OptionsValidationException>(() => cluster.AddWebAsync(static builder =>
        {
            builder.Configuration["GossipCache:Copies"] = "0";
            builder.Services.AddGossipCache();
        }));
        var client = await Assert.ThrowsAsync<OptionsValidationException>(
            () => cluster.AddWebAsync(static builder => builder.Services.AddGossipCache().AddGossip(static node => node.Client = true)));
        Assert.Contains("GossipCache:Copies", copies.Message, StringComparison.Ordinal);
        Assert.Contains("Remove Gossip:Client", client.Message, StringComparison.Ordinal);
    }

    private sealed class LastWords(IDistributedCache cache) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => cache.RefreshAsync("menu", cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => cache.SetStringAsync("menu", "closed", cancellationToken);
    }
}
