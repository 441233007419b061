using Gossip.Messaging;
using Gossip.Tests.Messaging.Payloads;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging;

[Virtual]
public class FuzzTests
{
    private const int Rounds = 100_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Random_packets_neither_throw_nor_make_a_send_succeed(int seed)
    {
        var random = new Random(seed);
        var cluster = MessagingCluster.Of(3);
        var (a, b, c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        using var texts = b.Messages.Handle(MessagingCluster.Type, (context, _) =>
        {
            context.ReadText();
            return default;
        });
        using var requests = b.Messages.HandleRequest<Order, Receipt>((order, _, _) => new(new Receipt(order.Number, 1)));
        var golden = Golden(a, b);
        var connection = new DeafConnection();
        cluster.Network.Cut = (_, _, _) => true;
        var token = TestContext.Current.CancellationToken;
        var pending = b.Messages.SendAsync(Target.Node(a.Id), MessagingCluster.Type, MessagePayload.Empty, cancellationToken: token).AsTask();
        var ofThird = new PacketHeader(1, PacketKind.Data, 0, b.ClusterHash, c.Self);
        for (var i = 0; i < Rounds; i++)
        {
            var packet = i % 4 == 0 ? Noise(random) : Mutate(random, golden[random.Next(golden.Count)]);
            var header = new PacketHeader(1, PacketKind.Data, 0, b.ClusterHash, random.Next(8) == 0 ? new NodeInstance(new NodeId(99), 1) : a.Self);
            b.Messages.Service.OnPacket(header, packet, i % 8 == 1 ? null : connection);
            b.Messages.Service.OnBroadcast(header.Sender, packet.AsSpan(Math.Min(packet.Length, PacketHeader.Size)));
            b.Messages.Service.OnUndeliverable(a.LocalEndpoint, packet);

            // A sound frame around the same bytes gets them past the checks of a lane.
            var messages = packet.AsSpan(Math.Min(packet.Length, PacketHeader.Size));
            b.Messages.Service.OnPacket(ofThird, LanePacket.Of(ofThird, b.Self, messages, lane: (ulong)i + 1), connection);
        }

        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 0);
        var counters = b.Messages.Service.Counters;
        Assert.True(
            counters is { Dropped.Value: > 1000, Received.Value: > 10, Refused.Value: > 1000 },
            $"{counters.Dropped.Value} {counters.Received.Value} {counters.Refused.Value}");
        var result = await cluster.Run(pending);
        Assert.False(result.Succeeded);
    }

    private static List<byte[]> Golden(TestNode a, TestNode b)
    {
        var packets = new List<byte[]>();
        Add(MessageMode.BestEffort, MessagingCluster.Type, MessagePayload.FromText("hello"));
        Add(MessageMode.Reliable, MessagingCluster.Type, MessagePayload.FromText("hello"));
        Add(MessageMode.Request, 200, a.Messages.Payload(new Order(1, "x")));
        Add(MessageMode.Reliable, MessagingCluster.Type, TestCompression.Brotli(MessagePayload.FromText(new string('x', 2000))));
        var header = new PacketHeader(1, PacketKind.Data, 0, b.ClusterHash, a.Self);
        var address = new DeliveryAddress(b.Self, 77);
        var buffer = new byte[500];
        packets.Add(buffer[..SinglePacket.WriteAnswer(buffer, header, MessageKind.Receipt, address, new Answer(SendOutcome.Failed, "why"))]);
        var start = DataPacket.Begin(buffer, header);
        packets.Add(
            buffer[..(start
                + DataPacket.AppendAnswer(buffer.AsSpan(start), MessageKind.Receipt, address, new Answer(SendOutcome.Refused, "why"), count: 300))]);
        packets.Add(buffer[..SinglePacket.WriteAnswer(buffer, header, MessageKind.Reply, address, new Answer(SendOutcome.Failed, "why", "type"))]);
        packets.Add(buffer[..SinglePacket.WriteCancel(buffer, header, address)]);
        var packer = new DatagramPacker(a, b.Self);
        Assert.True(
            packer.TryAdd(new LaneMessage(MessageMode.BestEffort, MessagingCluster.Type, MessagePayload.FromText("hello"), MessageLimits.DefaultTimeout)));
        var batch = packer.Take();
        packets.Add(batch.Buffer[..batch.Length]);
        return packets;

        void Add(MessageMode mode, int type, MessagePayload payload)
        {
            var body = Gossip.Messaging.Envelope.EncodeBody(
                mode, type, payload, a.TimeProvider.GetUtcNow(), new Dictionary<string, string> { ["k"] = "v" }, TimeSpan.FromSeconds(1));
            var packet = new byte[500];
            packets.Add(packet[..DataPacket.WriteEnvelope(
                packet, new PacketHeader(1, PacketKind.Data, 0, b.ClusterHash, a.Self), new DeliveryAddress(b.Self, 1), body.Span)]);
        }
    }

    private static byte[] Noise(Random random)
    {
        var packet = new byte[random.Next(200)];
        random.NextBytes(packet);
        return packet;
    }

    private static byte[] Mutate(Random random, byte[] golden)
    {
        var packet = golden.ToArray();
        for (var i = random.Next(4); i >= 0; i--)
        {
            packet[random.Next(PacketHeader.Size, packet.Length)] = (byte)random.Next(256);
        }

        return random.Next(5) == 0 ? packet[..random.Next(packet.Length)] : packet;
    }
}
