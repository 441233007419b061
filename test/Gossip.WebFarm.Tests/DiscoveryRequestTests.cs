using System.Net;
using Gossip.ServiceDiscovery;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;
using Xunit;

namespace Gossip.WebFarm.Tests;

/// <summary>Where the requests of an <see cref="HttpClient"/> go.</summary>
[Real]
public sealed class DiscoveryRequestTests
{
    private static readonly Uri Orders = new("http://orders");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Retry_goes_to_another_member(bool isDiscoveryFirst)
    {
        await using var cluster = new LocalCluster();
        await OfferAsync(cluster, "http://one.test");
        await OfferAsync(cluster, "http://two.test");
        var (hosts, other) = (new List<string>(), (HttpClient?)null);
        using var client = other = await CallerAsync(cluster, 2, services =>
        {
            _ = isDiscoveryFirst ? Discover(services) : null;
            services.ConfigureHttpClientDefaults(static http => http.AddStandardResilienceHandler(static options => options.Retry.Delay = TimeSpan.Zero));
            Answer(services, async url =>
            {
                hosts.Add(url.Host);
                if (hosts.Count == 1)
                {
                    await other!.GetStringAsync(Orders, Token); // gives the next turn to the failed member
                    throw new HttpRequestException("refused");
                }
            });
        });

        await client.GetStringAsync(Orders, Token);
        Assert.Equal(3, hosts.Count);
        Assert.NotEqual(hosts[0], hosts[2]);
    }

    [Theory]
    [InlineData("https+http://orders/a?b", null, "https://one.test:8443/a?b")]
    [InlineData("https+http://orders", "http", "http://one.test:8080/")]
    [InlineData("http://orders", "https", "http://orders/")]
    [InlineData("http://orders:9000", null, "http://one.test:9000/")]
    [InlineData("http://billing", null, "http://configured.test:81/")]
    public async Task Request_obeys_schemes_port_and_configuration(string url, string? allowed, string sent)
    {
        await using var cluster = new LocalCluster();
        await OfferAsync(cluster, "http://one.test:8080", "https://one.test:8443");
        using var client = await CallerAsync(cluster, 1, services => Answer(services).Configure<ServiceDiscoveryOptions>(options =>
        {
            options.AllowAllSchemes = allowed is null;
            options.AllowedSchemes.Add(allowed ?? "http");
        }));

        Assert.Equal(sent, await client.GetStringAsync(new Uri(url), Token));
    }

    [Fact]
    public async Task Response_names_the_target_of_a_redirect()
    {
        await using var cluster = new LocalCluster();
        var outside = await cluster.AddWebAsync(static builder => builder.Services.AddGossip());
        var member = await cluster.AddWebAsync(
            static builder => Discover(builder.Services).AddGossip(static options => options.Tags.Add("orders")),
            app => app.MapGet("/", () => Results.Redirect(outside.Url("/moved").AbsoluteUri)));
        using var client = await CallerAsync(cluster, 1, static _ => { });

        foreach (var url in new[] { member.Url(), new UriBuilder(member.Url()) { Host = "localhost" }.Uri, Orders })
        {
            using var response = await client.GetAsync(url, Token);
            Assert.Equal(outside.Url("/moved"), response.RequestMessage!.RequestUri);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Members_are_reached_before_the_start_and_during_the_stop(bool callsBeforeRun)
    {
        await using var cluster = new LocalCluster();
        await OfferAsync(cluster, "http://one.test");
        List<string> sent = [];
        var app = await cluster.AddWebAsync(
            builder => Discover(Answer(builder.Services).AddHostedService(provider => new Caller(provider, sent))),
            built => (callsBeforeRun ? Task.Run(() => new Caller(built.Services, sent).StartAsync(Token), Token) : Task.CompletedTask).Wait(Token));
        await app.StopAsync(Token);

        Assert.Equal(Enumerable.Repeat("http://one.test/", callsBeforeRun ? 3 : 2), sent);
    }

    private static IServiceCollection Discover(IServiceCollection services) =>
        services.AddGossipServiceDiscovery(static options => options.DrainTime = TimeSpan.Zero);

    private static IServiceCollection Answer(IServiceCollection services, Func<Uri, Task>? onRequest = null) =>
        services.ConfigureHttpClientDefaults(http => http.ConfigurePrimaryHttpMessageHandler(() => new Echo(onRequest)));

    private static Task<WebApplication> OfferAsync(LocalCluster cluster, params string[] urls) => cluster.AddWebAsync(builder => Discover(builder.Services)
        .AddGossip(static options => options.Tags.Add("orders"))
        .Configure<GossipDiscoveryOptions>(options => Array.ForEach(urls, url => options.Urls.Add(new Uri(url)))));

    private static async Task<HttpClient> CallerAsync(LocalCluster cluster, int members, Action<IServiceCollection> add)
    {
        var app = await cluster.AddWebAsync(builder =>
        {
            builder.Configuration.AddInMemoryCollection([new("Services:billing:http:0", "http://configured.test:81")]);
            add(builder.Services);
            Discover(builder.Services);
        });
        await Awaiting.UntilAsync(() => app.Get<MemberUrls>().Find("orders", MemberUrls.Schemes).Count == members);
        return app.Get<IHttpClientFactory>().CreateClient();
    }

    /// <summary>Answers with the URL of the request, in place of the network.</summary>
    private sealed class Echo(Func<Uri, Task>? onRequest) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var url = request.RequestUri!;
            await (onRequest?.Invoke(url) ?? Task.CompletedTask);
            return new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(url.AbsoluteUri) };
        }
    }

    private sealed class Caller(IServiceProvider services, List<string> sent) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            using var client = services.GetRequiredService<IHttpClientFactory>().CreateClient();
            sent.Add(await client.GetStringAsync(Orders, cancellationToken));
        }

        public Task StopAsync(CancellationToken cancellationToken) =>
            services.GetRequiredService<GossipNode>().State == GossipNodeState.Stopped ? Task.CompletedTask : StartAsync(cancellationToken);
    }
}
