using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Tests how nodes find each other when their <c>NodeRuntime</c> starts.</summary>
[Real]
public class FormationTests
{
    /// <summary>The ports that nodes without options can use.</summary>
    private static readonly int[] DeveloperPorts = [.. Enumerable.Range(GossipAddress.DefaultPort, 256)];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Three_nodes_see_each_other_with_tags_metadata_and_version()
    {
        await using var cluster = new LocalCluster();
        for (var i = 0; i < 3; i++)
        {
            var number = i;
            await cluster.AddAsync(options =>
            {
                options.Tags.Add($"tag-{number}");
                options.Metadata["number"] = $"{number}";
                options.ApplicationVersion = $"{number}.0";
            });
        }

        await cluster.FormedAsync();
        await cluster.UntilAllAsync(node => cluster.Nodes.Select((other, i) => (Member: LocalCluster.Sees(node, other), i)).All(item =>
            item.Member.HasTag($"tag-{item.i}")
            && item.Member.Metadata.TryGetValue("number", out MetadataValue value) && value.Equals($"{item.i}")
            && item.Member.ApplicationVersion == $"{item.i}.0"));
        var view = cluster.Nodes.First().View;
        Assert.Equal(3, view.Members.Length);
        Assert.Single(view.Members, member => member.IsLocal);
        Assert.Equal(cluster.Nodes.Select(node => node.Id).Order(), view.Present.Select(member => member.Id));
    }

    /// <summary>The cluster has its own name, because other programs on this machine may also start nodes without options.</summary>
    [Fact]
    public async Task Twenty_nodes_without_options_take_free_ports_and_meet()
    {
        await using var cluster = new LocalCluster();
        try
        {
            await Task.WhenAll(
                Enumerable.Range(0, 20).Select(_ => cluster.AddAsync(new GossipOptions { ClusterName = cluster.Name, Profile = GossipProfile.Local })));
        }
        catch (GossipBindException e) when (DeveloperPorts.All(IsTaken))
        {
            Skipping.Because($"Others on this machine use all ports that nodes without options may take. {e.Message}");
        }

        await cluster.FormedAsync();
        Assert.All(cluster.Nodes, node => Assert.Contains(node.View.Local.Address.Port, DeveloperPorts));
    }

    [Fact]
    public async Task Node_is_reached_at_its_advertised_address()
    {
        await using var cluster = new LocalCluster();
        await cluster.AddAsync();
        var hidden = await cluster.AddAsync(options =>
        {
            options.BindAddress = "0.0.0.0:0";
            options.AdvertiseAddress = "127.0.0.1:0";
            options.AllowPlaintext = true;
        });
        await cluster.AddAsync();
        await cluster.FormedAsync();

        Assert.True(hidden.RuntimeOrNull!.Transport.LocalEndpoint.IsUnspecified);
        Assert.All(
            cluster.Nodes,
            node => Assert.Equal($"127.0.0.1:{hidden.RuntimeOrNull!.Transport.LocalEndpoint.Port}", LocalCluster.Sees(node, hidden).Address.ToString()));
        Assert.Equal(NodeId.Derive(cluster.Name, LocalCluster.Address(hidden)), hidden.Id);
    }

    [Fact]
    public async Task Node_joins_its_seed_when_the_seed_starts_later()
    {
        await using var cluster = new LocalCluster();
        var later = await cluster.AddAsync();
        var address = LocalCluster.Address(later);
        await later.DisposeAsync();
        var early = await cluster.AddAsync(cluster.Options(options => options.Seeds.Add(address)));
        Assert.Equal(MemberState.Alive, early.View.Local.State);

        var second = await cluster.AddAsync(cluster.Options(options => options.BindAddress = address));
        await Awaiting.UntilAsync(
            () => LocalCluster.Sees(early, second).State == MemberState.Alive && LocalCluster.Sees(second, early).State == MemberState.Alive);
    }

    /// <summary>An empty variable in place of the seeds looks like a first node, which has none.</summary>
    [Fact]
    public async Task Node_without_seeds_logs_that_it_is_alone()
    {
        var logs = new LogLines();
        await using var node = GossipNode.Create(new GossipOptions { BindAddress = "127.0.0.1:0" }, logs);
        await node.StartAsync(Token);
        Assert.Equal(1, logs.Count("No other node was found"));
    }

    [Fact]
    public async Task Start_fails_if_a_seed_cannot_be_resolved_unless_that_is_allowed()
    {
        await using var cluster = new LocalCluster();
        var options = cluster.Options(options => options.Seeds.Add("no-such-host.invalid"));
        var error = await Assert.ThrowsAsync<SeedUnresolvableException>(() => GossipNode.StartAsync(options, cancellationToken: Token));
        Assert.Contains("no-such-host.invalid", error.Message, StringComparison.Ordinal);

        options.SeedsMustResolve = false;
        Assert.Equal(MemberState.Alive, (await cluster.AddAsync(options)).View.Local.State);
    }

    /// <summary>
    /// On most machines localhost is 127.0.0.1 and ::1. Dials to the address where nothing listens would fail again and again, and be logged.
    /// </summary>
    [Fact]
    public async Task Seed_localhost_is_the_node_itself_at_its_own_port()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync();
        var result = Assert.Single(await node.JoinAsync([string.Create(CultureInfo.InvariantCulture, $"localhost:{node.View.Local.Address.Port}")], Token));
        Assert.Equal(JoinFailure.Self, result.Failure);
    }

    [Fact]
    public async Task Node_at_all_addresses_is_reached_at_an_advertised_ipv6_address()
    {
        Skipping.Unless(Socket.OSSupportsIPv6, "This machine has no IPv6.");
        await using var cluster = new LocalCluster();
        await cluster.AddAsync(options => (options.BindAddress, options.AdvertiseAddress, options.AllowPlaintext) = ("0.0.0.0:0", "::1", true));
        await cluster.AddAsync(options => options.BindAddress = "[::1]:0");
        await cluster.FormedAsync();
    }

    private static bool IsTaken(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return false;
        }
        catch (SocketException)
        {
            return true;
        }
    }
}
