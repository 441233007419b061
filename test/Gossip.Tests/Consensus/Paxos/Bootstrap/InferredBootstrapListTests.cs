using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

/// <summary>Bootstrap by nodes whose seeds name each other, each without itself.</summary>
public sealed class InferredBootstrapListTests
{
    private static readonly BootstrapTiming Timing = new();
    private Instant _now = Instant.Zero + TimeSpan.FromHours(1);

    [Fact]
    public void Bootstrap_needs_all_nodes_that_the_seeds_name()
    {
        var founding = Of(0, 1, 2);

        Assert.Equal(BootstrapStep.Wait, Look(founding, Peer(1, 0, 2)));
        _now += 10 * Timing.MissingNodesTimeout; // a majority is never enough: the third node may have another list
        Assert.Equal(BootstrapStep.Wait, Look(founding, Peer(1, 0, 2)));
        Assert.Contains(
            "the first table needs all nodes listed in Seeds, and 127.0.0.1:7002 cannot be reached yet",
            founding.WaitReason,
            StringComparison.Ordinal);
        Assert.Equal(-1, founding.OwnIndex);

        Assert.Equal(BootstrapStep.Bind, Look(founding, Peer(1, 0, 2), Peer(2, 0, 1)));
        Assert.Equal((0, 3), (founding.OwnIndex, founding.RequiredCount));
    }

    [Fact]
    public void Node_with_other_seeds_is_named_with_the_option_to_set()
    {
        var founding = Of(0, 1, 2);

        Assert.Equal(BootstrapStep.Wait, Look(founding, Peer(1, 0, 2), Peer(2, 3)));
        Assert.Contains("127.0.0.1:7002 has different Seeds than this node", founding.WaitReason, StringComparison.Ordinal);
        Assert.Contains("Table.InitialNodes", founding.WaitReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_whose_seeds_include_itself_counts_for_bootstrap()
    {
        var founding = Of(0, 1, 2);

        Assert.Equal(BootstrapStep.Bind, Look(founding, Peer(1, 0, 2), BootstrapSetup.Peer(2, Listed(3))));
    }

    [Fact]
    public void Added_node_waits_for_bootstrap_and_does_not_block_it()
    {
        var added = Of(3, 0, 1, 2);
        Assert.Equal(BootstrapStep.Wait, Look(added, Peer(0, 1, 2), Peer(1, 0, 2), Peer(2, 0, 1)));
        Assert.Contains(
            "the initial nodes 127.0.0.1:7000, 127.0.0.1:7001, 127.0.0.1:7002 have not created the table yet",
            added.WaitReason,
            StringComparison.Ordinal);

        var founding = new BootstrapVote(Founder(0, Listed(3)));
        Assert.Equal(BootstrapStep.Bind, Look(founding, BootstrapSetup.Peer(1, Listed(3)), BootstrapSetup.Peer(2, Listed(3)), Peer(3, 0, 1, 2)));
    }

    [Fact]
    public void Node_of_an_earlier_version_does_not_count_for_bootstrap()
    {
        var founding = Of(0, 1, 2);
        var earlier = BootstrapSetup.Peer(2, new BootstrapPlan(BootstrapMode.Listed, [Endpoint(0), Endpoint(1)]));

        Assert.Equal(BootstrapStep.Wait, Look(founding, Peer(1, 0, 2), earlier));
        Assert.Contains("127.0.0.1:7002", founding.WaitReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Notice_identifies_the_inferred_bootstrap_list()
    {
        var announcement = Peer(0, 1, 2).Announcement!;

        Assert.NotEqual(Guid.Empty, announcement.InferredBootstrapList);
        Assert.Equal(announcement, PaxosAnnouncement.Read(announcement.Encode()));
    }

    private static BootstrapPlan Naming(int node, int[] others) => new(BootstrapMode.Inferred, [.. others.Append(node).Select(Endpoint)]);

    private static BootstrapVote Of(int node, params int[] others) => new(Founder(node, Naming(node, others)));

    private static PaxosPeer Peer(int node, params int[] others) => BootstrapSetup.Peer(node, Naming(node, others));

    private BootstrapStep Look(BootstrapVote founding, params PaxosPeer[] peers) => founding.Decide(_now, peers, isBound: false);
}
