using Gossip.Caching;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

/// <summary>Tests which side of a split goes on. A letter stands for a node, the oldest first: on this Side, Absent, Running or Crashed.</summary>
public sealed class CouncilTests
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
            Judge("SA", silence: 1, wasPaused: true),
            Judge("SA", silence: 1),
            Judge("SA", silence: 2),
        ];

        var rows = RepositoryFile.ReadTable("docs/internals/feature-internals.md", "| Case | Applies if | The side |").ToList();
        Assert.Equal(rows.Select(static row => $"{row[0].Trim('`')} {row[2]}"), found);
        Assert.Equal(rows.Select(static row => row[0].Trim('`')), Enum.GetNames<QuorumFinding>());
    }

    [Theory]
    [InlineData("AS", 4, "Waiting waits")]
    [InlineData("AS", 5, "RestIsSilent goes on")]
    [InlineData("SR", 29, "RestIsRunning waits")]
    [InlineData("SR", 30, "RestIsSilent goes on")]
    [InlineData("SSRA", 2, "RestIsSilent goes on")]
    [InlineData("ACSS", 2, "RestIsSilent goes on")]
    [InlineData("CCS", 0, "RestIsSilent goes on")]
    [InlineData("SAA", 60, "Minority waits")]
    public void Wait_without_a_majority_depends_on_the_rest(string nodes, int silence, string expected) => Assert.Equal(expected, Judge(nodes, silence));

    /// <summary>Four seats, of which the oldest judges. Each set has a bit for each seat.</summary>
    [Theory]
    [InlineData(0b0110, 0b0000, true)]
    [InlineData(0b0110, 0b0010, true)]
    [InlineData(0b0110, 0b1110, true)]
    [InlineData(0b0110, 0b0110, false)]
    [InlineData(0b0010, 0b0000, false)]
    public void Seat_that_half_suspect_is_disputed_unless_the_blame_is_mutual(ulong accusers, ulong suspects, bool isDisputed)
    {
        var seats = Enumerable.Range(0, 4).Select(static slot => new Seat((ulong)slot + 1, default, Generation: (ulong)slot + 1, slot)).ToList();
        var own = seats[0];
        var table = PartitionTable.Found(own) with { Seats = [.. seats] };
        var peers = seats.ToDictionary(static seat => seat.Node, static seat => new Peer(seat.Node));
        foreach (var seat in table.In(accusers))
        {
            var status = new NodeStatus { TableId = table.Id, SeatId = seat.Id, Suspects = own.Bit };
            peers[seat.Node].OnStatus(TimeSpan.FromSeconds(1), status, table);
        }

        Assert.Equal(isDisputed, new Council(table, own, node => peers[node]).IsDisputed(suspects));
    }

    private static string Judge(string nodes, int silence, bool wasPaused = false)
    {
        var seats = Enumerable.Range(0, nodes.Length).Select(static slot => new Seat((ulong)slot + 1, default, Generation: (ulong)slot + 1, slot)).ToList();
        var table = PartitionTable.Found(seats[0]) with { Seats = [.. seats] };
        var side = table.Where(seat => nodes[seat.Slot] == 'S');
        var peers = seats.ToDictionary(static seat => seat.Node, static seat => new Peer(seat.Node));
        var now = TimeSpan.FromSeconds(silence);
        foreach (var seat in table.In(~side))
        {
            var peer = peers[seat.Node];
            peer.OnPresence(TimeSpan.Zero, Enum.GetValues<Presence>().Single(presence => $"{presence}"[0] == nodes[seat.Slot]));
            peer.PausedUntil = wasPaused ? now : TimeSpan.Zero;
            for (var time = CacheTiming.Beat; time <= now; time += CacheTiming.Beat)
            {
                peer.OnBeat(time, CacheTiming.Beat, ownDelay: TimeSpan.Zero);
            }
        }

        var council = new Council(table, table.In(side).First(), node => peers[node]);
        var outcome = council.IsQuorum(side) ? "goes on" : "waits";
        return $"{council.Judge(side)} {outcome}";
    }
}
