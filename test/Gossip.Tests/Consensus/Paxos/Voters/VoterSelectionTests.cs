using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

public sealed class VoterSelectionTests
{
    [Fact]
    public void Lock_store_follows_the_table_to_fewer_voters()
    {
        var (self, other, failed) = (Founder(0, Listed(3)), Founder(1, Listed(3)), Founder(2, Listed(3)));
        var selection = new VoterSelection(self with { PreferredVoters = () => Configuration.Of(2, [other.Acceptor]) });
        var peers = new[] { Peer(other), Peer(failed) with { Presence = PeerPresence.Dead } }.ToDictionary(static peer => peer.Id);
        var voters = Configuration.Of(1, [self.Acceptor, other.Acceptor, failed.Acceptor]);

        Assert.Null(selection.Choose(Instant.Zero, voters, Peer(self).Announcement!, peers, null, new AcceptorResponses()));
        var chosen = selection.Choose(Instant.Zero + TimeSpan.FromHours(1), voters, Peer(self).Announcement!, peers, null, new AcceptorResponses());

        Assert.Equal(other.Acceptor, Assert.Single(chosen!.Value));
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    public void Both_of_two_disks_vote_beyond_loopback_and_no_node_without_one(bool isBeyondLoopback, int expected)
    {
        var (self, other, inMemory) = (Founder(0, Listed(3)), Founder(1, Listed(3)), Founder(2, Listed(3), isDurable: false));
        var peers = new[] { Peer(other), Peer(inMemory) }.ToDictionary(static peer => peer.Id);
        var voters = Configuration.Of(1, [self.Acceptor, other.Acceptor, inMemory.Acceptor]);

        var chosen = new VoterSelection(self with { IsBeyondLoopback = isBeyondLoopback })
            .Choose(Instant.Zero, voters, Peer(self).Announcement!, peers, null, new AcceptorResponses());

        Assert.Equal(new[] { self.Acceptor, other.Acceptor }[..expected], chosen!.Value);
    }

    [Fact]
    public void Vote_of_the_last_disk_does_not_move_into_memory()
    {
        var self = Founder(0, Listed(3)) with { IsBeyondLoopback = true };
        var peers = new[] { Peer(Founder(1, Listed(3), isDurable: false)) }.ToDictionary(static peer => peer.Id);
        var selection = new VoterSelection(self) { HasAnnouncedStop = true, IsLeaving = true };

        Assert.Null(selection.Choose(Instant.Zero, Configuration.Of(1, [self.Acceptor]), Peer(self).Announcement!, peers, null, new AcceptorResponses()));
    }

    [Fact]
    public void Lock_store_keeps_a_refusing_voter_while_the_table_does()
    {
        var (self, other, ended) =
            (Founder(0, Listed(3), isDurable: false), Founder(1, Listed(3), isDurable: false), Founder(2, Listed(3), isDurable: false));
        var voters = Configuration.Of(1, [self.Acceptor, other.Acceptor, ended.Acceptor]);
        var selection = new VoterSelection(self with { PreferredVoters = () => voters });
        var peers = new[] { Peer(other), Peer(ended, PeerPresence.Dead) with { IsRefusing = true } }.ToDictionary(static peer => peer.Id);

        Assert.Null(selection.Choose(Instant.Zero, voters, Peer(self).Announcement!, peers, null, new AcceptorResponses()));
        Assert.Null(selection.Choose(Instant.Zero + TimeSpan.FromHours(1), voters, Peer(self).Announcement!, peers, null, new AcceptorResponses()));
    }

    [Fact]
    public void Coordinator_ranks_itself_as_a_bootstrap_node_when_they_are_given_by_number()
    {
        var list = BootstrapList.ForNodeCount(Cluster, count: 3);
        var (self, other, leaving) = (Founder(0, Expected(3)), Founder(1, Expected(3)), Founder(2, Expected(3), isDurable: false));
        PaxosPeer[] peers = [InSlot(other, 1), InSlot(leaving, 2) with { Presence = PeerPresence.Left }];
        var voters = Configuration.Of(1, [self.Acceptor, other.Acceptor, leaving.Acceptor]);

        var chosen = new VoterSelection(self)
            .Choose(Instant.Zero, voters, InSlot(self, 0).Announcement!, peers.ToDictionary(static peer => peer.Id), list, new AcceptorResponses());

        Assert.Equal(self.Acceptor, Assert.Single(chosen!.Value)); // among equals, the lowest id stays

        PaxosPeer InSlot(PaxosSetup setup, int slot) => new(
            setup.Self.Id,
            setup.Address,
            PeerPresence.Present,
            new PaxosAnnouncement
            {
                ReplicaId = setup.Acceptor.ReplicaId,
                OffersVote = true,
                IsDurable = setup.IsDurable,
                BootstrapList = list.Id,
                BootstrapIndex = slot,
            });
    }
}
