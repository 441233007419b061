using Gossip.Paxos;
using Gossip.Simulation.Registers;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

public sealed class CoordinatorWithoutVoteTests
{
    [Fact]
    public void Coordinator_without_a_vote_still_replaces_lost_voters()
    {
        var cluster = new PaxosEngines(3);
        for (var node = 0; node < 5; node++)
        {
            cluster.Start(node, node < 3 ? Listed(3) : BootstrapPlan.Never);
        }

        cluster.Run(10);
        Assert.True(cluster.Insert(0, "a"));
        Assert.True(cluster[0].Engine.IsLeading);
        cluster[0].Engine.OfferVote(cluster.Now, offers: false);
        cluster.Run(5);
        Assert.True(cluster[0].Engine is { IsLeading: true, IsVoter: false });

        cluster.Stop(1);
        cluster.Run(20);
        Assert.Equal([Acceptor(2), Acceptor(3), Acceptor(4)], cluster[2].Engine.Configuration!.Acceptors);
        Assert.True(cluster.Insert(3, "b"));
    }

    [Fact]
    public void Coordinator_with_a_hanging_disk_gives_its_vote_to_another_node()
    {
        var cluster = new PaxosEngines(4);
        for (var node = 0; node < 4; node++)
        {
            cluster.Start(node, node < 3 ? Listed(3) : BootstrapPlan.Never, isDurable: true);
        }

        cluster.Run(10);
        Assert.True(cluster.Insert(0, "a"));
        Assert.True(cluster[0].Engine is { IsLeading: true, IsVoter: true });
        cluster[0].HasHungDisk = true;
        for (var turn = 0; turn < 30; turn++)
        {
            Assert.True(cluster.Insert(3, $"{turn}"));
            cluster.Run(1);
        }

        Assert.Equal([Acceptor(1), Acceptor(2), Acceptor(3)], cluster[1].Engine.Configuration!.Acceptors);
    }
}
