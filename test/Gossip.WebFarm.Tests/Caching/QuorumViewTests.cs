using Gossip.Caching;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

/// <summary>Tests which side of a split goes on. A letter stands for a node, the oldest first: on this Side, Absent, Running or Crashed.</summary>
public sealed class QuorumViewTests
{
    /// <summary>Each case also meets the conditions of later rows, so that the order counts.</summary>
    [Fact]
    public void Findings_are_the_rows_of_the_manual()
    {
        string[] found =
        [
            Judge("SSR", silence: 1, wasPaused: true),
            Judge("SRR", silence: 1, wasPaused: true),
            Judge("SR", silence: 1, wasPaused: true),
            Judge("SA", silence: 1, wasPaused: true, allowsStaleValues: true),
            Judge("SA", silence: 1),
            Judge("SA", silence: 2),
        ];

        var rows = RepositoryFile.ReadTable("docs/internals/feature-internals.md", "| Case | Applies if | The side |").ToList();
        Assert.Equal(rows.Select(static row => $"{row[0].Trim('`')} {row[2]}"), found);
        Assert.Equal(rows.Select(static row => row[0].Trim('`')), Enum.GetNames<QuorumStatus>());
    }

    [Theory]
    [InlineData("AS", 60, "Minority waits")]
    [InlineData("ASSA", 60, "Minority waits")]
    [InlineData("SR", 29, "RestIsRunning waits")]
    [InlineData("SR", 30, "RestIsSilent goes on")]
    [InlineData("SSRA", 2, "RestIsSilent goes on")]
    [InlineData("SCA", 2, "Waiting waits")]
    [InlineData("ACSS", 3, "RestIsSilent goes on")]
    [InlineData("CCS", 0, "RestIsSilent goes on")]
    [InlineData("SAA", 60, "Minority waits")]
    public void Wait_without_a_majority_depends_on_the_rest(string nodes, int silence, string expected) => Assert.Equal(expected, Judge(nodes, silence));

    [Theory]
    [InlineData(4, "Waiting waits")]
    [InlineData(5, "RestIsSilent goes on")]
    public void Younger_half_goes_on_later_if_values_may_be_stale(int silence, string expected) =>
        Assert.Equal(expected, Judge("AS", silence, allowsStaleValues: true));

    /// <summary>Four members, of which the oldest judges. Each set has a bit for each member.</summary>
    [Theory]
    [InlineData(0b0110, 0b0000, true)]
    [InlineData(0b0110, 0b0010, true)]
    [InlineData(0b0110, 0b1110, true)]
    [InlineData(0b0110, 0b0110, false)]
    [InlineData(0b0010, 0b0000, false)]
    public void Member_that_half_suspect_is_disputed_unless_the_blame_is_mutual(ulong accusers, ulong suspects, bool isDisputed)
    {
        var members = Enumerable.Range(0, 4).Select(static slot => new CacheMember((ulong)slot + 1, default, Generation: (ulong)slot + 1, slot)).ToList();
        var own = members[0];
        var table = PartitionTable.Bootstrap(own) with { Members = [.. members] };
        var peers = members.ToDictionary(static member => member.Node, static member => new CachePeer(member.Node));
        foreach (var member in table.In(accusers))
        {
            var status = new NodeStatus { TableId = table.Id, MemberId = member.Id, Suspects = own.Bit };
            peers[member.Node].OnStatus(TimeSpan.FromSeconds(1), status, table);
        }

        Assert.Equal(isDisputed, new QuorumView(table, own, node => peers[node]).IsDisputed(suspects));
    }

    /// <summary>The second oldest member judges. Each word lists the slots that one member suspects.</summary>
    [Theory]
    [InlineData("13 023 13 1 - -", true)] // half suspect the fourth member, and only for the judge is that mutual
    [InlineData("2 0 - - -", false)] // the oldest cannot move partitions, because it misses the third member's statuses
    [InlineData("2 0 - -", false)]
    [InlineData("- 0", false)] // the oldest is disputed
    [InlineData("1 02 01 0", false)] // a majority suspects the oldest
    public void Coordinator_yields_only_to_an_older_one_that_may_disagree(string opinions, bool yields)
    {
        var suspects = Array.ConvertAll(opinions.Split(' '), static word => word.Trim('-').Aggregate(0UL, static (set, slot) => set | (1UL << (slot - '0'))));
        var members = suspects.Select(static (_, slot) => new CacheMember((ulong)slot + 1, default, Generation: (ulong)slot + 1, slot)).ToList();
        var table = PartitionTable.Bootstrap(members[0]) with { Members = [.. members] };
        var peers = members.ToDictionary(static member => member.Node, static member => new CachePeer(member.Node));
        foreach (var member in members)
        {
            peers[member.Node].OnStatus(
                TimeSpan.FromSeconds(1),
                new NodeStatus { TableId = table.Id, MemberId = member.Id, Suspects = suspects[member.Slot] },
                table);
        }

        Assert.Equal(yields, new QuorumView(table, members[1], node => peers[node]).HasOlderRival(suspects[1]));
    }

    private static string Judge(string nodes, int silence, bool wasPaused = false, bool allowsStaleValues = false)
    {
        var members = Enumerable.Range(0, nodes.Length)
            .Select(static slot => new CacheMember((ulong)slot + 1, default, Generation: (ulong)slot + 1, slot))
            .ToList();
        var table = PartitionTable.Bootstrap(members[0]) with { Members = [.. members] };
        var side = table.Where(member => nodes[member.Slot] == 'S');
        var peers = members.ToDictionary(static member => member.Node, static member => new CachePeer(member.Node));
        var now = TimeSpan.FromSeconds(silence);
        foreach (var member in table.In(~side))
        {
            var peer = peers[member.Node];
            peer.OnStatus(TimeSpan.Zero, new NodeStatus { Grants = true }, table);
            peer.OnPresence(TimeSpan.Zero, Enum.GetValues<GossipPresence>().Single(presence => $"{presence}"[0] == nodes[member.Slot]));
            peer.PausedUntil = wasPaused ? now : TimeSpan.Zero;
            for (var time = CacheTiming.Heartbeat; time <= now; time += CacheTiming.Heartbeat)
            {
                peer.OnHeartbeat(time, CacheTiming.Heartbeat, ownDelay: TimeSpan.Zero);
            }
        }

        var quorum = new QuorumView(table, table.In(side).First(), node => peers[node], allowsStaleValues);
        var outcome = quorum.IsQuorum(side) ? "goes on" : "waits";
        return $"{quorum.Evaluate(side)} {outcome}";
    }
}
