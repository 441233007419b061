using System.Net;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Tables;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>Members detect a copied or restored data directory when they have seen the other copy.</summary>
public sealed class ReplicaObserverTests
{
    private static readonly AcceptorId Seat = PaxosCluster.Id(1);
    private static readonly Configuration Seats = Configuration.Of(1, [Seat, PaxosCluster.Id(2), PaxosCluster.Id(3)]);

    private readonly ReplicaObserver _watch = new();

    [Fact]
    public void Restart_is_not_taken_for_a_copy()
    {
        See(boots: 5, life: 1);
        See(boots: 6, life: 2);
        Assert.False(Told().ProvesOutdated(Seat.ReplicaId, 6, 2));
        Assert.False(Told().ProvesOutdated(Guid.NewGuid(), 1, 9)); // of another store
    }

    [Theory]
    [InlineData(4, 2)] // restored from a backup
    [InlineData(5, 2)] // copied while it was stopped, and both started
    public void Copied_or_restored_store_is_refuted_by_its_start_count(int boots, int life)
    {
        See(boots: 5, life: 1);
        See(boots, (ulong)life);
        Assert.True(Told().ProvesOutdated(Seat.ReplicaId, boots, (ulong)life));
    }

    [Fact]
    public void Both_copies_lose_their_vote_once_both_were_seen()
    {
        See(boots: 5, life: 1);
        See(boots: 6, life: 2); // copied while it ran, so this one knows less
        See(boots: 5, life: 1);
        Assert.True(Told().IsDuplicated);
        Assert.True(Told().ProvesOutdated(Seat.ReplicaId, 6, 2));
        Assert.True(Told().ProvesOutdated(Seat.ReplicaId, 5, 1));
        See(boots: 7, life: 3);
        Assert.True(Told().IsDuplicated);
    }

    [Fact]
    public void Reports_cover_only_voters_and_are_reused_while_unchanged()
    {
        See(boots: 5, life: 1);
        var told = _watch.Observations;
        See(boots: 5, life: 1);
        Assert.True(told == _watch.Observations);
        _watch.Update(Peers(5, 1), Configuration.Of(2, [PaxosCluster.Id(2)]));
        Assert.Empty(_watch.Observations);
    }

    [Fact]
    public void Node_stops_voting_when_a_member_saw_another_copy_of_its_store()
    {
        var outbox = new PaxosOutbox();
        var engine = Engine(outbox, boots: 4);
        engine.Start(new Instant(1));
        outbox.Clear();
        engine.OnPeers(new Instant(2), [Witness(new ReplicaObservation(Seat.ReplicaId, 3, 77))]);
        Assert.False(engine.HasStorageFailed);
        engine.OnPeers(new Instant(3), [Witness(new ReplicaObservation(Seat.ReplicaId, 4, 77))]);
        Assert.True(engine.HasStorageFailed);
        Assert.False(engine.Announcement.OffersVote);
        Assert.Single(outbox.Events, happening => happening.Kind == PaxosEventKind.StoreSuperseded);
        engine.OnRequest(new Instant(4), PaxosCluster.Life(2), new Query(Position.None, WantsDelta: false) { To = Seat });
        Assert.Empty(outbox.Replies);
    }

    private static PaxosEngine Engine(PaxosOutbox outbox, long boots) => new(
        new PaxosSetup
        {
            Self = PaxosCluster.Life(1),
            Acceptor = Seat,
            Address = NodeEndpoint.From(IPAddress.Loopback, 1),
            Cluster = "stores",
            Format = TableFormat.Instance,
            Bootstrap = BootstrapPlan.Never,
            IsDurable = true,
            OpenCount = boots,
            RandomSeed = 1,
        },
        new Acceptor(Seat),
        outbox);

    private static PaxosPeer Witness(ReplicaObservation seen) => new(
        PaxosCluster.Id(2).Node,
        NodeEndpoint.From(IPAddress.Loopback, 2),
        PeerPresence.Present,
        PaxosAnnouncement.Read(new PaxosAnnouncement { ReplicaId = Guid.AllBitsSet, ReplicaObservations = [seen] }.Encode()));

    private static Dictionary<NodeId, PaxosPeer> Peers(long boots, ulong life) => new()
    {
        [Seat.Node] = new PaxosPeer(
            Seat.Node,
            NodeEndpoint.From(IPAddress.Loopback, 1),
            PeerPresence.Present,
            new PaxosAnnouncement { ReplicaId = Seat.ReplicaId, IsDurable = true, OpenCount = boots, Generation = life }),
    };

    private void See(long boots, ulong life) => _watch.Update(Peers(boots, life), Seats);

    private ReplicaObservation Told() => Assert.Single(_watch.Observations);
}
