using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

/// <summary>Recovery by an operator in <c>PaxosEngine</c>, when the loss of the majority cannot be proven.</summary>
public sealed class RecoveryTests
{
    private readonly PaxosEngines _cluster = new(11);

    [Fact]
    public void Recovery_creates_a_successor_without_the_unreachable_majority()
    {
        var parent = Found();
        var version = _cluster.Read(2)!.Version.Number;
        _cluster.Stop(0);
        _cluster.Stop(1);
        _cluster.Run(5);
        Assert.Null(_cluster.Read(2));

        var survey = Ask(2, recovers: false);
        Assert.Null(survey.Refusal);
        Assert.Equal(
            [Acceptor(2), Acceptor(3)],
            survey.Copies.Select(told => told.From).Order(Comparer<AcceptorId>.Create((a, b) => a.Node.CompareTo(b.Node))));
        Assert.True(survey.Copies[0].Height >= version && survey.Copies[0].Register.Id == parent.Incarnation);
        Assert.Equal(parent.Incarnation, _cluster[2].Engine.HistoryId.Incarnation);

        Assert.Null(Ask(2, recovers: true).Refusal);
        _cluster.Run(15);
        Assert.Equal(parent.Incarnation, _cluster[2].Engine.HistoryId.Parent);
        Assert.Equal(_cluster[2].Engine.HistoryId, _cluster[3].Engine.HistoryId);
        Assert.Equal("a b", _cluster.Keys(3));
        Assert.True(_cluster.Read(3)!.Version.Number >= version + TableState.SuccessorJump);
        Assert.True(_cluster.Insert(3, "c"));
    }

    [Fact]
    public void Recovery_is_refused_while_a_majority_is_present()
    {
        var parent = Found();
        _cluster.Stop(0);
        _cluster.Run(1);

        Assert.Contains("a majority", Ask(2, recovers: true).Refusal, StringComparison.Ordinal);
        Assert.Equal(parent.Incarnation, _cluster[2].Engine.HistoryId.Incarnation);
    }

    [Fact]
    public void Old_majority_keeps_its_table_and_reports_the_rival_successor()
    {
        var parent = Found();
        _cluster.Cut([0, 1], [2, 3]);
        _cluster.Run(1);
        Ask(2, recovers: true);
        _cluster.Run(15);
        Assert.Equal(parent.Incarnation, _cluster[3].Engine.HistoryId.Parent);
        Assert.True(_cluster.Insert(0, "old"));
        Assert.True(_cluster.Insert(3, "new"));

        _cluster.Heal();
        _cluster.Run(20);

        Assert.Equal(parent.Incarnation, _cluster[0].Engine.HistoryId.Incarnation);
        Assert.Equal("a b old", _cluster.Keys(1));
        Assert.Equal("a b new", _cluster.Keys(2));
        Assert.True(_cluster.Saw(0, PaxosEventKind.RivalSuccessor) && _cluster.Saw(1, PaxosEventKind.RivalSuccessor));
        Assert.Equal(1, _cluster[0].Events.Count(happened => happened.Kind == PaxosEventKind.RivalSuccessor));
    }

    /// <summary>A member sends to a coordinator that follows a successor by now, while the member's own register still has its majority.</summary>
    [Fact]
    public void Member_of_a_successor_refuses_changes_to_the_old_table()
    {
        var parent = Found();
        _cluster.Cut([0, 1], [2, 3]);
        _cluster.Run(1);
        Ask(2, recovers: true);
        _cluster.Run(15);
        _cluster.Heal();
        _cluster.Run(5);
        Assert.Equal(parent.Incarnation, _cluster[1].Engine.HistoryId.Incarnation);
        Assert.NotEqual(parent.Incarnation, _cluster[2].Engine.HistoryId.Incarnation);

        var answers = AnswersOf(
            2,
            new Proposal(
                new Change(new ChangeId(_cluster[1].Setup.Self, 1000), 1000, TableFormat.Encode(new ClearTable())),
                TimeSpan.FromSeconds(5),
                TakeOver: true,
                Position.None,
                parent.Incarnation));

        Assert.Equal(ProposalStatus.NotLeader, Assert.Single(answers).Status);
        Assert.Equal("a b", _cluster.Keys(2));
        Assert.Equal("a b", _cluster.Keys(1));
    }

