using System.Collections.Concurrent;
using System.Net;
using Gossip.Primitives;
using Gossip.Testing;
using Gossip.Tests.Transport;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Tests the list of a member's clients, and its events.</summary>
[Virtual]
public sealed class ClientDirectoryTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_is_listed_and_reported_until_it_stops()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster[0];
        ConcurrentQueue<ClientChanged> hooked = [];
        using var hook = member.Hook<ClientChanged>((change, _) =>
        {
            hooked.Enqueue(change);
            return default;
        });
        var client = await cluster.AddAsync(static options => options.Client = true);
        await Awaiting.UntilAsync(() => member.Clients.Count == 1);
        var listed = member.Clients[0];
        Assert.Equal((client.Instance, IPAddress.Loopback), (listed.Instance, listed.Address!.Address));
        Assert.Empty(client.Clients);

        await using var watch = member.WatchClientsAsync(Token).GetAsyncEnumerator(Token);
        ClientChanged[] expected = [new(ClusterChangeKind.Added, listed), new(ClusterChangeKind.Removed, listed)];
        Assert.True(await watch.MoveNextAsync().AsTask().InTime());
        Assert.Equal(expected[0], watch.Current);

        await client.StopAsync(Token);
        Assert.True(await watch.MoveNextAsync().AsTask().InTime());
        Assert.Equal(expected[1], watch.Current);
        Assert.Empty(member.Clients);
        await Awaiting.UntilAsync(() => hooked.Count >= expected.Length);
        Assert.Equal(expected, hooked);

        await member.StopAsync(Token);
        Assert.False(await watch.MoveNextAsync().AsTask().InTime());
    }

    [Fact]
    public async Task Every_member_that_a_client_sends_to_lists_it_and_no_member()
    {
        string[] members = ["a", "b", "c", "d", "e", "f", "g"]; // more than its seeds and its contact
        await using var cluster = await MemoryNodes.StartAsync(members);
        var client = await cluster.AddAsync("client", options => OnlySeed(options, cluster["a"]), Token);
        await cluster.RunAsync(client.Messages.SendAsync(Target.All, MessageTypeNumber.FirstUser, MessagePayload.Empty, Token).AsTask(), Token);

        await cluster.UntilAsync(() => members.All(name => cluster[name].Clients.Count > 0), cancellationToken: Token);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30), Token);
        Assert.All(members, name => Assert.Equal(client.Instance, Assert.Single(cluster[name].Clients).Instance));
    }

    [Fact]
    public async Task Contact_that_a_client_has_not_joined_through_sends_on_a_lane()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        var client = await cluster.AddAsync("client", options => OnlySeed(options, cluster["a"]), Token);
        await cluster.UntilAsync(() => client.View.Find(cluster["b"].Id) is not null, cancellationToken: Token);
        cluster.Cut("a");
        await cluster.UntilAsync(() => cluster["b"].Clients.Count == 1, cancellationToken: Token);

        var patient = new SendOptions { Timeout = TimeSpan.FromMinutes(5) };
        var send = cluster["b"].Messages.SendAsync(Target.Node(client.Id), MessageTypeNumber.FirstUser, MessagePayload.Empty, patient, Token).AsTask();

        Assert.Equal(SendOutcome.NoHandler, Assert.Single((await cluster.RunAsync(send, Token)).Targets).Outcome);
        Assert.Contains(client.Id, cluster["b"].Messages.Service.ClientPeers);
    }

    [Fact]
    public async Task Cut_client_is_removed_and_returns()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        await cluster.AddAsync("client", options => OnlySeed(options, cluster["a"]), Token);
        await cluster.UntilAsync(() => cluster["a"].Clients.Count == 1, cancellationToken: Token);

        cluster.Cut("client");
        await cluster.UntilAsync(() => cluster["a"].Clients.Count == 0, cancellationToken: Token);

        cluster.Heal();
        await cluster.UntilAsync(() => cluster["a"].Clients.Count == 1, cancellationToken: Token);
    }

    [Fact]
    public async Task Contact_removes_a_silent_client_whose_connection_stays_open()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var client = await cluster.AddAsync("client", options => OnlySeed(options, cluster["a"]), Token);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30), Token);
        Assert.Single(cluster["a"].Clients);

        await SilenceAsync(cluster, client);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(21), Token);

        Assert.Empty(cluster["a"].Clients);
        Assert.Equal(client.Instance, cluster["a"].Context.Clients.Find(client.Id));
    }

    [Fact]
    public async Task Client_stays_reachable_when_the_newer_of_two_connections_closes()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var client = await cluster.AddAsync("client", options => OnlySeed(options, cluster["a"]), Token);
        var links = cluster["a"].Runtime.Pump.Links;
        await cluster.UntilAsync(() => cluster["a"].Clients.Count == 1, cancellationToken: Token);

        Assert.True(links.Add(new ClosedConnection(), client.Instance));
        links.Remove(new ClosedConnection());

        var patient = new SendOptions { Timeout = TimeSpan.FromMinutes(5) };
        var result = await cluster.RunAsync(
            cluster["a"].Messages.SendAsync(Target.Clients, MessageTypeNumber.FirstUser, MessagePayload.Empty, patient, Token).AsTask(),
            Token);
        Assert.Equal(SendOutcome.NoHandler, Assert.Single(result.Targets).Outcome);
    }

    [Fact]
    public async Task Watch_of_a_node_that_never_started_ends_with_it()
    {
        var node = GossipNode.Create(new GossipOptions { BindAddress = LocalCluster.AnyPort });
        var changes = node.WatchClientsAsync(Token).ToArrayAsync(Token).AsTask();
        Assert.Empty(node.Clients);
        await node.DisposeAsync();
        Assert.Empty(await changes.InTime());
    }

    internal static void OnlySeed(GossipOptions options, GossipNode seed)
    {
        (options.Client, options.Table) = (true, null);
        options.Seeds.Clear();
        options.Seeds.Add(LocalCluster.Address(seed));
    }

    /// <summary>Makes a client neither poll nor answer pings, without closing its connections.</summary>
    internal static Task SilenceAsync(GossipTestCluster cluster, GossipNode client) =>
        cluster.RunAsync(client.Runtime.LeaveAsync(Token), Token);

    private sealed class ClosedConnection : ITransportConnection
    {
        public long Id => long.MaxValue;

        public NodeEndpoint Peer => default;

        public NodeEndpoint RemoteEndpoint => default;

        public bool TrySend(ReadOnlySpan<byte> packet) => false;

        public void Close(Exception? error)
        {
            // It is closed already.
        }
    }
}
