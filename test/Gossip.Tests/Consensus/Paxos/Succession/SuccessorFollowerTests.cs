using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Succession;

/// <summary>A node that followed a successor never votes in the earlier register again, not even after a restart.</summary>
public sealed class SuccessorFollowerTests
{
    private readonly PaxosEngines _cluster = new(21);

    [Fact]
    public void Majority_of_old_voters_stays_with_the_successor_after_a_restart()
    {
        var child = FoundSuccessorWithoutSeatsFor12();
        Assert.True(_cluster.Insert(3, "new"));

        _cluster.Stop(1);
        _cluster.Stop(2);
        _cluster.Run(1);
        _cluster.Start(1, Listed(3), isDurable: true);
        _cluster.Start(2, Listed(3), isDurable: true);
        Assert.Equal(child, _cluster[1].Engine.HistoryId);
        Assert.Equal("a b new", _cluster.Keys(1));
        Assert.Equal("a b new", _cluster.Keys(2));
        _cluster.Run(20);
        Assert.Single(_cluster.Members.Values.Select(member => member.Engine.HistoryId).Distinct());
    }

    [Fact]
    public void Member_that_followed_a_successor_does_not_revive_the_old_table()
    {
        Found();
        _cluster.Stop(1);
        _cluster.Stop(2);
        _cluster.Run(1);
        Recover(0);
        _cluster.Run(10);
        _cluster.Start(1, Listed(3), isDurable: true);
        _cluster.Run(2);

        // 2 meets only 1.
        _cluster.Cut([2], [0, 3, 4]);
        _cluster.Start(2, Listed(3), isDurable: true);
        Assert.False(_cluster.Insert(2, "lost"));
        _cluster.Heal();
        _cluster.Run(10);
        Assert.Single(_cluster.Members.Values.Select(member => member.Engine.HistoryId).Distinct());
        Assert.Equal("a b", _cluster.Keys(2));
    }

    [Fact]
    public void Node_without_a_vote_in_one_successor_can_vote_in_the_next()
    {
        var first = FoundSuccessorWithoutSeatsFor12();
        Assert.True(_cluster.Insert(3, "c"));
        _cluster.Stop(3);
        _cluster.Stop(4);
        _cluster.Run(1);
        Recover(0);
        _cluster.Run(30);

        Assert.Equal(first.Incarnation, _cluster[0].Engine.HistoryId.Parent);
        Assert.Single(new[] { 0, 1, 2 }.Select(node => _cluster[node].Engine.HistoryId).Distinct());
        Assert.Equal(3, _cluster[0].Engine.Configuration!.Acceptors.Length);
        Assert.True(_cluster[1].Engine.IsVoter && _cluster[2].Engine.IsVoter);
        Assert.True(_cluster.Insert(2, "d"));
        _cluster.Stop(0);
        Assert.Equal("a b c d", _cluster.Keys(1));
    }

