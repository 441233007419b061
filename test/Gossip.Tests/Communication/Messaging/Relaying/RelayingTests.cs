using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Relaying;

/// <summary>Packets that a member relays between two members that cannot reach each other.</summary>
[Virtual]
public class RelayingTests
{
    private const int Type = MessagingCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Relay_forwards_members_own_packets_unchanged_and_drops_others()
    {
        var cluster = MessagingCluster.Of(3);
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var stranger = new NodeInstance(new NodeId((UInt128)99), 7);
        List<byte[]> sent = [];
        cluster.Network.Cut = (_, to, packet) =>
        {
            Assert.Equal(c.LocalEndpoint, to);
            sent.Add(packet);
            return false;
        };
        var connection = new Connection();

        Ask(b, a.Self, Question(a.Self, c.Self), c.Self, connection);
        Ask(b, stranger, Question(stranger, c.Self), c.Self, connection);
        Ask(b, a.Self, Question(c.Self, c.Self), c.Self, connection); // in the name of another one

        Assert.True(RelayFrame.TryRead(Assert.Single(sent), out var kind, out var frame));
        Assert.Equal(MessageKind.Relayed, kind);
        Assert.Equal(Question(a.Self, c.Self), frame.Packet.ToArray());
        Assert.Equal(1, b.Messages.Service.Counters.Relayed.Value);
        Assert.Equal(2, b.Messages.Service.Counters.Dropped.Value);
        Assert.Empty(connection.Sent);
    }

    [Fact]
    public void Relayed_packet_is_not_relayed_again()
    {
        var cluster = MessagingCluster.Of(3);
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var nested = Wrap(a.Self, MessageKind.Relay, c.Self, Question(a.Self, c.Self));

        b.Messages.Service.OnPacket(Header(c.Self), Wrap(c.Self, MessageKind.Relayed, b.Self, nested), new Connection());

        Assert.Equal(0, cluster.Network.Frames);
        Assert.Equal(0, b.Messages.Service.Counters.Relayed.Value);
    }

    [Fact]
    public void Relay_returns_packets_over_budget_or_for_another_generation()
    {
        var cluster = MessagingCluster.Of(3, options: new MessagingOptions { RelayBytes = 100 });
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var question = Question(a.Self, c.Self);
        Assert.InRange(question.Length, 51, 100);
        var connection = new Connection();

        Ask(b, a.Self, question, c.Self, connection);
        Ask(b, a.Self, question, c.Self, connection);
        Assert.Single(connection.Sent);
        cluster.Clock.Advance(TimeSpan.FromSeconds(1));
        Ask(b, a.Self, question, c.Self, connection);
        Assert.Single(connection.Sent);
        cluster.Clock.Advance(TimeSpan.FromSeconds(1));
        Ask(b, a.Self, question, c.Self with { Generation = 1 }, connection);

        Assert.Equal(2, connection.Sent.Count);
        Assert.Equal(2, b.Messages.Service.Counters.Relayed.Value);
        Assert.All(connection.Sent, packet =>
        {
            Assert.True(RelayFrame.TryRead(packet, out var kind, out var frame));
            Assert.Equal(MessageKind.Returned, kind);
            Assert.Equal(question, frame.Packet.ToArray());
        });
    }

    [Fact]
    public async Task Message_that_the_relay_always_returns_ends_as_Unreachable()
    {
        var cluster = MessagingCluster.Of(3, options: new MessagingOptions { RelayBytes = 1 });
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        Refuse(cluster, a, c);

        var result = await cluster.Run(a.Messages.SendAsync(Target.Node(c.Id), Type, MessagePayload.Empty, cancellationToken: Token).AsTask());

        Assert.Equal(SendOutcome.Unreachable, Assert.Single(result.Targets).Outcome);
        Assert.Equal(0, b.Messages.Service.Counters.Relayed.Value);
    }

    [Fact]
    public async Task Direct_copy_of_a_relayed_message_is_a_duplicate()
    {
        var cluster = MessagingCluster.Of(3);
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var handled = 0;
        c.Messages.Handle(Type, (_, _) =>
        {
            Interlocked.Increment(ref handled);
            return default;
        });
        var refused = Refuse(cluster, a, c);

        var result = await cluster.Run(a.Messages.SendAsync(Target.Node(c.Id), Type, MessagePayload.Empty, cancellationToken: Token).AsTask());
        c.Messages.Service.OnPacket(Header(a.Self), refused[0], new Connection());
        await cluster.RunUntil(() => cluster.Network.IsEmpty && c.Messages.Service.RunningHandlers == 0);

        Assert.True(result.Succeeded, $"{result.Targets[0]}");
        Assert.Equal(1, handled);
        Assert.Equal(1, c.Messages.Service.Counters.Duplicates.Value);
        Assert.True(b.Messages.Service.Counters.Relayed.Value >= 2); // there, and the receipt back
    }

    /// <summary>A firewall turns away what one sends to the other.</summary>
    private static List<byte[]> Refuse(MessagingCluster cluster, TestNode sender, TestNode target)
    {
        List<byte[]> refused = [];
        cluster.Network.Cut = (from, to, packet) =>
        {
            if (from != sender || to != target.LocalEndpoint)
            {
                return false;
            }

            refused.Add(packet);
            sender.Messages.Service.OnUndeliverable(to, packet);
            return true;
        };
        return refused;
    }

    private static void Ask(TestNode relay, NodeInstance sender, byte[] packet, NodeInstance target, Connection connection) =>
        relay.Messages.Service.OnPacket(Header(sender), Wrap(sender, MessageKind.Relay, target, packet), connection);

    private static PacketHeader Header(NodeInstance sender) => new(PacketHeader.CurrentVersion, PacketKind.Data, KeyId: 0, ClusterHash: 0xC1, sender);

    private static byte[] Wrap(NodeInstance sender, MessageKind kind, NodeInstance target, byte[] packet)
    {
        var buffer = new byte[packet.Length + RelayFrame.Overhead];
        return buffer[..RelayFrame.Write(buffer, Header(sender), kind, target, packet)];
    }

    private static byte[] Question(NodeInstance from, NodeInstance to)
    {
        var buffer = new byte[DataPacket.MaxFraming + DeliveryAddress.MaxSize];
        return buffer[..SinglePacket.WriteCancel(buffer, Header(from), new DeliveryAddress(to, 1))];
    }

    private sealed class Connection : ITransportConnection
    {
        public List<byte[]> Sent { get; } = [];

        public long Id => 1;

        public NodeEndpoint Peer => default;

        public NodeEndpoint RemoteEndpoint => default;

        public bool TrySend(ReadOnlySpan<byte> packet)
        {
            Sent.Add(packet.ToArray());
            return true;
        }

        public void Close(Exception? error)
        {
            // There is nothing to close.
        }
    }
}
