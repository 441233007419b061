using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

public sealed class BootstrapTests
{
    private static readonly BootstrapTiming Timing = new();
    private static readonly HistoryId Other = new(new Guid(9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9), Guid.Empty, 0);
    private Instant _now = Instant.Zero + TimeSpan.FromHours(1);

    [Fact]
    public void Bootstrap_needs_a_majority_of_the_listed_nodes()
    {
        var founding = Of(Founder(0, Listed(3)));

        Assert.Equal(BootstrapStep.Wait, Look(founding));
        Assert.Contains(
            "1 of 3 initial nodes are present, and 2 are needed. Start the missing nodes: 127.0.0.1:7001, 127.0.0.1:7002",
            founding.WaitReason,
            StringComparison.Ordinal);
        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, Peer(1, Listed(3))));
        _now += Timing.MissingNodesTimeout;
        Assert.Equal(BootstrapStep.Bind, Look(founding, isBound: false, Peer(1, Listed(3))));
        Assert.Equal(BootstrapStep.Create, Look(founding, isBound: true, Peer(1, Listed(3))));
    }

    [Fact]
    public void Bootstrap_in_memory_waits_for_all_nodes_until_a_timeout()
    {
        var founding = Of(Founder(0, Listed(3), isDurable: false));

        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, Peer(1, Listed(3))));
        Assert.Contains("missing nodes: 127.0.0.1:7002", founding.WaitReason, StringComparison.Ordinal);

        _now += Timing.MissingNodesTimeout - TimeSpan.FromTicks(1);
        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, Peer(1, Listed(3))));
        _now += TimeSpan.FromTicks(1);
        Assert.Equal(BootstrapStep.Bind, Look(founding, isBound: false, Peer(1, Listed(3))));
    }

    /// <summary>All of them may have restarted together: only others know then.</summary>
    [Fact]
    public void Bootstrap_in_memory_first_listens_for_an_existing_table()
    {
        var founding = Of(Founder(0, Listed(2), isDurable: false));
        var remembering = Of(Founder(0, Listed(2)));

        Assert.Equal(BootstrapStep.Bind, Look(remembering, isBound: false, Peer(1, Listed(2))));
        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, Peer(1, Listed(2))));
        Assert.Contains("know a table from before its restart", founding.WaitReason, StringComparison.Ordinal);
        _now += Timing.VolatileStartDelay;
        Assert.Equal(BootstrapStep.Bind, Look(founding, isBound: false, Peer(1, Listed(2))));
    }

    [Fact]
    public void Bootstrap_timeout_restarts_when_the_majority_is_lost()
    {
        var founding = Of(Founder(0, Listed(3), isDurable: false));
        Look(founding, isBound: false, Peer(1, Listed(3)));
        _now += Timing.MissingNodesTimeout - TimeSpan.FromTicks(1);
        Look(founding);
        _now += TimeSpan.FromTicks(1);

        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, Peer(1, Listed(3))));
    }

    [Fact]
    public void Node_with_another_bootstrap_list_is_named_and_does_not_count()
    {
        var founding = Of(Founder(0, Listed(3)));

        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, Peer(1, Listed(4))));
        Assert.Contains("127.0.0.1:7001 has different initial nodes", founding.WaitReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_counts_only_for_the_list_entry_with_its_address()
    {
        var founding = Of(Founder(0, Listed(3)));
        var alias = Peer(1, Listed(3)) with { Address = Endpoint(5) };
        var stranger = Peer(2, Listed(3)) with { Id = Acceptor(7).Node, Address = Endpoint(7) };

        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, alias, stranger));
        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, Peer(0, Listed(3)) with { Id = Acceptor(8).Node })); // at this node's own address
    }

    [Fact]
    public void Bootstrap_waits_while_a_member_knows_an_existing_table()
    {
        var founding = Of(Founder(0, Listed(3)));
        PaxosPeer[] peers = [Peer(1, Listed(3)), Peer(2, Listed(3)), Peer(Founder(5, BootstrapPlan.Never)).Knows(Other)];

        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: true, peers));
        _now += TimeSpan.FromHours(1);
        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: true, peers));
        Assert.Contains("127.0.0.1:7005 knows an existing table", founding.WaitReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Observer_that_knows_a_table_only_delays_bootstrap()
    {
        var founding = Of(Founder(0, Listed(3)));
        PaxosPeer[] peers = [Peer(1, Listed(3)), Peer(2, Listed(3)), Peer(Founder(5, BootstrapPlan.Never, offersSeat: false)).Knows(Other)];

        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, peers));
        _now += Timing.ObserverDelay;
        Assert.Equal(BootstrapStep.Bind, Look(founding, isBound: false, peers));
    }

    [Fact]
    public void Old_report_of_an_observer_hides_no_caller()
    {
        var founding = Of(Founder(0, Listed(3)));
        PaxosPeer[] peers = [Peer(1, Listed(3)), Peer(2, Listed(3)), Peer(Founder(5, BootstrapPlan.Never, offersSeat: false)).Knows(Other)];
        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, peers));
        _now += Timing.ObserverDelay;

        founding.OnCalled(_now, Peer(6, Listed(3)).Address);

        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, peers));
        Assert.Contains("127.0.0.1:7006 has a table", founding.WaitReason, StringComparison.Ordinal);
        _now += Timing.MissingNodesTimeout;
        Assert.Equal(BootstrapStep.Bind, Look(founding, isBound: false, peers));
    }

    [Fact]
    public void Bootstrap_waits_briefly_for_a_member_without_a_notice()
    {
        var founding = Of(Founder(0, Listed(3)));
        PaxosPeer[] peers = [Peer(1, Listed(3)), Peer(2, Listed(3)), Silent(5)];

        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: false, peers));
        _now += Timing.NoticeTimeout;
        Assert.Equal(BootstrapStep.Bind, Look(founding, isBound: false, peers));
    }

    [Fact]
    public void Bootstrap_nodes_propose_one_after_another()
    {
        PaxosPeer[] peers = [Peer(0, Listed(3)), Peer(1, Listed(3))];
        var last = Of(Founder(2, Listed(3)));

        Assert.Equal(BootstrapStep.Wait, Look(last, isBound: true, peers));
        _now += Timing.Stagger * 2;
        Assert.Equal(BootstrapStep.Create, Look(last, isBound: true, peers));
    }

    [Fact]
    public void Node_that_is_unlisted_or_may_not_vote_does_not_bootstrap()
    {
        PaxosPeer[] peers = [Peer(0, Listed(3)), Peer(1, Listed(3)), Peer(2, Listed(3))];

        Assert.Equal(BootstrapStep.Wait, Look(Of(Founder(5, Listed(3))), isBound: false, peers));
        Assert.Equal(BootstrapStep.Wait, Look(Of(Founder(0, Listed(3), offersSeat: false)), isBound: false, peers[1..]));
        Assert.Equal(BootstrapStep.Wait, Look(Of(Founder(5, BootstrapPlan.Never)), isBound: false, peers));
    }

    [Fact]
    public void Single_bootstrap_node_starts_at_once_unless_a_peer_knows_a_table()
    {
        var founding = Of(Founder(0, Plan(BootstrapMode.Alone), isDurable: false));

        Assert.Equal(BootstrapStep.Bind, Look(founding));
        Assert.Equal(BootstrapStep.Create, Look(founding, isBound: true));
        Assert.Equal(BootstrapStep.Wait, Look(founding, isBound: true, Peer(1, BootstrapPlan.Never).Knows(Other)));
    }

    [Fact]
    public void Developer_node_at_the_lowest_port_bootstraps_the_table()
    {
        var plan = Plan(BootstrapMode.Developer);
        var second = Of(Founder(1, plan));

        Assert.Equal(BootstrapStep.Wait, Look(second, isBound: false, Peer(0, plan)));
        Assert.Contains("127.0.0.1:7000 is creating the table", second.WaitReason, StringComparison.Ordinal);
        Assert.Equal(BootstrapStep.Wait, Look(second));
        _now += Timing.DeveloperTimeout;
        Assert.Equal(BootstrapStep.Bind, Look(second));

        var at = NodeEndpoint.From(System.Net.IPAddress.Loopback, GossipAddress.DefaultPort);
        Assert.Equal(BootstrapStep.Bind, Look(Of(Founder(0, plan, at: at))));
    }

    private static BootstrapVote Of(PaxosSetup setup) => new(setup);

    private BootstrapStep Look(BootstrapVote founding) => Look(founding, isBound: false);

    private BootstrapStep Look(BootstrapVote founding, bool isBound, params PaxosPeer[] peers) => founding.Decide(_now, peers, isBound);
}
