using System.Net;
using System.Security.Claims;
using System.Text.Json;
using Gossip.Testing;
using Gossip.Tests;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.AspNetCore.Tests;

[Real]
public sealed class DashboardTests
{
    /// <summary>The sign of life between two updates.</summary>
    private const string Beat = "data: {}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("localhost", null, HttpStatusCode.OK)]
    [InlineData("127.0.0.1", null, HttpStatusCode.OK)]
    [InlineData("127.0.0.1", "X-Forwarded-For", HttpStatusCode.Forbidden)] // from a proxy on this machine
    [InlineData("127.0.0.1", "Forwarded", HttpStatusCode.Forbidden)]
    [InlineData("127.0.0.1", "X-Original-For", HttpStatusCode.Forbidden)]
    [InlineData("127.0.0.1", "X-Real-IP", HttpStatusCode.Forbidden)]
    [InlineData("example.com", null, HttpStatusCode.Forbidden)] // a name that its owner points to this machine
    [Smoke]
    public async Task Page_without_authorization_is_for_browsers_on_this_machine_in_development(string host, string? header, HttpStatusCode expected)
    {
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await StartAsync(cluster["a"]);
        foreach (var path in new[] { "/cluster", "/cluster/events" })
        {
            using var client = new HttpClient();
            using var request = new HttpRequestMessage(HttpMethod.Get, application.Urls.First() + path);
            request.Headers.Host = host;
            if (header is not null)
            {
                request.Headers.Add(header, "192.0.2.1");
            }

            using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancel);
            Assert.Equal(expected, response.StatusCode);
        }
    }

    [Theory]
    [InlineData("Production", false, HttpStatusCode.Forbidden)]
    [InlineData("Staging", false, HttpStatusCode.Forbidden)]
    [InlineData("Production", true, HttpStatusCode.OK)]
    public async Task Local_proxy_opens_no_page_outside_development(string environment, bool allowsAnonymous, HttpStatusCode expected)
    {
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await StartAsync(
            cluster["a"], endpoint: allowsAnonymous ? static endpoint => endpoint.AllowAnonymous() : null, environment: environment);
        using var client = new HttpClient();
        foreach (var path in new[] { "/cluster", "/cluster/events" })
        {
            using var response = await client.GetAsync(new Uri(application.Urls.First() + path), HttpCompletionOption.ResponseHeadersRead, Cancel);
            Assert.Equal(expected, response.StatusCode);
        }
    }

    [Theory]
    [InlineData("/cluster")]
    [InlineData("/cluster/events")]
    public async Task Page_with_authorization_is_for_known_users_anywhere(string path)
    {
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await StartAsync(cluster["a"], endpoint: static endpoint => endpoint.RequireAuthorization(), services: static services =>
        {
            services.AddAuthentication(HeaderAuthentication.Scheme);
            services.Configure<AuthenticationOptions>(static options => options.AddScheme<HeaderAuthentication>(HeaderAuthentication.Scheme, null));
            services.AddAuthorization();
        });

        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync("X-Other"));
        Assert.Equal(HttpStatusCode.OK, await GetAsync(HeaderAuthentication.Header));

        async Task<HttpStatusCode> GetAsync(string header)
        {
            using var client = new HttpClient();
            using var request = new HttpRequestMessage(HttpMethod.Get, application.Urls.First() + path);
            request.Headers.Host = "cluster.example";
            request.Headers.Add(header, "ann");
            using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancel);
            return response.StatusCode;
        }
    }

    [Fact]
    [Long]
    public async Task Events_show_200_members_at_work()
    {
        await using var cluster = await GossipTestCluster.StartAsync(
            Enumerable.Range(0, 200).Select(static number => $"n{number}"), static options => options.Table = null, cancellationToken: Cancel);
        await using var application = await StartAsync(cluster["n0"]);
        using var client = new HttpClient();
        using var events = new StreamReader(await client.GetStreamAsync(application.Urls.First() + "/cluster/events", Cancel));
        await Awaiting.UntilAsync(async () => // where the machine is overloaded, a member may need a moment to refute its death
        {
            var line = await events.ReadLineAsync(Cancel).AsTask().InTime();
            Assert.NotNull(line);
            if (line is "" or Beat)
            {
                return false;
            }

            using var state = JsonDocument.Parse(line["data: ".Length..]);
            var members = state.RootElement.GetProperty("members").EnumerateArray().ToList();
            return members.Count == 200 && members.TrueForAll(static member => member.TryGetProperty("activity", out _));
        });
    }

    [Fact]
    public async Task Client_is_not_among_the_members_of_its_page()
    {
        await using var nodes = await LocalCluster.StartAsync(1);
        var viewer = await nodes.AddAsync(static options => options.Client = true);
        await Awaiting.UntilAsync(() => viewer.View.Members.Length == 2);
        await using var application = await StartAsync(viewer);
        using var client = new HttpClient();
        using var events = new StreamReader(await client.GetStreamAsync(application.Urls.First() + "/cluster/events", Cancel));

        using var state = JsonDocument.Parse((await events.ReadLineAsync(Cancel).AsTask().InTime())!["data: ".Length..]);

        Assert.False(Assert.Single(state.RootElement.GetProperty("members").EnumerateArray()).GetProperty("isLocal").GetBoolean());
    }

    [Fact]
    public async Task Page_allows_only_its_own_script_and_style()
    {
        await using var cluster = await GossipTestCluster.StartAsync("a");
        await using var application = await StartAsync(cluster["a"], endpoint: static endpoint => endpoint.AllowAnonymous());
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Get, application.Urls.First() + "/cluster");
        request.Headers.Host = "cluster.example";
        using var response = await client.SendAsync(request, Cancel);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        var policy = Assert.Single(response.Headers.GetValues("Content-Security-Policy"));
        Assert.StartsWith("default-src 'none'; script-src 'sha256-", policy, StringComparison.Ordinal);
        Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Changes_need_the_option_and_the_header_of_the_page()
    {
        await using var cluster = await GossipTestCluster.StartAsync("a", "b");
        await cluster.KillAsync("b");
        await cluster.UntilAsync(() => cluster["a"].View.Find(cluster.IdOf("b"))?.State == MemberState.Dead, cancellationToken: Cancel);
        await using var reading = await StartAsync(cluster["a"]);
        await using var changing = await StartAsync(cluster["a"], static options => options.AllowChanges = true);

        Assert.Equal(HttpStatusCode.NotFound, await ForgetAsync(reading, "X-Gossip-Dashboard"));
        Assert.Equal(HttpStatusCode.BadRequest, await ForgetAsync(changing, "X-Other"));
        var viewer = await cluster.AddAsync("viewer", static options => options.Client = true, Cancel);
        await cluster.UntilAsync(() => viewer.View.Find(cluster.IdOf("b"))?.State == MemberState.Dead, cancellationToken: Cancel);
        await using var onClient = await StartAsync(viewer, static options => options.AllowChanges = true);
        Assert.Equal(HttpStatusCode.Forbidden, await ForgetAsync(onClient, "X-Gossip-Dashboard")); // "a" lacks AllowUpdates
        Assert.NotNull(cluster["a"].View.Find(cluster.IdOf("b")));
        Assert.Equal(HttpStatusCode.NoContent, await ForgetAsync(changing, "X-Gossip-Dashboard"));
        Assert.Equal(HttpStatusCode.Conflict, await ForgetAsync(changing, "X-Gossip-Dashboard", "a")); // alive
        Assert.Equal(HttpStatusCode.Conflict, await ForgetAsync(changing, "X-Gossip-Dashboard", "a", byName: true));
        Assert.Equal(HttpStatusCode.BadRequest, await ForgetAsync(changing, "X-Gossip-Dashboard", "unknown", byName: true));

        async Task<HttpStatusCode> ForgetAsync(WebApplication application, string header, string name = "b", bool byName = false)
        {
            using var client = new HttpClient();
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{application.Urls.First()}/cluster/forget/{(byName ? name : cluster.IdOf(name))}");
            request.Headers.Add(header, "1");
            using var response = await client.SendAsync(request, Cancel);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task State_keeps_its_released_fields_and_limits_metadata_and_topics()
    {
        await using var cluster = await GossipTestCluster.StartAsync("a");
        var node = cluster["a"];
        await node.UpdateAsync(static update => update.Set("a", new string('x', DashboardJson.MaxValueLength - 1) + "😀"), Cancel);
        for (var number = 0; number <= SubscriptionViewModel.MaxListed; number++)
        {
            await cluster.RunAsync(node.Topics.SubscribeAsync($"t.{number}", static (_, _) => default, Cancel), Cancel);
            await node.UpdateAsync(update => update.Set($"k{number % 40}", 1L), Cancel);
        }

        await using var held = await cluster.RunAsync(node.Locks.AcquireAsync("import", cancellationToken: Cancel), Cancel);
        await using var application = await StartAsync(node);
        using var client = new HttpClient();
        using var events = new StreamReader(await client.GetStreamAsync(application.Urls.First() + "/cluster/events", Cancel));
        JsonElement state = default;
        await Awaiting.UntilAsync(async () => await events.ReadLineAsync(Cancel) is { Length: > 0 } and not Beat and var line
            && (state = JsonElement.Parse(line["data: ".Length..])).GetProperty("areLocksKnown").GetBoolean());

        var (member, table) = (state.GetProperty("members")[0], state.GetProperty("table"));
        AssertFields(state, "time state allowsChanges members table locks");
        AssertFields(member, "id name address state isLocal version tags why activity");
        AssertFields(table, "hasQuorum version diagnosis voters store");
        AssertFields(table.GetProperty("voters")[0], "id name address state isDurable");
        AssertFields(state.GetProperty("locks")[0], "name id holder address token isShared");
        Assert.Equal((MemberViewModel.MaxMetadata, 41), (member.GetProperty("metadata").GetArrayLength(), member.GetProperty("metadataCount").GetInt32()));
        Assert.Equal(new string('x', DashboardJson.MaxValueLength - 1) + "…", member.GetProperty("metadata")[0].GetProperty("value").GetString());
        Assert.Equal((SubscriptionViewModel.MaxListed, true), (state.GetProperty("topics").GetArrayLength(), state.GetProperty("hasMoreTopics").GetBoolean()));

        static void AssertFields(JsonElement element, string names) =>
            Assert.Empty(names.Split(' ').Except(element.EnumerateObject().Select(static field => field.Name)));
    }

    /// <summary>Starts a web application on loopback whose dashboard shows what a node sees.</summary>
    internal static async Task<WebApplication> StartAsync(
        GossipNode node,
        Action<GossipDashboardOptions>? configure = null,
        Action<IEndpointConventionBuilder>? endpoint = null,
        Action<IServiceCollection>? services = null,
        string environment = "Development")
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = environment });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(node); // the cluster disposes it
        services?.Invoke(builder.Services);
        var application = builder.Build();
        var mapped = application.MapGossipDashboard("/cluster", configure);
        endpoint?.Invoke(mapped);
        await application.StartAsync(Cancel);
        return application;
    }

    /// <summary>Knows each user who sends a header.</summary>
    private sealed class HeaderAuthentication : IAuthenticationHandler
    {
        public const string Scheme = "header";
        public const string Header = "X-User";

        private HttpContext _context = null!;

        public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
        {
            _context = context;
            return Task.CompletedTask;
        }

        public Task<AuthenticateResult> AuthenticateAsync() => Task.FromResult(_context.Request.Headers.ContainsKey(Header)
            ? AuthenticateResult.Success(new AuthenticationTicket(new ClaimsPrincipal(new ClaimsIdentity(Scheme)), Scheme))
            : AuthenticateResult.NoResult());

        public Task ChallengeAsync(AuthenticationProperties? properties) => RefuseAsync(StatusCodes.Status401Unauthorized);

        public Task ForbidAsync(AuthenticationProperties? properties) => RefuseAsync(StatusCodes.Status403Forbidden);

        private Task RefuseAsync(int status)
        {
            _context.Response.StatusCode = status;
            return Task.CompletedTask;
        }
    }
}