    [Fact]
    public void Rival_successors_do_not_merge_and_the_failed_one_names_the_other()
    {
        Found();
        _cluster.Stop(0);
        _cluster.Stop(1);
        _cluster.Cut([2], [3]);
        _cluster.Run(1);
        Ask(2, recovers: true);
        Ask(3, recovers: true);
        _cluster.Run(5);
        Assert.NotEqual(_cluster[2].Engine.HistoryId.Incarnation, _cluster[3].Engine.HistoryId.Incarnation);
        Assert.Equal(_cluster[2].Engine.HistoryId.Parent, _cluster[3].Engine.HistoryId.Parent);

        _cluster.Heal();
        _cluster.Run(5);
        Assert.True(_cluster.Saw(2, PaxosEventKind.RivalSuccessor) && _cluster.Saw(3, PaxosEventKind.RivalSuccessor));
        Assert.NotEqual(_cluster[2].Engine.HistoryId.Incarnation, _cluster[3].Engine.HistoryId.Incarnation);
        Assert.Null(_cluster[2].Engine.Diagnosis.DescribeSupersedingRegister());

        _cluster[3].Engine.OnStorageFailed(_cluster.Now);
        _cluster.Run(1);
        Assert.Contains("which has a majority", _cluster[3].Engine.Diagnosis.DescribeSupersedingRegister(), StringComparison.Ordinal);
    }

    [Fact]
    public void Recovery_does_not_count_a_failed_store_in_the_majority()
    {
        var parent = Found();
        _cluster.Stop(0);
        _cluster[1].Engine.OnStorageFailed(_cluster.Now);
        _cluster.Run(1);

        Assert.Null(Ask(2, recovers: true).Refusal);
        _cluster.Run(5);
        Assert.Equal(parent.Incarnation, _cluster[2].Engine.HistoryId.Parent);
    }

    [Fact]
    public void Second_recovery_is_refused_because_a_majority_exists()
    {
        Found();
        _cluster.Stop(0);
        _cluster.Stop(1);
        _cluster.Run(1);
        Ask(2, recovers: true);

        Assert.Contains("a majority", Ask(3, recovers: true).Refusal, StringComparison.Ordinal);
        Assert.Equal(_cluster[2].Engine.HistoryId, _cluster[3].Engine.HistoryId);
        Assert.False(_cluster.Saw(2, PaxosEventKind.RivalSuccessor) || _cluster.Saw(3, PaxosEventKind.RivalSuccessor));
    }

    [Fact]
    public void Old_voters_that_return_one_by_one_follow_the_successor()
    {
        var parent = Found();
        _cluster.Stop(0);
        _cluster.Stop(1);
        _cluster.Run(1);
        Ask(2, recovers: true);
        _cluster.Run(5);

        _cluster.Start(0, Listed(3), isDurable: true);
        Assert.Equal(parent.Incarnation, _cluster[0].Engine.HistoryId.Incarnation);
        _cluster.Run(2);
        _cluster.Start(1, Listed(3), isDurable: true);
        _cluster.Run(10);

        Assert.Single(_cluster.Members.Values.Select(member => member.Engine.HistoryId).Distinct());
        Assert.Equal(parent.Incarnation, _cluster[0].Engine.HistoryId.Parent);
        Assert.True(_cluster.Saw(0, PaxosEventKind.Superseded) && _cluster.Saw(1, PaxosEventKind.Superseded));
        Assert.Equal("a b", _cluster.Keys(1));
    }

