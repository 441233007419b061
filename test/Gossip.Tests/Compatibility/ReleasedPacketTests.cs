using System.Globalization;
using Gossip.ByteStreams;
using Gossip.Messaging;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Tables;
using Gossip.Tests.Paxos;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Compatibility;

/// <summary>
/// Packets recorded from version 0.1 (see test/Programs/Gossip.Compatibility) have the same meaning as those that this version writes from the same inputs.
/// </summary>
public sealed class ReleasedPacketTests
{
    private static readonly ILookup<string, (string Name, byte[] Bytes)> Released = RepositoryFile.Read(
        "test", "Gossip.Tests", "Compatibility", "Released", "packets.txt")
        .Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(static line => line.Split(' '))
        .ToLookup(static line => line[0], static line => (line[1], Convert.FromHexString(line[2])));

    private static readonly PayloadFormats Formats = new(new MessageTypeRegistry(), new PayloadCompression(new MessagingOptions()));
    private static readonly PartStore NoParts = new(
        new SizeLimit(PartFormat.PartSize, nameof(MessagingOptions.MaxMessageBytes)), PartFormat.PartSize, TimeProvider.System);
    private static readonly ValueFormat Values = new(TableFormat.Instance);

    public static TheoryData<string> Control => [.. Released["Control"].Select(packet => packet.Name)];

    public static TheoryData<string, string> Others =>
        [.. from @group in new[] { "Data", "Agreement", "Streams" } from packet in Released[@group] select (@group, packet.Name)];

    [Fact]
    public void Recorded_packets_cover_every_released_kind_of_message()
    {
        var kinds = Released["Control"].Concat(Released["Data"])
            .Concat(Released["Agreement"])
            .Concat(Released["Streams"])
            .Select(packet => TestPacket.Messages(packet.Bytes)[0].Kind);
        Assert.Equal(
            Enum.GetValues<MessageKind>()
                .Except(
                    [
                        MessageKind.None, MessageKind.Event, MessageKind.Lane, MessageKind.Skipped,
                        MessageKind.Datagram, MessageKind.TableIdTag, MessageKind.TableAnnouncement, MessageKind.ContactSuspicion,
                    ])
                .Where(kind => kind <= LastReleased)
                .Order(),
            kinds.Distinct().Order());
    }

    [Theory]
    [MemberData(nameof(Control))]
    public void Released_control_packet_has_the_same_effect_as_a_current_one(string name)
    {
        var released = Released["Control"].Single(packet => packet.Name == name).Bytes;
        foreach (var stream in new[] { false, true })
        {
            Assert.Equal(Reaction.To(GoldenPackets.Of(name), stream), Reaction.To(released, stream, out var engine));
            Assert.Equal(0, engine.PacketsRefused);
        }
    }

    [Theory]
    [MemberData(nameof(Others))]
    public void Released_packet_reads_like_a_current_one(string group, string name)
    {
        var ours = group switch { "Data" => GoldenPackets.Data, "Agreement" => GoldenPackets.Agreement, _ => GoldenPackets.Streams };
        var released = Released[group].Single(packet => packet.Name == name).Bytes;
        Assert.Equal(Describe(ours.Single(packet => packet.Name == name).Bytes), Describe(released));
    }

    [Fact]
    public void Released_acceptor_messages_and_records_read_like_current_ones()
    {
        var format = new PaxosFormat(Values);
        Compare(
            PaxosFormatTests.AllRequests().Where(request => request is not RemoveVoter).Select(PaxosFormat.Encode),
            "AllRequests",
            bytes => format.TryRead(bytes, out AcceptorRequest request) ? PaxosFormat.Encode(request) : []);
        Compare(
            PaxosFormatTests.AllReplies().Select(PaxosFormat.Encode),
            "AllReplies",
            bytes => format.TryRead(bytes, out AcceptorReply reply) ? PaxosFormat.Encode(reply) : []);
        Compare(
            PaxosFormatTests.AllRecords().Select(RecordFormat.Encode),
            "AllRecords",
            bytes => new RecordFormat(Values).TryRead(bytes, out var record) ? RecordFormat.Encode(record) : []);
    }

