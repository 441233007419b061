using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

/// <summary>Bootstrap by a number of nodes, without a list of their addresses.</summary>
public sealed class BootstrapByNumberTests
{
    private static readonly BootstrapTiming Timing = new();
    private Instant _now = Instant.Zero + TimeSpan.FromHours(1);

    [Fact]
    public void Bootstrap_starts_when_the_expected_number_of_nodes_is_present()
    {
        var founding = Of(Founder(0, Expected(5)));

        Assert.Equal(BootstrapStep.Wait, Look(founding, Peers(Expected(5), 1, 2)));
        Assert.Contains(
            "3 of 5 initial nodes are present, and 5 are needed. Start the missing nodes: 2 of 5 nodes", founding.WaitReason, StringComparison.Ordinal);
        Assert.Equal(BootstrapStep.Wait, Look(founding, Peers(Expected(5), 1, 2, 3)));
        _now += Timing.MissingNodesTimeout;
        Assert.Equal(BootstrapStep.Wait, Look(founding, Peers(Expected(5), 1, 2, 3)));
        Assert.Equal(BootstrapStep.Bind, Look(founding, Peers(Expected(5), 1, 2, 3, 4)));
        Assert.Equal(5, founding.List!.Entries.Length);
    }

    [Fact]
    public void Node_that_expects_another_number_is_named_and_blocks_bootstrap()
    {
        var founding = Of(Founder(0, Expected(3)));

        Assert.Equal(BootstrapStep.Wait, Look(founding, [Peer(1, Expected(5))]));
        Assert.Contains("127.0.0.1:7001 expects 5 nodes, but this node expects 3,", founding.WaitReason, StringComparison.Ordinal);
        _now += Timing.MissingNodesTimeout;

        // Two groups of different numbers need not have a node in common.
        Assert.Equal(BootstrapStep.Wait, Look(founding, [Peer(1, Expected(5)), .. Peers(Expected(3), 2, 3)]));
    }

    [Fact]
    public void Bootstrap_waits_if_more_nodes_are_present_than_expected()
    {
        var founding = Of(Founder(0, Expected(3)));

        Assert.Equal(BootstrapStep.Bind, Look(founding, Peers(Expected(3), 1, 2)));
        Assert.Equal(BootstrapStep.Wait, Look(founding, Peers(Expected(3), 1, 2, 3)));
        Assert.Contains("more than 3 initial nodes are present", founding.WaitReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Store_is_never_counted_in_two_bootstrap_slots()
    {
        var founding = Of(Founder(0, Expected(3)));
        Look(founding, Peers(Expected(3), 1, 2));
        var first = SeatsOf(founding);

        // Node 1 is absent, and node 3 takes its entry. Then node 1 returns without node 3, and finally both are present.
        Look(founding, Peers(Expected(3), 2, 3));
        var second = SeatsOf(founding);
        Look(founding, Peers(Expected(3), 1, 2));
        Look(founding, Peers(Expected(3), 1, 3));
        var both = SeatsOf(founding);

        Assert.Equal(first[Acceptor(2).Node], second[Acceptor(2).Node]);
        Assert.Equal(first[Acceptor(1).Node], second[Acceptor(3).Node]);
        Assert.Single(both, seat => seat.Key != Acceptor(0).Node);
    }

    [Fact]
    public void Node_with_a_new_store_keeps_its_place_in_the_bootstrap_list()
    {
        var founding = Of(Founder(0, Expected(3)));
        Look(founding, Peers(Expected(3), 1, 2));
        var before = SeatsOf(founding);

        Assert.Equal(BootstrapStep.Bind, Look(founding, [Peer(Founder(1, Expected(3), replica: 2)), Peer(2, Expected(3))]));
        Assert.Equal(before, SeatsOf(founding));
    }

    [Fact]
    public void Notice_carries_the_expected_numbers()
    {
        var announcement = Peer(0, Expected(5)).Announcement!;

        Assert.Equal(announcement, PaxosAnnouncement.Read(announcement.Encode()));
        Assert.Equal(5, announcement.Expect);
    }

    private static PaxosPeer[] Peers(BootstrapPlan plan, params int[] nodes) => [.. nodes.Select(node => Peer(node, plan))];

    private static BootstrapVote Of(PaxosSetup setup) => new(setup);

    /// <summary>The place in the list of each present node.</summary>
    private static Dictionary<NodeId, AcceptorId> SeatsOf(BootstrapVote founding) => founding.List!.Configuration.Acceptors
        .Where(seat => !founding.NodeOf(seat).IsNone)
        .ToDictionary(founding.NodeOf);

    private BootstrapStep Look(BootstrapVote founding, PaxosPeer[] peers) => founding.Decide(_now, peers, isBound: false);
}
