using Gossip.Paxos;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Succession;

/// <summary>Evidence that a register has lost its majority for good.</summary>
public sealed class QuorumLossTests
{
    private static readonly Configuration Seats = LonelyEngine.Seats;

    [Fact]
    public void New_store_proves_a_loss_only_if_its_node_confirms_the_epoch()
    {
        var others = new[] { LonelyEngine.Here(0, store: 2), LonelyEngine.Here(1, store: 2) };
        Assert.True(Of(others) is { IsProven: false, IsSuspected: true });
        Assert.True(Of(Says(others, Seats.Epoch - 1)) is { IsProven: false });
        Assert.True(Of(Says(others, Seats.Epoch)) is { IsProven: true, Lost.Length: 2 });

        var elsewhere = LonelyEngine.HistoryId with { Incarnation = Guid.AllBitsSet };
        Assert.True(Of([.. Says(others, Seats.Epoch).Select(peer => peer.Knows(elsewhere))]) is { IsProven: false });
    }

    [Fact]
    public void Unreachable_voters_do_not_prove_a_loss()
    {
        Assert.True(Of(LonelyEngine.Gone(0), LonelyEngine.Gone(1)) is { IsProven: false, IsSuspected: false });
        Assert.True(Of() is { IsProven: false, IsSuspected: false });
    }

    [Fact]
    public void Voters_that_left_are_lost_only_if_they_stored_in_memory()
    {
        PaxosPeer[] left = [Left(0), Left(1)];
        Assert.False(Of(left).IsProven);
        Assert.True(Of([.. left.Select(peer => peer with { Announcement = peer.Announcement! with { IsDurable = false } })]).IsProven);
    }

    [Fact]
    public void Member_that_lost_its_vote_reports_the_epoch()
    {
        var engine = new LonelyEngine(3, hasSeat: false);
        engine.Hears(LonelyEngine.Here(0, tells: Seats));
        Assert.Equal(0, engine.Engine.Announcement.LostStorageEpoch);

        var former = Configuration.Of(4, [Acceptor(3, replica: 9), Acceptor(1), Acceptor(2)]);
        engine.Hears(LonelyEngine.Here(0, tells: former));
        Assert.Equal(4, engine.Engine.Announcement.LostStorageEpoch);
        Assert.Equal(4, PaxosAnnouncement.Read(engine.Engine.Announcement.Encode())!.LostStorageEpoch);
    }

    private static QuorumLoss Of(params PaxosPeer[] peers) =>
        QuorumLoss.Assess(Seats, LonelyEngine.HistoryId.Incarnation, Acceptor(2), peers.ToDictionary(peer => peer.Id));

    private static PaxosPeer[] Says(PaxosPeer[] peers, long epoch) =>
        [.. peers.Select(peer => peer with { Announcement = peer.Announcement! with { LostStorageEpoch = epoch } })];

    private static PaxosPeer Left(int node) => LonelyEngine.Here(node) with { Presence = PeerPresence.Left };
}