    /// <summary>The last kind that the released version has. Of the kinds before it, only <see cref="MessageKind.Event"/> is newer.</summary>
    private const MessageKind LastReleased = MessageKind.StreamReset;

    /// <summary>The old bytes, read and written again, equal those that this version writes.</summary>
    private static void Compare(IEnumerable<byte[]> ours, string group, Func<byte[], byte[]> again) =>
        Assert.Equal(ours.Select(Convert.ToHexStringLower), Released[group].Select(item => Convert.ToHexStringLower(again(item.Bytes))));

    /// <summary>All that the readers of this version find in a packet.</summary>
    private static string Describe(byte[] packet)
    {
        Assert.True(PacketHeader.TryRead(packet, out var header));
        var (kind, body, _) = Assert.Single(TestPacket.Messages(packet));
        return string.Create(CultureInfo.InvariantCulture, $"{header} {kind}: {Describe(kind, body, packet)}");
    }

    private static string Describe(MessageKind kind, byte[] body, byte[] packet)
    {
        switch (kind)
        {
            case MessageKind.Envelope:
                Assert.True(Envelope.TryReadLong(body, out var envelope));
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"{envelope.Address} {envelope.Mode} {envelope.Type} {envelope.Codec} {envelope.Compression} {envelope.Created:O} {envelope.Timeout} "
                    + $"{envelope.Parts} {Text(envelope.Headers.Read())} {Convert.ToHexString(envelope.Payload)}");
            case MessageKind.Receipt or MessageKind.Reply:
                Assert.True(AnswerFields.TryRead(body, out var fields));
                var answer = fields.ToAnswer(kind, GoldenPackets.A, NoParts, Formats);
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"{fields.Address} {fields.Count} {answer.Outcome} {answer.Error} {answer.ErrorType} {answer.Reply.Kind} "
                    + $"{Convert.ToHexString(answer.Reply.Encoded.Span)}");
            case MessageKind.Cancel:
                Assert.True(DeliveryAddress.TryRead(body, out var address));
                return $"{address}";
            case MessageKind.Relay or MessageKind.Relayed or MessageKind.Returned:
                Assert.True(RelayFrame.TryRead(packet, out _, out var frame));
                return $"{frame.Target} {frame.Header} {Convert.ToHexString(frame.Packet)}";
            case MessageKind.StreamOpen:
                Assert.True(StreamOpen.TryRead(body, out var open));
                return string.Create(CultureInfo.InvariantCulture, $"{open.Address} {open.Type} {open.Window} {open.Compression} {Text(open.Headers.Read())}");
            case MessageKind.StreamAnswer:
                Assert.True(StreamAnswer.TryRead(body, out var verdict));
                return string.Create(CultureInfo.InvariantCulture, $"{verdict.Address} {verdict.Verdict} {verdict.Window} {verdict.Reason}");
            case MessageKind.StreamData or MessageKind.StreamCredit or MessageKind.StreamEnd or MessageKind.StreamStop or MessageKind.StreamReset:
                Assert.True(StreamFrame.TryRead(body, out var stream));
                return string.Create(CultureInfo.InvariantCulture, $"{stream.Key} {stream.Offset} {stream.Ending} {Convert.ToHexString(stream.Payload)}");
            default:
                Assert.True(PaxosPacket.TryRead(packet, out _, out var life, out var inner, out _));
                return string.Create(CultureInfo.InvariantCulture, $"{life} {Convert.ToHexString(inner)}");
        }
    }

    private static string Text(IReadOnlyDictionary<string, string> headers) => string.Join(',', headers.Select(header => $"{header.Key}={header.Value}"));
}
