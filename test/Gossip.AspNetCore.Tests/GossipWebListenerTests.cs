using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Samples;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests the listener of a node in a process without a web application.</summary>
[Real]
public sealed class GossipWebListenerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("http", "HTTP/1.1 POST")]
    [InlineData("https", "HTTP/2 POST")]
    [InlineData("wss", "HTTP/1.1 GET")]
    public async Task Nodes_in_hosts_without_a_web_application_form_a_cluster(string scheme, string request)
    {
        using var certificate = TestAuthority.Common.Issue();
        using var log = new LogLines();
        var cluster = LocalCluster.NewName();
        using var first = Build(cluster, scheme, null, certificate, log);
        await first.StartAsync(Cancel);
        using var second = Build(cluster, scheme, NodeOf(first).View.Local.WebAddress!.ToString(), certificate, log);
        await second.StartAsync(Cancel);
        await LocalCluster.FormedAsync(NodeOf(first), NodeOf(second));
        await WebNode.TalkAsync(NodeOf(first), NodeOf(second));
        await log.FirstAsync("Request starting " + request);

        // The other nodes get the leave message, so the listener ran until then.
        await second.StopAsync(Cancel);
        Assert.Equal(GossipNodeState.Stopped, NodeOf(second).State);
        await Awaiting.UntilAsync(() => NodeOf(first).View.Find(NodeOf(second).Id)!.State == MemberState.Left);
        await first.StopAsync(Cancel);
    }

    [Fact]
    public async Task Listener_takes_its_certificate_from_the_configuration()
    {
        using var certificate = TestAuthority.Common.Issue();
        using var log = new LogLines();
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllBytesAsync(file, certificate.Export(X509ContentType.Pkcs12), Cancel);
            using var host = Build(LocalCluster.NewName(), "https", null, certificate, log, file);
            await host.StartAsync(Cancel);
            using var handler = new SocketsHttpHandler();
            handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => shown!.GetCertHashString() == certificate.GetCertHashString();
            using var client = new HttpClient(handler);
            using var answer = await client.GetAsync(NodeOf(host).View.Local.WebAddress, Cancel);
            Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
            await host.StopAsync(Cancel);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData(null, "http://127.0.0.1:8080/gossip", "http://127.0.0.1:8080", "/gossip")]
    [InlineData(null, "wss://node.example/gossip", "https://*:443", "/gossip")]
    [InlineData("http://0.0.0.0:8080/inner", "https://node.example/gossip", "http://0.0.0.0:8080", "/inner")]
    [InlineData("http://[::1]:8080/", null, "http://[::1]:8080", "/")]
    public void Listener_address_defaults_to_the_web_address_of_the_node(string? listen, string? reached, string url, string path) =>
        Assert.Equal((url, path), GossipWebListener.GetListenUrlAndPath(listen, reached is null ? null : new Uri(reached)));

    [Theory]
    [InlineData(null, "Web.Address")]
    [InlineData("8080", "Gossip:Listener:Url")]
    public void Listener_without_a_valid_address_names_the_option(string? listen, string option) =>
        Assert.Contains(
            option,
            Assert.Throws<GossipOptionsException>(() => GossipWebListener.GetListenUrlAndPath(listen, null)).Message,
            StringComparison.Ordinal);

    private static GossipNode NodeOf(IHost host) => host.Services.GetRequiredService<GossipNode>();

    private static IHost Build(string cluster, string scheme, string? seed, X509Certificate2 certificate, LogLines log, string? file = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton<ILoggerFactory>(log);
        builder.AddGossip(options =>
        {
            options.ClusterName = cluster;
            options.Profile = GossipProfile.Local;
            options.WebOnly = true;
            options.Web.Address = string.Create(CultureInfo.InvariantCulture, $"{scheme}://127.0.0.1:{FreePorts.Find(1)[0]}/gossip");
            options.Web.Token = WebNode.Token;
            options.Web.ServerCertificateValidation = (_, shown, _, _) => shown!.GetCertHashString() == certificate.GetCertHashString();
            if (seed is not null)
            {
                options.Seeds.Add(seed);
            }
        });
        builder.Configuration["Kestrel:Certificates:Default:Path"] = file;
        builder.AddGossipWebListener(options => options.Certificate = file is null ? certificate : null);
        var host = builder.Build();
        WebNode.Answer(NodeOf(host));
        return host;
    }
}
