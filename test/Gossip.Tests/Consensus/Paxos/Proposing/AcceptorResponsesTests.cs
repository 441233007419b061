using System.Net;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Tables;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>Unanswered requests are counted only for nodes that vote or could vote.</summary>
public sealed class AcceptorResponsesTests
{
    private static readonly AcceptorId Self = PaxosCluster.Id(1);
    private readonly PaxosOutbox _outbox = new();
    private readonly PaxosEngine _engine;

    public AcceptorResponsesTests() => _engine = new PaxosEngine(
        new PaxosSetup
        {
            Self = PaxosCluster.Life(1),
            Acceptor = Self,
            Address = NodeEndpoint.From(IPAddress.Loopback, 1),
            Cluster = "seats",
            Format = TableFormat.Instance,
            Bootstrap = BootstrapPlan.Never,
            RandomSeed = 1,
        },
        new Acceptor(Self),
        _outbox);

    private AcceptorResponses Attendance => _engine.Proposer.Responses;

    [Fact]
    public void Silence_of_nodes_that_cannot_vote_is_forgotten()
    {
        var configuration = Configuration.Of(1, [PaxosCluster.Id(2), PaxosCluster.Id(3)]);
        _engine.OnPeers(new Instant(1), [Peer(2, configuration), Peer(4)]);
        for (var node = 2; node < 100; node++)
        {
            Attendance.OnRequest(PaxosCluster.Id(node), new Instant(1));
        }

        _engine.OnPeers(new Instant(2), [Peer(2, configuration), Peer(4)]);
        Assert.Equal(3, Attendance.Count); // two voters and one candidate
        Assert.True(IsSilent(3) && IsSilent(4));

        _engine.OnPeers(new Instant(3), [Peer(2, Configuration.Of(2, [PaxosCluster.Id(2)])), Peer(4)]);
        Assert.Equal(2, Attendance.Count);
        _engine.OnPeers(new Instant(4), [Peer(2)]);
        Assert.Equal(1, Attendance.Count);
    }

    private bool IsSilent(int node) => Attendance.IsSilent(PaxosCluster.Id(node), new Instant(1) + TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));

    private static PaxosPeer Peer(int node, Configuration? configuration = null) => new(
        PaxosCluster.Id(node).Node,
        NodeEndpoint.From(IPAddress.Loopback, (ushort)node),
        PeerPresence.Present,
        new PaxosAnnouncement
        {
            ReplicaId = PaxosCluster.Id(node).ReplicaId,
            OffersVote = true,
            HistoryId = new HistoryId(PaxosCluster.Incarnation, Guid.Empty, 0),
            Configuration = configuration,
        });
}
