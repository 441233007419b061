using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Gossip.Tests;
using Gossip.Tests.Discovery.Dns;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Samples;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests URLs whose host names only the node's own DNS servers know.</summary>
[Real]
public sealed class UrlHostResolverTests
{
    private const string Name = "ana.gossip.test";
    private const string Service = "_gossip._tcp.gossip.test";

    private static readonly IPAddress[] Own = [IPAddress.Parse("127.0.0.2")];
    private static readonly IPAddress[] OfSystem = [IPAddress.Parse("127.0.0.3")];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("https", false)]
    [InlineData("https", true)]
    [InlineData("wss", false)]
    [InlineData("http", false)]
    [InlineData("ws", true)]
    public async Task Seed_URL_is_resolved_by_DnsServers(string scheme, bool isService)
    {
        await using var site = await Site.StartAsync(scheme, certifiedName: Name);
        await using var client = await site.StartClientAsync(isService ? $"srv+{scheme}://{Service}/gossip" : site.Url);
        await Awaiting.UntilAsync(() => client.View.Find(site.Node.Id) is { IsPresent: true });
        await WebNode.TalkAsync(client, site.Node);
    }

    [Fact]
    public async Task Certificate_for_another_name_is_refused()
    {
        await using var site = await Site.StartAsync("https", certifiedName: "ben.gossip.test");
        await using var client = await site.StartClientAsync(site.Url);
        await Awaiting.UntilAsync(() => !site.Checks.IsEmpty);

        Assert.All(site.Checks, static errors => Assert.True(errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)));
        Assert.Null(client.View.Find(site.Node.Id));
    }

    [Fact]
    public async Task System_resolves_only_names_that_DnsServers_do_not_know()
    {
        var hosts = new UrlHostResolver(static (host, _) => Know(host, "own", Own), static (host, _) => Know(host, "system", OfSystem), new NoTimers());

        Assert.Equal(Own, await hosts.ResolveAsync("own-and-system", Cancel));
        Assert.Equal(OfSystem, await hosts.ResolveAsync("system", Cancel));
        Assert.Equal([IPAddress.IPv6Loopback], await hosts.ResolveAsync("[::1]", Cancel));
        Assert.Contains(
            "DnsServers",
            (await Assert.ThrowsAsync<SocketException>(() => hosts.ResolveAsync("neither", Cancel))).Message,
            StringComparison.Ordinal);

        static Task<IPAddress[]> Know(string host, string part, IPAddress[] addresses) =>
            host.Contains(part, StringComparison.Ordinal) ? Task.FromResult(addresses) : throw new LookupException("there is no such name");
    }

    [Fact]
    public async Task Silent_DnsServers_do_not_hide_a_name_of_the_system()
    {
        var hosts =
            new UrlHostResolver(static (_, _) => new TaskCompletionSource<IPAddress[]>().Task, static (_, _) => Task.FromResult(OfSystem), TimeProvider.System);
        Assert.Equal(OfSystem, await hosts.ResolveAsync("system", Cancel).InTime());
    }

    private sealed class NoTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }

    /// <summary>A member on loopback, and the DNS server that knows its name.</summary>
    private sealed class Site : IAsyncDisposable
    {
        private readonly string _cluster = LocalCluster.NewName();
        private readonly int _port = FreePorts.Find(1)[0];
        private readonly X509Certificate2 _certificate;
        private readonly FakeDns _dns;
        private readonly IHost _host;

        private Site(string scheme, string certifiedName)
        {
            Url = $"{scheme}://{Name}:{_port}/gossip";
            _certificate = TestAuthority.Common.Issue(dnsName: certifiedName);
            _dns = new FakeDns((query, _) => [DnsBytes.Reply(query, answers: Answer(DnsBytes.Asked(query)))]);
            var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
            builder.AddGossip(options =>
            {
                Configure(options);
                (options.WebOnly, options.Web.Address) = (true, Url);
            });
            builder.AddGossipWebListener(options =>
                (options.Url, options.Certificate) = ($"{(scheme is "https" or "wss" ? "https" : "http")}://127.0.0.1:{_port}/gossip", _certificate));
            _host = builder.Build();
            WebNode.Answer(Node);
        }

        public string Url { get; }

        public GossipNode Node => _host.Services.GetRequiredService<GossipNode>();

        /// <summary>What the platform found wrong with the member's certificate, in each handshake.</summary>
        public ConcurrentQueue<SslPolicyErrors> Checks { get; } = [];

        public static async Task<Site> StartAsync(string scheme, string certifiedName)
        {
            var url = new Uri($"{(scheme is "https" or "wss" ? "https" : "http")}://{Name}/");
            Skipping.Unless(
                HttpClient.DefaultProxy.IsBypassed(url) || HttpClient.DefaultProxy.GetProxy(url) is null, "This machine's proxy would resolve the name.");
            var site = new Site(scheme, certifiedName);
            await site._host.StartAsync(Cancel);
            return site;
        }

        public Task<GossipNode> StartClientAsync(string seed)
        {
            var options = new GossipOptions { Client = true, Seeds = { seed } };
            Configure(options);
            return GossipNode.StartAsync(options, cancellationToken: Cancel);
        }

        public async ValueTask DisposeAsync()
        {
            await _host.StopAsync(Cancel);
            _host.Dispose();
            await _dns.DisposeAsync();
            _certificate.Dispose();
        }

        private void Configure(GossipOptions options)
        {
            (options.ClusterName, options.Web.Token, options.AllowPlaintext, options.SeedsMustResolve) = (_cluster, WebNode.Token, true, false);
            options.DnsServers.Add($"{_dns.Endpoint}");
            options.Web.ServerCertificateValidation = (_, _, _, errors) =>
            {
                Checks.Enqueue(errors);
                return errors == SslPolicyErrors.RemoteCertificateChainErrors; // the machine does not trust the authority of the tests
            };
        }

        private byte[][] Answer((string Name, ushort Type) question) => question switch
        {
            (Name, DnsBytes.A) => [DnsBytes.Address(Name, "127.0.0.1")],
            (Service, DnsBytes.Srv) => [DnsBytes.Service(Service, 0, 0, _port, Name)],
            _ => [],
        };
    }
}
