using System.Security.Cryptography;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Tables;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>
/// Pins the bytes of all agreement messages, including <c>PaxosAnnouncement</c>, and of stored records. Nodes of two versions must read the same values.
/// </summary>
public sealed class PaxosGoldenTests
{
    private static readonly NodeInstance Life = new(NodeId.Parse("000102030405060708090a0b0c0d0e0f"), 0x1122);
    private static readonly AcceptorId Seat = new(Life.Id, Guid.Parse("a0a1a2a3-a4a5-a6a7-a8a9-aaabacadaeaf"));

    /// <summary>The first bytes of SHA-256 over each message in the order of <see cref="PaxosFormatTests"/>: they hold whole values.</summary>
    [Fact]
    public void Acceptor_messages_keep_their_encoding()
    {
        Assert.Equal(
            "caecaec98e74 1124c0eca179 cb1b28e44d7b 2e287bdd8572 030ba6bf6d90 e6ab00d9cee3 6f6f595f15d7 c95707d111da",
            string.Join(' ', PaxosFormatTests.AllRequests().Select(PaxosFormat.Encode).Select(Short)));
        Assert.Equal(
            "560fa8c85344 c93c9c65737d 4bc053efb419 a291c2e048af 5bf69c2103f0 13ae93bf75f7 da343588a102 e110a6bdaa0b 245719912385 78f23cab373f 0f212f467ee1 "
            + "ca751ad3505d d4ad14cf60b9",
            string.Join(' ', PaxosFormatTests.AllReplies().Select(PaxosFormat.Encode).Select(Short)));
    }

    [Fact]
    public void Acceptor_records_keep_their_encoding() => Assert.Equal(
        "1a15b30bfd4b 4680929e2989 cedc15204862 09675f9a9b4c 3476afb62f5f aa1f125ae5a0 5d7b9dfb788a dea506426344",
        string.Join(' ', PaxosFormatTests.AllRecords().Select(RecordFormat.Encode).Select(Short)));

    [Fact]
    public void First_batch_of_a_successor_keeps_its_encoding() => Assert.Equal("3bf21e39bc89", Short(PaxosFormatTests.AnHeirsBatch().Encoded.ToArray()));

    [Fact]
    public void Notice_of_a_voter_keeps_its_encoding()
    {
        var announcement = new PaxosAnnouncement
        {
            ReplicaId = Seat.ReplicaId,
            IsDurable = true,
            OffersVote = true,
            Zone = "a",
            BootstrapList = Guid.Parse("b0b1b2b3-b4b5-b6b7-b8b9-babbbcbdbebf"),
            BootstrapIndex = 1,
            HistoryId = new HistoryId(Guid.Parse("c0c1c2c3-c4c5-c6c7-c8c9-cacbcccdcecf"), Guid.Empty, 0),
            Configuration = Configuration.Of(3, [Seat]),
            OpenCount = 7,
        };

        Assert.Equal(
            "0a10a0a1a2a3a4a5a6a7a8a9aaabacadaeaf100118012a01613210b0b1b2b3b4b5b6b7b8b9babbbcbdbebf380242240a10c0c1c2c3c4c5c6c7c8c9cacbcccdce"
            + "cf1210000000000000000000000000000000004a28080312240a10000102030405060708090a0b0c0d0e0f1210a0a1a2a3a4a5a6a7a8a9aaabacadaeaf5007",
            Convert.ToHexStringLower(announcement.Encode()));
        Assert.Equal(announcement, PaxosAnnouncement.Read(announcement.Encode()));
    }

    [Fact]
    public void Notice_with_expected_nodes_and_a_lost_store_keeps_its_encoding()
    {
        var announcement = new PaxosAnnouncement
        {
            ReplicaId = Seat.ReplicaId,
            Expect = 2,
            Generation = 8,
            ReplicaObservations = [new ReplicaObservation(Seat.ReplicaId, 4, 5, IsDuplicated: true)],
            LostStorageEpoch = 6,
        };

        const string Start = "0a10a0a1a2a3a4a5a6a7a8a9aaabacadaeaf2a005802";
        const string End = "680872180a10a0a1a2a3a4a5a6a7a8a9aaabacadaeaf1004180520017806";
        Assert.Equal(Start + End, Convert.ToHexStringLower(announcement.Encode()));
        Assert.Equal(announcement.Encode(), PaxosAnnouncement.Read(Convert.FromHexString($"{Start}6003{End}"))!.Encode()); // with the field 12 of 0.14
    }

    [Fact]
    public void Turn_message_keeps_its_encoding() =>
        Assert.Equal(
            "080212150a10000102030405060708090a0b0c0d0e0f10a2221805",
            Convert.ToHexStringLower(new TurnMessage(TurnStep.Grant, new WriteTurn(Life, 5)).Encode()));

    [Fact]
    public void Agreement_packet_keeps_its_encoding() => Assert.Equal(
        "67010300e7dcba08417ef8c2000102030405060708090a0b0c0d0e0f0000000000001122e2020808a2221203010203",
        Convert.ToHexStringLower(PaxosPacket.Write(
            new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Paxos, 0, 0xe7dcba08417ef8c2, Life),
            MessageKind.Turn,
            Life.Generation,
            new byte[] { 1, 2, 3 })));

    [Fact]
    public void Table_changes_keep_their_encoding()
    {
        TableChange[] changes =
        [
            new InsertRow(new TableVersion(7, 9), "key", new byte[] { 1, 2 }, IsTerminal: true, Floor: 11),
            new UpdateRow(new TableVersion(7, 9), "key", 8, new byte[] { 3 }, IsTerminal: false),
            new RemoveRows([("key", 8), ("other", 6)]),
            new ClearTable(),
            new RestoreTable(new TableVersion(7, 9), [("key", new StoredRow(new byte[] { 1 }, 8, IsTerminal: true))]),
        ];

        Assert.Equal(
            "080110071809220b0a036b6579120201022001280b 080210071809220a0a036b65791201031808 080322090a036b657912001808220b0a056f7468657212001806 0804 "
            + "080510071809220c0a036b657912010118082001",
            string.Join(' ', changes.Select(change => Convert.ToHexStringLower(TableFormat.Encode(change)))));
    }

    private static string Short(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(0, 6));
}
