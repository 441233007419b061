using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Succession;

/// <summary>The nodes that may create the successor of a lost register, and the copies that they ask for.</summary>
public sealed class SuccessorVotersTests
{
    private static readonly BootstrapList Successors = BootstrapList.Of(Cluster, Endpoints[..3], LonelyEngine.HistoryId.Incarnation);
    private Instant _now = Instant.Zero + TimeSpan.FromHours(1);

    /// <summary>The seeds were changed when all nodes restarted: 0 and 2 had [0, 1, 2], and 1 and 3 had [0, 1, 3]. Each list has its majority.</summary>
    [Fact]
    public void Nodes_with_two_bootstrap_lists_create_no_successor_and_say_why()
    {
        var cluster = new PaxosEngines(31);
        var other = new BootstrapPlan(BootstrapMode.Listed, [Endpoints[0], Endpoints[1], Endpoints[3]]);
        for (var node = 0; node < 3; node++)
        {
            cluster.Start(node, Listed(3));
        }

        cluster.Start(3, BootstrapPlan.Never);
        cluster.Start(4, BootstrapPlan.Never);
        cluster.Run(10);
        Assert.True(cluster.Insert(4, "a"));
        var parent = cluster[4].Engine.HistoryId;
        Assert.Equal("a", cluster.Keys(4)); // it does not vote, and will be the only node that remembers the table
        for (var node = 0; node < 4; node++)
        {
            cluster.Stop(node);
        }

        cluster.Run(0.5);
        for (var node = 0; node < 4; node++)
        {
            cluster.Start(node, node % 2 == 0 ? Listed(3) : other);
        }

        cluster.Run(120);
        Assert.All(cluster.Members.Values, member => Assert.Equal(parent.Incarnation, member.Engine.HistoryId.Incarnation));
        Assert.Contains("has different initial nodes", cluster[0].Engine.Diagnosis.DescribeUnavailability(cluster.Now), StringComparison.Ordinal);

        // Corrected, the table is saved.
        cluster.Stop(3);
        cluster.Start(1, Listed(3));
        cluster.Start(3, BootstrapPlan.Never);
        cluster.Run(30);
        Assert.Equal(parent.Incarnation, cluster[0].Engine.HistoryId.Parent);
        Assert.Equal("a", cluster.Keys(3));
    }

    [Fact]
    public void Member_unaware_of_the_loss_only_delays_the_successor()
    {
        var foundation = new BootstrapVote(Founder(0, Listed(3)), LonelyEngine.HistoryId);
        var voter = Peer(1, Listed(3));
        voter = voter with { Announcement = voter.Announcement! with { BootstrapList = foundation.List!.Id } };
        Assert.Equal(BootstrapStep.Wait, foundation.Decide(_now, [voter, Peer(2, Listed(3)).Knows(LonelyEngine.HistoryId)], isBound: false));
        _now += new BootstrapTiming().MissingNodesTimeout;
        Assert.Equal(BootstrapStep.Bind, foundation.Decide(_now, [voter, Peer(2, Listed(3)).Knows(LonelyEngine.HistoryId)], isBound: false));
        Assert.Equal(BootstrapStep.Wait, foundation.Decide(_now, [voter, Peer(2, Listed(5)).Knows(LonelyEngine.HistoryId)], isBound: false));
    }

    /// <summary>Six nodes are two of three: behind a cut each half would have its three.</summary>
    [Fact]
    public void No_successor_is_created_if_more_nodes_are_known_than_expected()
    {
        var foundation = new BootstrapVote(Founder(0, Expected(3)), LonelyEngine.HistoryId);
        var here = new[] { 1, 2 }.Select(node => Peer(node, Expected(3)))
            .Select(peer => peer with { Announcement = peer.Announcement! with { BootstrapList = foundation.List!.Id } })
            .ToList();
        Assert.Equal(BootstrapStep.Bind, foundation.Decide(_now, here, isBound: false));

        var away = Peer(3, Expected(3)) with { Presence = PeerPresence.Dead };
        Assert.Equal(BootstrapStep.Wait, foundation.Decide(_now, [.. here, away], isBound: false));
        Assert.Contains("more than 3 initial nodes are known", foundation.WaitReason, StringComparison.Ordinal);
        Assert.Contains("recover the table", foundation.WaitReason, StringComparison.Ordinal);

        Assert.Equal(BootstrapStep.Wait, foundation.Decide(_now, [.. here, away with { Presence = PeerPresence.Left }], isBound: false));
        var gone = away with { Presence = PeerPresence.Left, Announcement = away.Announcement! with { IsDurable = false } };
        Assert.Equal(BootstrapStep.Bind, foundation.Decide(_now, [.. here, gone], isBound: false));
    }

