using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Tests.Paxos;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>Fuzzes the agreement parsers that <see cref="PaxosFormatTests"/> does not cover.</summary>
[Long(IsPatient = true, IsSampled = true)]
public sealed class PaxosParserFuzzTests
{
    /// <summary>A notice has at most seven acceptors and seven stores, each in a list that grows.</summary>
    private const int NoticeBound = 16 * 1024;
    private const int Factor = 64;

    private static readonly PaxosAnnouncement Announcement = new()
    {
        ReplicaId = Guid.AllBitsSet,
        IsDurable = true,
        OffersVote = true,
        Zone = "east",
        BootstrapList = PaxosCluster.Incarnation,
        BootstrapIndex = 2,
        HistoryId = new HistoryId(PaxosCluster.Incarnation, Guid.AllBitsSet, 3),
        Configuration = Configuration.Of(4, [PaxosCluster.Id(1), PaxosCluster.Id(2), PaxosCluster.Id(3)]),
        Expect = 3,
        LostStorageEpoch = 4,
        OpenCount = 5,
        Generation = 6,
        ReplicaObservations = [new ReplicaObservation(Guid.AllBitsSet, 7, 8), new ReplicaObservation(PaxosCluster.Incarnation, 9, 10, IsDuplicated: true)],
    };

    [Fact]
    public void Notice_round_trips()
    {
        var read = PaxosAnnouncement.Read(Announcement.Encode())!;
        Assert.Equal(Announcement.Encode(), read.Encode());
        Assert.Equal((5L, 6UL), (read.OpenCount, read.Generation));
        Assert.Equal(Announcement.ReplicaObservations, read.ReplicaObservations);
    }

    [Fact]
    public void Notice_parser_reads_or_refuses_any_bytes() =>
        Fuzz.Run("notice", [Announcement.Encode(), new PaxosAnnouncement { ReplicaId = Guid.AllBitsSet }.Encode()], NoticeBound, Factor, static input =>
        {
            if (PaxosAnnouncement.Read(input) is { } announcement)
            {
                Assert.True(
                    announcement is { OpenCount: >= 0, LostStorageEpoch: >= 0, BootstrapIndex: >= -1 }
                        and { ReplicaObservations.Length: <= Configuration.MaxAcceptors });
                Assert.True(announcement.Configuration is null or { Epoch: >= 0, Acceptors.Length: > 0 and <= Configuration.MaxAcceptors });
            }
        });

    [Fact]
    public void Turn_parser_reads_or_refuses_any_bytes() =>
        Fuzz.Run("turn", [new TurnMessage(TurnStep.Request, new WriteTurn(PaxosCluster.Life(3), 4)).Encode()], 0, 0, static input =>
        {
            if (TurnMessage.TryRead(input, out var message))
            {
                Assert.True(message.Step is >= TurnStep.Request and <= TurnStep.End);
            }
        });

    [Fact]
    public void Packet_parser_reads_or_refuses_any_bytes()
    {
        var header = new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Paxos, 0, GoldenPackets.Cluster, GoldenPackets.A);
        var golden = PaxosPacket.Write(header, MessageKind.Proposal, 7, new byte[40], new byte[3], new byte[5]);
        Assert.Equal([3, 5], PaxosPacket.ReadFurther(golden, static further => further.ToArray())!.Select(static further => further.Length));
        Fuzz.Run("agreement packet", [golden], 0, 0, static input =>
        {
            if (PacketHeader.TryRead(input, out _) && PaxosPacket.TryRead(input, out _, out _, out var body, out _))
            {
                Assert.True(body.Length <= input.Length);
            }
        });
        Fuzz.Run("further messages", [golden], 256, 32, static input =>
        {
            if (PacketHeader.TryRead(input, out _) && PaxosPacket.TryRead(input, out _, out _, out _, out _))
            {
                Assert.True((PaxosPacket.ReadFurther(input, static _ => "")?.Count ?? 0) < input.Length);
            }
        });
    }
}
