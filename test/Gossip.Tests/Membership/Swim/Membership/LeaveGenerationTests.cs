using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>Tests a node that learns of a newer generation of itself while it leaves.</summary>
[Real]
public sealed class LeaveGenerationTests
{
    private const ulong FirstFarewell = 1UL << 32;
    private static readonly NodeInstance Witness = new(NodeId.Parse("000102030405060708090a0b0c0d0e0f"), 1);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Newer_generation_does_not_delay_a_leave(bool stops)
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAloneAsync();
        await using var witness = LoopbackNode.Start();
        var life = node.Instance;
        var to = NodeEndpoint.From(node.View.Local.Address);
        Tell(new MemberStatement { Subject = Witness, State = MemberState.Alive, Endpoint = witness.Endpoint });
        await node.SeesAsync(Witness.Id, MemberState.Alive);

        var leave = stops ? node.StopAsync(Cancellation) : node.LeaveAsync(Cancellation);
        var heard = false;
        while (!heard)
        {
            var (_, packet) = await witness.Sink.Datagrams.NextAsync();
            heard = TestPacket.Messages(packet).Exists(message =>
                message.Kind == MessageKind.Ping && ProbeMessage.TryRead(message.Body, out var ping) && ping.Sequence >= FirstFarewell);
        }

        // The witness answers with a newer generation instead of an acknowledgement. At any other time, that would start a new generation.
        Tell(new MemberStatement
        {
            Subject = life with { Generation = life.Generation + 1 },
            State = MemberState.Alive,
            Endpoint = to,
        });
        await leave.InTime();

        Assert.Equal(life, node.Instance);
        Assert.Equal(stops ? GossipNodeState.Stopped : GossipNodeState.Left, node.State);
        Assert.Equal(MemberState.Left, node.View.Local.State);

        void Tell(MemberStatement statement) => witness.Transport.TrySendDatagram(
            to, TestPacket.Of(Witness, (ref WireWriter writer) => statement.Write(ref writer), node.Runtime.Identity.ClusterHash));
    }
}