    [Fact]
    public void Successor_voter_proposes_after_a_restart_despite_old_notices()
    {
        var engine = new LonelyEngine(2, hasSeat: false, isDurable: false, then: acceptor =>
            Assert.NotNull(acceptor.Bind(
                Successors.Id, Successors.VoterAt(2), RegisterValue.CreateInitial(Successors.Configuration, TableState.Empty), LonelyEngine.HistoryId)));
        AssertProposes(engine, seats: LonelyEngine.Seats);
    }

    [Fact]
    public void Successor_voter_proposes_if_a_later_epoch_is_lost_as_well()
    {
        var engine = new LonelyEngine(2, isDurable: false, then: acceptor =>
            Assert.NotNull(acceptor.Bind(
                Successors.Id, Successors.VoterAt(2), RegisterValue.CreateInitial(Successors.Configuration, TableState.Empty), LonelyEngine.HistoryId)));
        AssertProposes(engine, seats: Configuration.Of(2, [Acceptor(0), Acceptor(1), Acceptor(3)]));
    }

    /// <summary>The first attempt fails. Then a member returns that has a later copy than all members that were asked.</summary>
    [Fact]
    public void Each_succession_attempt_asks_members_that_returned()
    {
        var engine = new LonelyEngine(2, isDurable: false);
        engine.Hears(Voter(0), Voter(1), LonelyEngine.Here(5) with { Presence = PeerPresence.Dead });
        engine.Wait(80);
        Assert.Contains(engine.Outbox.Requests, item => item.Request is RegisterCopyRequest && item.To == Acceptor(0).Node);
        engine.Outbox.Clear();

        engine.Hears(Voter(0), Voter(1), LonelyEngine.Here(5));
        engine.Wait(20);
        Assert.Contains(engine.Outbox.Requests, item => item.Request is RegisterCopyRequest && item.To == Acceptor(5).Node);
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(1L + int.MaxValue)]
    [InlineData(-1L)]
    public void Successor_version_ignores_a_reported_height_out_of_range(long above)
    {
        var table = new TableState { Version = new TableVersion(2_000_000, 5), Rows = TableState.Empty.Rows };
        Assert.True(TableFormat.TryReadChange(table.CreateSuccessorChange(above).Span, out var change));
        Assert.Equal(2_000_000 + TableState.SuccessorJump, Assert.IsType<RestoreTable>(change).Version.Number);
    }

    private static PaxosPeer Voter(int node) => LonelyEngine.Here(node, store: 2) is var peer
        ? peer with { Announcement = peer.Announcement! with { LostStorageEpoch = 9, BootstrapList = Successors.Id, BootstrapIndex = node } }
        : peer;

    private static void AssertProposes(LonelyEngine engine, Configuration seats)
    {
        engine.Hears(Voter(0), Voter(1), LonelyEngine.Here(4, tells: seats));
        engine.Wait(80);
        foreach (var (to, request) in engine.Outbox.Requests.Where(static item => item.Request is RegisterCopyRequest).ToList())
        {
            engine.Engine.OnReply(
                engine.Now,
                to,
                new RegisterCopy(default, default, Position.None, 0, default, null, null) { From = request.To, Tag = request.Tag });
        }

        engine.Wait(1);
        Assert.Contains(engine.Outbox.Requests, item => item.Request is Prepare prepare && prepare.Register == new RegisterId(Successors.Id, 0));
    }
}
