using System.Net;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Sending;

/// <summary>Tests best-effort messages between nodes with different transports.</summary>
[Virtual]
public sealed class BestEffortSenderTests
{
    private const int TextType = 300;
    private const ushort AnyPort = 7000;
    private static readonly SendOptions BestEffort = new() { Delivery = Delivery.BestEffort };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Real]
    public async Task Best_effort_message_reaches_members_with_and_without_udp()
    {
        await using var cluster = new LocalCluster();
        var both = await cluster.AddAloneAsync();
        var tcpOnly = await cluster.JoinAsync(both, options => options.TcpOnly = true);
        Assert.True(both.View.Find(tcpOnly.Id)!.TcpOnly);

        await AssertArrivesAsync(both, tcpOnly);
        await AssertArrivesAsync(tcpOnly, both);
    }

    [Fact]
    [Real]
    public async Task Unsendable_datagram_is_reported_as_unreachable()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAloneAsync(); // its socket is of IPv4
        var unreachable = new MemberStatement
        {
            Subject = new NodeInstance(NodeId.Parse("000102030405060708090a0b0c0d0e0f"), 1),
            State = MemberState.Alive,
            Endpoint = NodeEndpoint.From(IPAddress.Parse("2001:db8::1"), AnyPort),
        };
        var packet = TestPacket.Of(unreachable.Subject, (ref WireWriter writer) => unreachable.Write(ref writer), node.Runtime.Identity.ClusterHash);
        await node.Runtime.Pump.CallAsync(
            (engine, now) =>
            {
                engine.OnPacket(now, new PacketSource(unreachable.Endpoint, 0), packet);
                return true;
            },
            Cancellation);

        var result = await node.Messages.SendAsync(Target.Node(unreachable.Subject.Id), TextType, MessagePayload.FromText("hello"), BestEffort, Cancellation);

        Assert.Equal(SendOutcome.Unreachable, Assert.Single(result.Targets).Outcome);
    }

    [Fact]
    public async Task Messages_that_follow_each_other_share_a_datagram()
    {
        const int messages = 10;
        var cluster = MessagingCluster.Of(3);
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var handled = 0;
        using var first = b.Messages.Handle(TextType, CountAsync);
        using var second = c.Messages.Handle(TextType, CountAsync);
        a.Gathers = true;

        foreach (var to in new[] { b, c })
        {
            for (var i = 0; i < messages; i++)
            {
                var result = await a.Messages.SendAsync(Target.Node(to.Id), TextType, MessagePayload.FromText("hello"), BestEffort, Cancellation);
                Assert.True(result.Succeeded);
            }
        }

        await cluster.RunUntil(() => Volatile.Read(ref handled) == 2 * messages);

        Assert.Equal(4, cluster.Network.Datagrams); // the first message to each node was alone

        ValueTask CountAsync(MessageContext context, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref handled);
            return default;
        }
    }

    private static async Task AssertArrivesAsync(GossipNode from, GossipNode to)
    {
        var arrived = new TaskCompletionSource<string>();
        using var handler = to.Messages.Handle(TextType, (context, _) =>
        {
            arrived.TrySetResult(context.ReadText());
            return ValueTask.CompletedTask;
        });
        var result = await from.Messages.SendAsync(Target.Node(to.Id), TextType, MessagePayload.FromText("hello"), BestEffort, Cancellation);
        Assert.Equal(SendOutcome.Sent, Assert.Single(result.Targets).Outcome);
        Assert.Equal("hello", await arrived.Task.InTime());
    }
}