    [Fact]
    public void Recovery_is_refused_if_the_majority_returns_during_the_survey()
    {
        var engine = new LonelyEngine(2);
        engine.Hears(LonelyEngine.Gone(0), LonelyEngine.Gone(1), LonelyEngine.Here(3));
        Assert.Single(engine.Survey(recovers: true));
        Assert.Empty(engine.Outbox.Surveys);

        engine.Hears(LonelyEngine.Here(0), LonelyEngine.Here(1), LonelyEngine.Here(3));
        engine.Wait(5);
        Assert.Contains("a majority", Assert.Single(engine.Outbox.Surveys).Refusal, StringComparison.Ordinal);
        Assert.Equal(new RegisterId(LonelyEngine.HistoryId.Incarnation, 1), engine.Engine.Acceptor.Register);
    }

    [Fact]
    public void Recovery_is_refused_if_a_successor_appears_during_the_survey()
    {
        var engine = new LonelyEngine(2);
        engine.Hears(LonelyEngine.Gone(0), LonelyEngine.Gone(1), LonelyEngine.Here(3));
        Assert.Single(engine.Survey(recovers: true));

        var child = new HistoryId(Guid.AllBitsSet, LonelyEngine.HistoryId.Incarnation, 1);
        engine.Hears(LonelyEngine.Gone(0), LonelyEngine.Gone(1), LonelyEngine.Here(3, tells: Configuration.Of(1, [Acceptor(3)]), historyId: child));
        Assert.Contains("the table was recovered in the meantime", Assert.Single(engine.Outbox.Surveys).Refusal, StringComparison.Ordinal);
        Assert.Equal(child, engine.Engine.HistoryId);
    }

    [Fact]
    public void Recovery_is_refused_if_no_member_has_a_copy()
    {
        var engine = new LonelyEngine(3, hasSeat: false);
        engine.Hears(LonelyEngine.Here(4, tells: LonelyEngine.Seats));
        engine.Hears(LonelyEngine.Gone(0), LonelyEngine.Gone(1), LonelyEngine.Gone(2));
        engine.Survey(recovers: true);
        engine.Wait(5);
        Assert.Contains("has a copy", Assert.Single(engine.Outbox.Surveys).Refusal, StringComparison.Ordinal);
        Assert.Null(engine.Engine.Acceptor.Value);
    }

    [Fact]
    public void Recovery_is_refused_while_bootstrap_nodes_may_create_a_successor()
    {
        var engine = new LonelyEngine(3, hasSeat: false, isDurable: false);
        PaxosPeer[] lost = [Lost(0), Lost(1), LonelyEngine.Here(2, tells: LonelyEngine.Seats)];
        engine.Hears(lost);
        engine.Wait(1);
        engine.Survey(recovers: true);
        Assert.Contains("an automatic recovery is about to run", Assert.Single(engine.Outbox.Surveys).Refusal, StringComparison.Ordinal);

        engine.Wait(100);
        engine.Survey(recovers: true);
        Assert.Empty(engine.Outbox.Surveys); // it is asked what there is

        static PaxosPeer Lost(int node) =>
            LonelyEngine.Here(node, store: 2) is var peer ? peer with { Announcement = peer.Announcement! with { LostStorageEpoch = 1 } } : peer;
    }

    [Fact]
    public void Recovery_completes_although_the_disk_is_slower_than_one_attempt()
    {
        var engine = new LonelyEngine(2);
        engine.Hears(LonelyEngine.Gone(0), LonelyEngine.Gone(1));
        engine.Survey(recovers: true);
        engine.Wait(30); // the node's own store does not answer
        Assert.Contains(
            "has voted for a recovery that is not complete yet", engine.Engine.Diagnosis.DescribeUnavailability(engine.Now), StringComparison.Ordinal);

        engine.Outbox.Clear();
        engine.Converse(5);
        Assert.Equal(LonelyEngine.HistoryId.Incarnation, engine.Engine.HistoryId.Parent);
    }

