using System.Net;
using System.Net.Sockets;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Joining;

/// <summary>What JoinAsync answers for each address.</summary>
[Real]
public class JoinTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_address_has_its_own_result()
    {
        await using var cluster = new LocalCluster();
        await using var others = await LocalCluster.StartAsync(1);
        var (a, b) = (await cluster.AddAsync(), await cluster.AddAsync(cluster.Options()));
        using var silent = Bound(listens: true);
        using var closed = Bound(listens: false);
        string[] addresses =
        [
            LocalCluster.Address(b), LocalCluster.Address(a), closed.LocalEndPoint!.ToString()!, silent.LocalEndPoint!.ToString()!,
            LocalCluster.Address(others.Nodes.Single()), "no-such-host.invalid",
        ];

        var results = await a.JoinAsync(addresses, Token);
        Assert.Equal(addresses, results.Select(result => result.Address));
        Assert.Equal(
            [JoinFailure.None, JoinFailure.Self, JoinFailure.Unreachable, JoinFailure.TimedOut, JoinFailure.ClusterMismatch, JoinFailure.Unresolvable],
            results.Select(result => result.Failure));
        Assert.Equal(b.Instance, results[0].By);
        Assert.Null(results[0].Error);
        Assert.All(results.Skip(1), result => Assert.Contains(result.Address, result.Error!.Message, StringComparison.Ordinal));
        Assert.Equal(2, a.View.Present.Count());
        Assert.Single(others.Nodes.Single().View.Members);
    }

    /// <summary>Orleans' port greets a connection at once. Its bytes can end the connection before the join request is written.</summary>
    [Fact]
    public async Task Port_that_greets_in_another_protocol_is_not_said_to_accept_no_connection()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync();
        using var other = Bound(listens: true);
        var address = (System.Net.IPEndPoint)other.LocalEndPoint!;

        var joining = node.JoinAsync([$"{address}"], Token);
        using var connection = await other.AcceptAsync(Token);
        node.Runtime.Pump.OnFrameUndeliverable(Gossip.Primitives.NodeEndpoint.From(address.Address, (ushort)address.Port), [], new InvalidDataException());

        Assert.Contains(
            "accepted the connection, but closed it or uses another protocol",
            Assert.Single(await joining).Error!.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_address_throws_before_anything_is_tried()
    {
        await using var cluster = new LocalCluster();
        var (a, b) = (await cluster.AddAsync(), await cluster.AddAsync(cluster.Options()));

        await Assert.ThrowsAsync<GossipAddressException>(() => a.JoinAsync([LocalCluster.Address(b), "host:port"], Token));
        Assert.Equal(0, a.RuntimeOrNull!.Sockets.Counters.ConnectionsDialled.Value);
        Assert.Single(a.View.Members);
    }

    [Fact]
    public async Task Join_with_a_rejected_application_version_is_refused()
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAsync(options => options.AcceptApplicationVersion = version => version.StartsWith("2.", StringComparison.Ordinal));
        var old = await cluster.AddAsync(cluster.Options(options => options.ApplicationVersion = "1.9"));
        var current = await cluster.AddAsync(cluster.Options(options => options.ApplicationVersion = "2.1"));

        Assert.Equal(JoinFailure.VersionMismatch, (await old.JoinAsync([LocalCluster.Address(a)], Token)).Single().Failure);
        Assert.Equal(JoinFailure.None, (await current.JoinAsync([LocalCluster.Address(a)], Token)).Single().Failure);
        Assert.Null(a.View.Find(old.Id));
    }

    [Fact]
    public async Task Second_process_with_the_id_of_a_live_member_is_refused()
    {
        const string id = "01960f9b72ca7a519efa47c12f42a138";
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAsync();
        var first = await cluster.AddAsync(options => options.NodeId = id);
        await cluster.FormedAsync();
        var second = await cluster.AddAsync(cluster.Options(options => options.NodeId = id));

        Assert.Equal(JoinFailure.DuplicateId, (await second.JoinAsync([LocalCluster.Address(a)], Token)).Single().Failure);
        Assert.Equal(first.Instance, a.View.Find(first.Id)!.Instance);
    }

    [Fact]
    public async Task Join_is_refused_when_MaxMembers_is_reached()
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAsync(options => options.MaxMembers = 2);
        await cluster.AddAsync();
        await cluster.FormedAsync();
        var third = await cluster.AddAsync(cluster.Options());

        Assert.Equal(JoinFailure.Full, (await third.JoinAsync([LocalCluster.Address(a)], Token)).Single().Failure);
        Assert.Equal(2, a.View.Members.Length);
    }

    [Fact]
    public async Task Node_with_a_clock_set_back_joins_with_a_higher_generation()
    {
        const string id = "01960f9b72ca7a519efa47c12f42a138";
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAsync();
        var first = await cluster.AddAsync(options => options.NodeId = id);
        await cluster.FormedAsync();
        await cluster.KillAsync(first);
        await Awaiting.UntilAsync(() => a.View.Find(first.Id)!.State == MemberState.Dead);

        var options = cluster.Options(options => options.NodeId = id);
        options.Tags.Add("back");
        options.Seeds.Add(LocalCluster.Address(a));
        await using var second = await GossipNode.StartAsync(options, timeProvider: new SlowClock(), cancellationToken: Token);
        await Awaiting.UntilAsync(
            () => a.View.Find(second.Id) is { State: MemberState.Alive } member && member.Instance == second.Instance && member.HasTag("back"));
        Assert.True(second.Instance.Generation > first.Instance.Generation);
    }

    private static Socket Bound(bool listens)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        if (listens)
        {
            socket.Listen();
        }

        return socket;
    }

    /// <summary>A wall clock that is an hour behind; it runs as fast as any other.</summary>
    private sealed class SlowClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() - TimeSpan.FromHours(1);
    }
}
