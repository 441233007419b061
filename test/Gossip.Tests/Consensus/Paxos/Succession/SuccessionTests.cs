using Gossip.Paxos;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Succession;

/// <summary>Succession of the table in <c>PaxosEngine</c>, after voters lost their stores.</summary>
public sealed class SuccessionTests
{
    private PaxosEngines _cluster = new();

    public static TheoryData<ulong> Seeds => new() { 1, 2, 3, 4, 5 };

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Member_outside_the_seeds_saves_the_table_when_all_seeds_restart(ulong seed)
    {
        var parent = Found(seed);
        Assert.Equal("a b", _cluster.Keys(3)); // it has read the table, and has the only copy
        var version = _cluster.Read(3)!.Version;

        Restart(0, 1, 2);
        _cluster.Run(20);

        var child = AllAgree(0, 1, 2, 3);
        Assert.Equal((parent.Incarnation, parent.Ordinal + 1), (child.Parent, child.Ordinal));
        Assert.All(_cluster.Members.Keys, node => Assert.Equal("a b", _cluster.Keys(node)));
        var after = _cluster.Read(0)!;
        Assert.Equal(version.Number + TableState.SuccessorJump, after.Version.Number);
        Assert.Equal(version.Stamp + TableState.SuccessorJump, after.Version.Stamp);
        Assert.True(_cluster.Insert(3, "c"));
        Assert.Equal(after.Version.Number + 1, _cluster.Read(1)!.Version.Number);
        Assert.True(_cluster.Saw(3, PaxosEventKind.Lost) && _cluster.Saw(3, PaxosEventKind.Superseded));
        Assert.True(_cluster[0].Engine.Configuration!.Acceptors.Length >= 3);
    }

