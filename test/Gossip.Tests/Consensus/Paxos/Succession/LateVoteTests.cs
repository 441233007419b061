using Gossip.Paxos;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Succession;

/// <summary>A voter returns right after a recovery, and votes on a request of the lost register that reaches it late.</summary>
public sealed class LateVoteTests
{
    [Fact]
    public void No_proposer_or_reader_learns_a_round_that_a_late_vote_completes()
    {
        List<Accept> sent = [];
        HashSet<Position?> learned = [];
        var cluster = new PaxosEngines
        {
            Intercept = member =>
            {
                sent.AddRange(member.Outbox.Requests.Select(static item => item.Request).OfType<Accept>());
                learned.UnionWith([member.Engine.Known?.Position, member.Engine.Proposer.Chosen?.Position]);
            },
        };
        Array.ForEach([0, 1, 2], node => cluster.Start(node, Listed(3), isDurable: true));
        cluster.Run(10);
        Assert.True(cluster.Insert(0, "a") && cluster[0].Engine.IsLeading);
        var (lost, version) = (cluster[0].Engine.HistoryId, cluster.Read(0)!.Version);
        cluster.Stop(1);
        cluster.Stop(2);
        sent.Clear();
        cluster.Change(0, TableFormat.Encode(new InsertRow(version, "late", new byte[1], IsTerminal: false, Floor: 0)));
        var late = sent.First(static request => request.To == Acceptor(1));
        Assert.Equal((late.Ballot, late.Delta.After), Vote(0));
        cluster.Recover(0);
        cluster.Run(5);
        Assert.True(cluster[0].Engine.HistoryId.Succeeds(lost));

        var back = cluster.Start(1, Listed(3), isDurable: true);
        back.GossipAt = cluster.Now + TimeSpan.FromSeconds(2); // it reads before it hears of the successor
        back.Engine.OnRequest(cluster.Now, cluster[0].Setup.Self, late);
        Assert.Equal((late.Ballot, late.Delta.After), Vote(1));
        var read = cluster.BeginRead(1, seconds: 10);
        cluster.Run(15);

        Assert.DoesNotContain(late.Delta.After, learned);
        Assert.Equal(cluster[0].Engine.HistoryId, cluster.Results.Find(result => result.Ticket == read)!.Value!.HistoryId);

        (Ballot, Position) Vote(int node) => (cluster[node].Engine.Acceptor.AcceptedBallot, cluster[node].Engine.Acceptor.Value!.Position);
    }
}
