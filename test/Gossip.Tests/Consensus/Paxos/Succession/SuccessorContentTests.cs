using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Succession;

/// <summary>The value with which a successor starts. A chosen value is kept if any reachable member holds it.</summary>
public sealed class SuccessorContentTests
{
    private static readonly Ballot Low = new(3, PaxosCluster.Life(1));
    private static readonly Ballot High = new(4, PaxosCluster.Life(2));

    [Fact]
    public void Higher_ballot_wins_over_a_higher_revision()
    {
        var attempt = Tells(2, Low, revision: 9);
        var chosen = Tells(3, High, revision: 7);
        Assert.Equal(chosen, Search(attempt, chosen));
        Assert.Equal(chosen, Search(chosen, attempt));
    }

    [Fact]
    public void Later_epoch_wins_over_a_higher_ballot()
    {
        var opened = Tells(3, Ballot.None, revision: 8) with { Register = new RegisterId(LonelyEngine.HistoryId.Incarnation, 2) };
        Assert.Equal(opened, Search(Tells(2, High, revision: 9), opened));
    }

    [Fact]
    public void Successor_voter_keeps_the_ballot_of_its_earlier_value()
    {
        var list = new BootstrapList("cluster", ["a", "b"], LonelyEngine.HistoryId.Incarnation);
        var acceptor = new Acceptor(Acceptor(2));
        acceptor.Apply(new InstallRecord(High, LonelyEngine.Value));
        Assert.NotNull(acceptor.Bind(list.Id, list.VoterAt(0), RegisterValue.CreateInitial(list.Configuration, TableState.Empty), LonelyEngine.HistoryId));
        Assert.Equal((LonelyEngine.Value, High, Ballot.None), (acceptor.PreviousValue, acceptor.PreviousBallot, acceptor.AcceptedBallot));

        var again = Gossip.Paxos.Acceptor.Restore(Acceptor(2), [acceptor.CreateCheckpoint()]);
        Assert.Equal((LonelyEngine.Value, High), (again.PreviousValue, again.PreviousBallot));
    }

    [Fact]
    public void Member_that_only_read_knows_the_ballot_of_its_value()
    {
        var cluster = new PaxosEngines(5);
        for (var node = 0; node < 3; node++)
        {
            cluster.Start(node, Listed(3));
        }

        cluster.Start(3, BootstrapPlan.Never);
        cluster.Run(10);
        Assert.True(cluster.Insert(0, "a"));
        Assert.Equal("a", cluster.Keys(3));

        var reader = cluster[3];
        var inquiry = new RegisterCopyRequest(WantsValue: true)
        {
            Register = new RegisterId(reader.Engine.HistoryId.Incarnation, 0),
            To = reader.Setup.Acceptor,
            Tag = 1,
        };
        reader.Engine.OnRequest(cluster.Now, cluster[0].Setup.Self, inquiry);
        var testimony = reader.Outbox.Replies.Select(reply => reply.Reply).OfType<RegisterCopy>().Single();
        Assert.False(testimony.Accepted.IsNone);
        Assert.Contains(cluster.Members.Values, member => member.Engine.Acceptor.AcceptedBallot == testimony.Accepted);
    }

    [Fact]
    public void Member_without_a_copy_still_reports_later_voters()
    {
        var later = Configuration.Of(5, [Acceptor(6), Acceptor(7), Acceptor(8)]);
        var witness = new LonelyEngine(3, hasSeat: false);
        witness.Hears(LonelyEngine.Here(6, tells: later));
        var told = witness.Testimony();
        Assert.Equal((later, Position.None), (told.Configuration, told.Position));

        var asker = new LonelyEngine(2);
        asker.Hears(LonelyEngine.Here(3));
        var inquiry = Assert.Single(asker.Survey(recovers: false));
        asker.Engine.OnReply(asker.Now, told.From.Node, told with { Tag = inquiry.Tag });
        Assert.Equal(later, asker.Engine.Configuration);
    }

    [Fact]
    public void Search_waits_for_a_slow_member_and_for_its_later_copy()
    {
        var search = new RegisterCopySearch(
            LonelyEngine.HistoryId.Incarnation, LonelyEngine.Value.Configuration, 1, new QuorumRecoveryTiming(), Tells(2, default, 1));
        var (slow, later, hours) = (LonelyEngine.Here(3), Tells(3, default, 2), 0);

        Assert.All([Update(), Update(), Update()], Assert.Null);
        search.OnReply(later with { Value = null });
        Assert.All([Update(), Update(), Update()], Assert.Null);
        Assert.Same(slow, search.Awaited);
        search.OnReply(later);
        Assert.Same(later, Update());

        RegisterCopy? Update() => search.Update(Instant.Zero + TimeSpan.FromHours(++hours), [slow], [], fetch: true);
    }

    private static RegisterCopy Tells(int node, Ballot ballot, long revision) =>
        new(LonelyEngine.Value.GetRegisterId(default), ballot, new Position(revision, 1), 0, default, null, LonelyEngine.Value)
        {
            From = Acceptor(node),
            Tag = 1,
        };

    private static RegisterCopy? Search(RegisterCopy own, RegisterCopy other)
    {
        var search = new RegisterCopySearch(LonelyEngine.HistoryId.Incarnation, LonelyEngine.Value.Configuration, 1, new QuorumRecoveryTiming(), own);
        PaxosPeer[] peers = [LonelyEngine.Here(2), LonelyEngine.Here(3)];
        Assert.Null(search.Update(Instant.Zero, peers, [], fetch: true));
        Assert.True(search.OnReply(other));
        return search.Update(new Instant(1), peers, [], fetch: true);
    }
}
