using System.Collections.Concurrent;
using Gossip.Hosting;
using Gossip.Tests.Discovery.Dns;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Samples;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>Nodes that find each other by one name, as the pods of a StatefulSet do. The next pod starts only when the one before is ready.</summary>
[Real]
public sealed class GossipHealthCheckTests : IAsyncDisposable
{
    private const int Nodes = 3;
    private const string Name = "app.example";

    private readonly LocalCluster _cluster = new() { StopsAtOnce = true };
    private readonly int _port = FreePorts.Find(1)[0];
    private readonly ConcurrentQueue<string> _addresses = [];
    private readonly FakeDns _dns;

    public GossipHealthCheckTests() => _dns = new FakeDns((query, _) => [DnsBytes.Reply(
        query,
        answers: DnsBytes.Asked(query).Type == DnsBytes.A ? [.. _addresses.ToArray().Select(static ip => DnsBytes.Address(Name, ip, ttl: 0))] : [],
        authorities: [DnsBytes.StartOfAuthority("example", ttl: 0, minimum: 0)])]);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _dns.DisposeAsync();
    }

    [Fact]
    public async Task Node_that_only_waits_for_others_to_start_is_ready()
    {
        for (var index = 0; index < Nodes; index++)
        {
            await StartAsync(index);
            await IsAsync(_cluster[^1], index < Nodes - 1 ? HealthStatus.Degraded : HealthStatus.Healthy);
        }

        // A read without the last node needs the vote of the first one, so the first one has the table on its disk.
        await Awaiting.UntilAsync(async () => (await Task.WhenAll(_cluster.Nodes.Select(static node => node.GetTableStatusAsync(Token)))).All(
            static status => status is { IsVoter: true, Voters.Length: Nodes }));
        await _cluster.KillAsync(_cluster[^1]);
        await _cluster[0].Table.ReadAllAsync(Token);

        // All start again, one after the other. The first one has a third of the votes.
        await KillAllAsync();
        await StartAsync(0);
        await IsAsync(_cluster[0], HealthStatus.Degraded);

        // Where there is a table, others can be found: a name that leads nowhere is misspelled, and an address that does not answer is theirs.
        _addresses.Clear();
        await IsAsync(_cluster[0], HealthStatus.Unhealthy);
        _addresses.Enqueue(Address(1)); // first, so that the name never leads to this node alone
        _addresses.Enqueue(Address(0));
        await IsAsync(_cluster[0], HealthStatus.Unhealthy);
    }

    [Fact]
    public async Task Node_that_lost_the_others_fails_the_strict_check()
    {
        await Task.WhenAll(Enumerable.Range(0, Nodes).Select(StartAsync));
        await IsAsync(_cluster[^1], HealthStatus.Healthy);
        var last = _cluster[^1];
        await KillAllAsync(except: last);
        _addresses.Enqueue($"{last.View.Local.Address.Address}");
        await IsAsync(last, HealthStatus.Unhealthy);
    }

    private static string Address(int index) => $"127.0.0.{index + 1}";

    private static Task IsAsync(GossipNode node, HealthStatus status) =>
        Awaiting.UntilAsync(async () => (await new GossipHealthCheck(node).CheckHealthAsync(new HealthCheckContext(), Token)).Status == status);

    private async Task StartAsync(int index)
    {
        LoopbackNode.SkipWithOneLoopbackAddress();
        var options = new GossipOptions
        {
            ClusterName = _cluster.Name,
            BindAddress = $"{Address(index)}:{_port}",
            Profile = GossipProfile.Local,
            Seeds = { $"{Name}:{_port}" },
            SeedsMustResolve = false,
            DnsServers = { $"{_dns.Endpoint}" },
            Table = new TableOptions { DataDirectory = _cluster.DirectoryOf(index), InitialNodes = Nodes },
        };
        await _cluster.AddAsync(options);
        _addresses.Enqueue(Address(index));
    }

    private async Task KillAllAsync(GossipNode? except = null)
    {
        await Task.WhenAll(_cluster.Nodes.Where(node => node != except).Select(_cluster.KillAsync));
        _addresses.Clear();
    }
}