    /// <summary>A node that joins hears of a member before it gets that member's notice.</summary>
    [Fact]
    public void Recovery_is_not_advised_while_a_running_voter_may_complete_the_majority()
    {
        var engine = new LonelyEngine(2);
        engine.Wait(60);

        engine.Hears(LonelyEngine.Here(0) with { Announcement = null }, LonelyEngine.Gone(1));
        Assert.Contains("has not opened its storage yet", engine.Engine.Diagnosis.DescribeUnavailability(engine.Now), StringComparison.Ordinal);
        Assert.DoesNotContain("recover", engine.Engine.Diagnosis.DescribeUnavailability(engine.Now), StringComparison.Ordinal);

        engine.Hears(LonelyEngine.Gone(0) with { Announcement = null }, LonelyEngine.Gone(1));
        Assert.Contains("recover the table", engine.Engine.Diagnosis.DescribeUnavailability(engine.Now), StringComparison.Ordinal);
    }

    /// <summary>The answer of a seed names only that seed, so the other voters seem to be gone.</summary>
    [Fact]
    public void Client_that_joins_again_does_not_advise_a_recovery()
    {
        Found();
        var client = _cluster.Start(4, BootstrapPlan.Never, offersSeat: false, isClient: true);
        _cluster.Run(5);
        Assert.NotNull(_cluster.Read(4));

        client.Engine.OnPeers(_cluster.Now, [client.Heard[0] with { Announcement = null }]);

        Assert.Contains(
            "cannot reach any member",
            TableStatusReport.DescribeUnavailability(client.Engine, client.Setup, failedJoin: null, _cluster.Now),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Interrupted_recovery_is_reported_and_can_be_repeated()
    {
        var before = new LonelyEngine(2);
        before.Hears(LonelyEngine.Gone(0), LonelyEngine.Gone(1));
        before.Survey(recovers: true);
        before.Wait(1);
        var kept = before.Engine.Acceptor.CreateCheckpoint();
        Assert.Equal(0, kept.Value!.Configuration.Epoch);

        var engine = new LonelyEngine(2, hasSeat: false, then: acceptor => acceptor.Apply(kept), life: 2);
        engine.Hears(LonelyEngine.Here(0), LonelyEngine.Gone(1));
        Assert.Equal(TableVoterState.Lost, engine.Engine.Diagnosis.DiagnoseVoter(Acceptor(2), engine.Now).State);
        Assert.Contains("recover the table", engine.Engine.Diagnosis.DescribeUnavailability(engine.Now), StringComparison.Ordinal);
        var request = engine.Survey(recovers: true)[0];
        engine.Engine.OnReply(engine.Now, request.To.Node, new LonelyEngine(0).Testimony() with { Tag = request.Tag });
        engine.Converse(10);
        Assert.Equal(LonelyEngine.HistoryId.Incarnation, engine.Engine.HistoryId.Parent);
    }

    /// <summary>What a node's proposer answers within a few seconds.</summary>
    private List<ProposalAnswer> AnswersOf(int node, Proposal proposal)
    {
        List<ProposalAnswer> answers = [];
        _cluster[node].Engine.OnProposal(_cluster.Now, proposal);
        for (var turn = 0; turn < 1000 && answers.Count == 0; turn++)
        {
            answers.AddRange(_cluster[node].Outbox.Answers.Where(answer => answer.Id == proposal.Change.Id));
            _cluster[node].Drain();
            _cluster.Run(0.005);
        }

        return answers;
    }

    private HistoryId Found()
    {
        for (var node = 0; node < 3; node++)
        {
            _cluster.Start(node, Listed(3), isDurable: true);
        }

        _cluster.Start(3, BootstrapPlan.Never, isDurable: true);
        _cluster.Run(10);
        Assert.True(_cluster.Insert(0, "a"), _cluster[0].Engine.Diagnosis.DescribeUnavailability(_cluster.Now));
        Assert.True(_cluster.Insert(3, "b"));
        return _cluster[0].Engine.HistoryId;
    }

    private RegisterSurvey Ask(int node, bool recovers)
    {
        var ticket = _cluster.Now.Ticks;
        if (recovers)
        {
            _cluster[node].Engine.Recover(_cluster.Now, new Ticket(ticket));
        }
        else
        {
            _cluster[node].Engine.Survey(_cluster.Now, new Ticket(ticket));
        }

        _cluster[node].Drain();
        _cluster.Run(10);
        return Assert.Single(_cluster.Surveys, survey => survey.Ticket == new Ticket(ticket));
    }
}
