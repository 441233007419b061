using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gossip.Discovery;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Transport;
using Samples;
using Xunit;

namespace Gossip.Tests.Discovery.Dns;

/// <summary>Tests the DNS client against dnsmasq (Debian package dnsmasq-base).</summary>
[Real]
public sealed class DnsmasqTests
{
    private const int Many = 60;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_finds_services_hosts_and_aliases_of_dnsmasq()
    {
        await using var server = await Dnsmasq.StartAsync([
            "--srv-host=_gossip._tcp.test,b.test,7002,10,0", "--srv-host=_gossip._tcp.test,a.test,7001,0,0",
            "--host-record=a.test,127.0.0.1,::1", "--host-record=b.test,127.0.0.2", "--cname=alias.test,a.test", "--local-ttl=60",
            .. Enumerable.Range(1, Many).Select(i => string.Create(CultureInfo.InvariantCulture, $"--srv-host=_many._tcp.test,node-{i}.test,{7000 + i}"))]);
        var client = server.Client();

        var targets = await client.FindServiceAsync("_gossip._tcp.test", Token).InTime();
        Assert.Equal(["a.test:7001", "b.test:7002"], targets.Select(target => $"{target.Host}:{target.Port}"));
        Assert.Contains(IPAddress.Loopback, targets[0].Addresses);
        Assert.Equal(Many, (await client.FindServiceAsync("_many._tcp.test", Token).InTime()).DistinctBy(target => target.Port).Count());
        Assert.Equal(["127.0.0.1", "::1"], (await client.FindHostAsync("alias.test", Token).InTime()).Select(ip => ip.ToString()));
        Assert.Equal(
            ["127.0.0.1"],
            (await new DnsClient(() => server.Settings with { SearchDomains = ["nowhere.test", "test"] }, TimeProvider.System, 1)
                .FindHostAsync("a", Token)
                .InTime())
                .Where(ip => ip.AddressFamily == AddressFamily.InterNetwork)
                .Select(ip => ip.ToString()));
        var error = await Assert.ThrowsAsync<LookupException>(() => client.FindServiceAsync("_none._tcp.test", Token).InTime());
        Assert.Contains("no such name", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_find_each_other_by_an_srv_record()
    {
        await using var cluster = new LocalCluster();
        var first = await cluster.AddAsync();
        await using var server = await Dnsmasq.StartAsync([
            string.Create(CultureInfo.InvariantCulture, $"--srv-host=_gossip._tcp.test,node.test,{first.View.Local.Address.Port}"),
            "--host-record=node.test,127.0.0.1"]);
        var options = cluster.Options(options => options.DnsServers.Add(server.Endpoint.ToString()));
        options.Seeds.Add("srv+_gossip._tcp.test");
        var second = await cluster.AddAsync(options);
        await cluster.FormedAsync();
        Assert.Equal(
            first.Instance,
            (await second.JoinAsync(
                ["srv+_gossip._tcp.test", "node.test:" + first.View.Local.Address.Port.ToString(CultureInfo.InvariantCulture)], Token))[1].By);
        var failed = (await second.JoinAsync(["srv+_none._tcp.test"], Token)).Single();
        Assert.Equal(JoinFailure.Unresolvable, failed.Failure);
        Assert.Contains("no such name", failed.Error!.Message, StringComparison.Ordinal);
    }

    private sealed class Dnsmasq : IAsyncDisposable
    {
        private TestProcess _process = null!;

        public IPEndPoint Endpoint { get; } = new(IPAddress.Loopback, FreePorts.Find(1)[0]);

        public DnsSettings Settings => new() { Servers = [Endpoint] };

        public DnsClient Client() => new(() => Settings, TimeProvider.System, 1);

        public static async Task<Dnsmasq> StartAsync(string[] records)
        {
            var server = new Dnsmasq();
            string[] arguments =
            [
                "--no-daemon",
                "--conf-file=/dev/null",
                string.Create(CultureInfo.InvariantCulture, $"--port={server.Endpoint.Port}"),
                "--listen-address=127.0.0.1",
                "--bind-interfaces",
                "--no-resolv",
                "--no-hosts",
                "--pid-file",
                "--local=/test/", "--log-facility=/dev/null",
                .. Environment.IsPrivilegedProcess ? (string[])["--user=root"] : [], .. records,
            ];
            server._process = await TestProcess.StartServerAsync("dnsmasq-base", "dnsmasq", arguments, async () =>
            {
                try
                {
                    await server.Client().FindHostAsync("ready.test", Token);
                }
                catch (LookupException e)
                {
                    return !e.Message.Contains("no DNS server", StringComparison.Ordinal);
                }

                return true;
            });
            return server;
        }

        public ValueTask DisposeAsync() => _process.DisposeAsync();
    }
}