    /// <summary>Two nodes of a developer have one voter. A silo must find its own entry again.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void Nonvoter_saves_its_own_write_when_the_only_voter_restarts(ulong seed)
    {
        _cluster = new PaxosEngines(seed);
        _cluster.Start(0, Plan(BootstrapMode.Developer));
        _cluster.Start(1, Plan(BootstrapMode.Developer));
        _cluster.Run(10);
        Assert.Equal((true, false), (_cluster[0].Engine.IsVoter, _cluster[1].Engine.IsVoter));
        Assert.True(_cluster.Insert(1, "a"));

        _cluster.Start(0, Plan(BootstrapMode.Developer));
        _cluster.Run(20);

        Assert.Equal(("a", "a"), (_cluster.Keys(0), _cluster.Keys(1)));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Slow]
    public void Third_voter_saves_the_table_when_two_of_three_restart(ulong seed)
    {
        var parent = Found(seed);

        Restart(0, 1);
        _cluster.Run(20);

        var child = AllAgree(0, 1, 2, 3);
        Assert.Equal(parent.Incarnation, child.Parent);
        Assert.Equal("a b", _cluster.Keys(0));
        Assert.True(_cluster.Insert(2, "c"));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Restart_of_one_voter_of_three_needs_no_successor(ulong seed)
    {
        var parent = Found(seed);

        Restart(0);
        _cluster.Run(20);

        Assert.Equal(parent.Incarnation, AllAgree(0, 1, 2, 3).Incarnation);
        Assert.True(_cluster[0].Engine.IsVoter);
        Assert.DoesNotContain(_cluster.Members.Keys, node => _cluster.Saw(node, PaxosEventKind.Lost));
        Assert.Equal("a b", _cluster.Keys(0));
    }

    [Fact]
    [Slow]
    public void Partition_is_not_taken_for_a_loss()
    {
        var parent = Found(1);
        _cluster.Cut([0, 1], [2, 3]);
        _cluster.Run(200);

        Assert.Equal(parent.Incarnation, _cluster[2].Engine.HistoryId.Incarnation);
        Assert.Null(_cluster.Read(3));
        Assert.False(_cluster.Saw(2, PaxosEventKind.Lost));

        _cluster.Heal();
        _cluster.Run(10);
        Assert.Equal(parent.Incarnation, AllAgree(0, 1, 2, 3).Incarnation);
        Assert.Equal("a b", _cluster.Keys(3));
    }

    [Fact]
    public void Succession_first_waits_for_an_unreachable_member()
    {
        var parent = Found(1);
        _cluster.Keys(3);
        _cluster.Start(4, BootstrapPlan.Never);
        _cluster.Run(3);
        _cluster.Stop(4);
        Restart(0, 1, 2);

        _cluster.Run(30);
        Assert.Equal(parent.Incarnation, AllAgree(0, 1, 2, 3).Incarnation);
        Assert.Contains("127.0.0.1:7004 cannot be reached", _cluster[0].Engine.Diagnosis.DescribeUnavailability(_cluster.Now), StringComparison.Ordinal);

        _cluster.Run(60);
        Assert.Equal(parent.Incarnation, AllAgree(0, 1, 2, 3).Parent);
    }

    [Fact]
    public void Member_with_old_notices_of_new_voters_assumes_no_loss()
    {
        var parent = Found(2);
        _cluster.Cut([3], [0, 1]); // node 3 knows only their earlier process starts
        foreach (var node in new[] { 0, 1 })
        {
            Restart(node);
            _cluster.Run(10);
            Assert.True(_cluster[node].Engine.IsVoter);
        }

        Assert.Equal(_cluster[0].Engine.Configuration, _cluster[3].Engine.Configuration);
        _cluster.Run(100);
        Assert.False(_cluster.Saw(3, PaxosEventKind.Lost));
        _cluster.Heal();
        _cluster.Run(5);
        Assert.Equal(parent.Incarnation, AllAgree(0, 1, 2, 3).Incarnation);
        Assert.Equal("a b", _cluster.Keys(3));
    }

    [Fact]
    [Slow]
    public void Successor_voters_return_to_a_register_that_proves_to_be_alive()
    {
        var parent = Found(3);
        _cluster.Start(4, BootstrapPlan.Never);
        _cluster.Start(5, BootstrapPlan.Never);
        _cluster.Run(2);
        _cluster.Cut([2], [0, 1, 3, 4, 5]); // it knows no later epoch
        _cluster[0].Engine.OfferVote(_cluster.Now, offers: false);
        _cluster[1].Engine.OfferVote(_cluster.Now, offers: false);
        _cluster.Run(30);
        Assert.Equal([Acceptor(3), Acceptor(4), Acceptor(5)], _cluster[3].Engine.Configuration!.Acceptors);

        _cluster.Heal();
        _cluster.Cut([0, 1, 2], [3, 4, 5]);
        Restart(0, 1);
        for (var turn = 0; turn < 4000 && _cluster[0].Engine.Acceptor.Value is null; turn++)
        {
            _cluster.Run(0.005);
        }

        Assert.Equal(0, _cluster[0].Engine.Acceptor.Value!.Configuration.Epoch); // its vote is for a successor now
        _cluster.Heal();
        _cluster.Cut([0], [1, 2]);
        _cluster.Cut([1], [2]);
        _cluster.Run(5);
        _cluster.Heal();
        _cluster.Run(90);

        Assert.Equal(parent.Incarnation, AllAgree(0, 1, 2, 3, 4, 5).Incarnation);
        Assert.DoesNotContain(_cluster.Members.Keys, node => _cluster.Saw(node, PaxosEventKind.RivalSuccessor));
        Assert.All(
            _cluster.Members.Values,
            member => Assert.True(member.Engine.Acceptor.Register is var register && (register.Epoch == 0 || register.Id == parent.Incarnation)));
        Assert.False(_cluster[0].Engine.Announcement.OffersVote);
        Assert.True(_cluster.Insert(0, "c"));
        Assert.Equal("a b c", _cluster.Keys(4));
    }

    [Fact]
    public void Bootstrap_creates_a_new_table_if_no_member_remembers_the_old()
    {
        var parent = Found(1);
        _cluster.Stop(3, PeerPresence.Left);
        _cluster.Members.Remove(3);
        Restart(0, 1, 2);
        _cluster.Run(20);

        var historyId = AllAgree(0, 1, 2);
        Assert.True(historyId.Parent == Guid.Empty && historyId.Incarnation != parent.Incarnation);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_read_only_a_client_adopts_an_unrelated_table(bool isClient)
    {
        Found(1);
        _cluster.Start(4, BootstrapPlan.Never, offersSeat: false, isClient: isClient);
        _cluster.Run(2);
        Assert.Equal("a b", _cluster.Keys(4));
        _cluster.Cut([4], [0, 1, 2]);
        _cluster.Stop(3, PeerPresence.Left);
        _cluster.Members.Remove(3);
        Restart(0, 1, 2); // no node that they reach remembers their table, so they make another one
        _cluster.Run(20);
        Assert.True(_cluster.Insert(0, "new"));

        _cluster.Heal();
        _cluster.Run(2);

        Assert.Equal(isClient ? "new" : "?", _cluster.Keys(4));
        Assert.Equal(isClient, _cluster.Saw(4, PaxosEventKind.Adopted));
        Assert.Equal(isClient, _cluster[4].Engine.Diagnosis.DescribeSupersedingRegister() is null);
    }

    [Fact]
    public void Member_that_never_read_a_table_adopts_the_one_with_a_majority()
    {
        Found(1);
        _cluster.Start(4, BootstrapPlan.Never, isDurable: true, offersSeat: false);
        _cluster.Run(2);
        _cluster.Stop(4);
        _cluster.Stop(3, PeerPresence.Left);
        _cluster.Members.Remove(3);
        Restart(0, 1, 2);
        _cluster.Run(20);
        Assert.True(_cluster.Insert(0, "new"));

        _cluster.Start(4, BootstrapPlan.Never, isDurable: true, offersSeat: false);
        _cluster.Run(2);

        Assert.Equal("new", _cluster.Keys(4));
    }

    [Fact]
    public void Member_with_a_disk_leaves_the_succession_to_an_operator()
    {
        var parent = Found(1);
        _cluster.Stop(0);
        _cluster.Stop(1);
        _cluster.Start(4, BootstrapPlan.Never, isDurable: true);

        Restart(0, 1);
        _cluster.Run(200);

        Assert.All(_cluster.Members.Values, member => Assert.Equal(parent, member.Engine.HistoryId));
        Assert.Contains("`gossip table recover`", _cluster[0].Engine.Diagnosis.DescribeUnavailability(_cluster.Now), StringComparison.Ordinal);
    }

    [Fact]
    public void Retry_in_the_successor_gets_the_answer_of_the_lost_register()
    {
        var historyId = new HistoryId(new Guid(3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3), Guid.NewGuid(), 1);
        var change = PaxosCluster.Change(9, 4, "won");
        var start = RegisterValue.CreateInitial(Configuration.Of(0, [Acceptor(0)]), TableState.Empty);
        var evaluation = new BatchEvaluator(start);
        var sessions = PaxosFormatTests.SessionsWith(change, "kept"u8.ToArray());
        const int MostOfAll = Sessions.MaxSessionBytes - 1024;
        for (var client = 10; sessions.Bytes + MostOfAll <= Sessions.MaxBytes; client++)
        {
            sessions = PaxosFormatTests.SessionsWith(PaxosCluster.Change(client, 1, ""), new byte[MostOfAll - 100], sessions);
        }

        // There is no room for one more.
        sessions = PaxosFormatTests.SessionsWith(PaxosCluster.Change(99, 1, ""), new byte[Sessions.MaxBytes - sessions.Bytes - 100], sessions);
        evaluation.Inherit(sessions);
        Assert.Equal(
            ChangeOutcome.Applied,
            evaluation.Run(new SuccessorContent(sessions, TableState.Empty.CreateSuccessorChange(5), "").CreateChange(historyId), out _));
        var (batch, value) = evaluation.Finish(historyId, [], [Acceptor(0)]);

        Assert.True(Batch.TryRead(batch.Encoded.Span, out var read));
        Assert.Equal(value.Position, start.Apply(read)!.Position);
        Assert.Equal(KnownResult.Found, new SessionsBuilder(start.Apply(read)!.Sessions).FindResult(change, out var result));
        Assert.Equal("kept"u8.ToArray(), result.ToArray());
        Assert.Equal(5 + TableState.SuccessorJump, start.Apply(read)!.State.Height);
    }

    /// <summary>Three seeds in memory and a member that is none; the table has two rows.</summary>
    private HistoryId Found(ulong seed)
    {
        _cluster = new PaxosEngines(seed);
        for (var node = 0; node < 3; node++)
        {
            _cluster.Start(node, Listed(3));
        }

        _cluster.Start(3, BootstrapPlan.Never);
        _cluster.Run(10);
        Assert.True(_cluster.Insert(0, "a"), _cluster[0].Engine.Diagnosis.DescribeUnavailability(_cluster.Now));
        Assert.True(_cluster.Insert(3, "b"));
        Assert.Equal(3, _cluster[0].Engine.Configuration!.Acceptors.Length);
        return AllAgree(0, 1, 2, 3);
    }

    private void Restart(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            _cluster.Stop(node);
        }

        _cluster.Run(0.5);
        foreach (var node in nodes)
        {
            _cluster.Start(node, Listed(3));
        }
    }

    private HistoryId AllAgree(params int[] nodes) => Assert.Single(nodes.Select(node => _cluster[node].Engine.HistoryId).Distinct());
}