    [Fact]
    public void Member_of_one_register_refuses_a_vote_in_an_unrelated_one()
    {
        var acceptor = new Acceptor(Acceptor(1));
        acceptor.Apply(new InstallRecord(Ballot.None, LonelyEngine.Value));
        var stranger = Value(new HistoryId(Guid.NewGuid(), Guid.NewGuid(), 2));
        Assert.Null(acceptor.Handle(new StageRequest(Ballot.None, stranger) { Register = stranger.GetRegisterId(default), To = acceptor.Self }, out var reply));
        Assert.IsType<NoAcceptorReply>(reply);

        var engine = new LonelyEngine(1, hasSeat: false);
        engine.Hears(LonelyEngine.Here(0, tells: LonelyEngine.Seats));
        engine.Outbox.Clear();
        engine.Engine.OnRequest(
            engine.Now,
            new NodeInstance(Acceptor(0).Node, 1),
            new StageRequest(Ballot.None, stranger) { Register = stranger.GetRegisterId(default), To = Acceptor(1) });
        engine.Engine.OnRequest(
            engine.Now,
            new NodeInstance(Acceptor(0).Node, 1),
            new InstallRequest(Ballot.None, stranger) { Register = stranger.GetRegisterId(default), To = Acceptor(1) });
        Assert.DoesNotContain(engine.Outbox.Replies, answer => answer.Reply is not null);
        Assert.Null(engine.Engine.Acceptor.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Abandoned_register_is_kept_as_a_copy_but_never_installed_again(bool fromCheckpoint)
    {
        var acceptor = new Acceptor(Acceptor(1));
        List<AcceptorRecord> log = [new InstallRecord(Ballot.None, LonelyEngine.Value)];
        log.ForEach(acceptor.Apply);
        var child = new HistoryId(Guid.NewGuid(), LonelyEngine.HistoryId.Incarnation, 1);
        log.Add(acceptor.Leave(child, Configuration.Of(1, [Acceptor(3)]))!);
        acceptor = Gossip.Paxos.Acceptor.Restore(acceptor.Self, fromCheckpoint ? [acceptor.CreateCheckpoint()] : log);

        Assert.Null(acceptor.Value);
        Assert.Equal(LonelyEngine.Value, acceptor.PreviousValue);
        Assert.Null(acceptor.Leave(child, Configuration.Of(2, [Acceptor(3)])));
        Assert.IsType<NoAcceptorReply>(Ask(new Query(Position.None, WantsDelta: false) { Register = LonelyEngine.Value.GetRegisterId(default) }));
        Assert.IsType<NoAcceptorReply>(Ask(Install(LonelyEngine.Value)));
        Assert.IsType<NoAcceptorReply>(Ask(Install(Value(new HistoryId(Guid.NewGuid(), LonelyEngine.HistoryId.Incarnation, 1))))); // a sibling
        Assert.IsType<Gossip.Paxos.InstallReply>(Ask(Install(Value(new HistoryId(Guid.NewGuid(), child.Incarnation, 2)))));
        Assert.Null(acceptor.FollowedRegister);

        AcceptorReply Ask(AcceptorRequest request)
        {
            acceptor.Handle(request with { To = acceptor.Self }, out var reply);
            return reply;
        }

        static InstallRequest Install(RegisterValue value) => new(Ballot.None, value) { Register = value.GetRegisterId(default) };
    }

    private static RegisterValue Value(HistoryId historyId) => new()
    {
        HistoryId = historyId,
        Configuration = Configuration.Of(1, [Acceptor(1)]),
        Position = LonelyEngine.Value.Position,
        Sessions = Sessions.None,
        State = TableState.Empty,
    };

    /// <summary>1 and 2 are lost, and 0 is recovered with 3 and 4 as new voters. Then 1 and 2 return one by one, and do not become voters.</summary>
    private HistoryId FoundSuccessorWithoutSeatsFor12()
    {
        var parent = Found();
        _cluster.Stop(1);
        _cluster.Stop(2);
        _cluster.Run(1);
        Recover(0);
        _cluster.Run(15);
        Assert.Equal([Acceptor(0), Acceptor(3), Acceptor(4)], _cluster[0].Engine.Configuration!.Acceptors);
        _cluster.Start(1, Listed(3), isDurable: true);
        _cluster.Run(2);
        _cluster.Start(2, Listed(3), isDurable: true);
        _cluster.Run(10);
        Assert.Equal(parent.Incarnation, _cluster[1].Engine.HistoryId.Parent);
        Assert.False(_cluster[1].Engine.IsVoter || _cluster[2].Engine.IsVoter);
        return _cluster[0].Engine.HistoryId;
    }

    private HistoryId Found()
    {
        for (var node = 0; node < 3; node++)
        {
            _cluster.Start(node, Listed(3), isDurable: true);
        }

        _cluster.Start(3, BootstrapPlan.Never, isDurable: true);
        _cluster.Start(4, BootstrapPlan.Never, isDurable: true);
        _cluster.Run(10);
        Assert.True(_cluster.Insert(0, "a") && _cluster.Insert(3, "b"));
        return _cluster[0].Engine.HistoryId;
    }

    private void Recover(int node)
    {
        _cluster[node].Engine.Recover(_cluster.Now, new Ticket(_cluster.Now.Ticks));
        _cluster[node].Drain();
        _cluster.Run(5);
        Assert.Null(_cluster.Surveys[^1].Refusal);
    }
}
