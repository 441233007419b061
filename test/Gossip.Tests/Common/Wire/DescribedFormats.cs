using System.Security.Cryptography;
using System.Text;
using Gossip.ByteStreams;
using Gossip.Messaging;
using Gossip.Operations;
using Gossip.Primitives;
using Gossip.Security;
using Gossip.Swim;
using Gossip.Topics;
using Gossip.Wire;

namespace Gossip.Tests.Wire;

/// <summary>A full message of each declared format that the first part of gossip.proto describes, and a way to read it and write it again.</summary>
internal static class DescribedFormats
{
    private static readonly NodeInstance Node = new(new NodeId(7), 8);
    private static readonly NodeEndpoint Endpoint = NodeEndpoint.FromIpv4(0x7f000001, 9);
    private static readonly Explanation Told = new(
        null!, DateTimeOffset.UnixEpoch, [new(DateTimeOffset.MaxValue, EvidenceKind.Accused, Node.Id)], [Node.Id], Node.Id);

    private static readonly MemberStatement Statement = new()
    {
        Subject = Node,
        Incarnation = 1,
        State = MemberState.Dead,
        Endpoint = Endpoint,
        Traits = MemberTraits.StreamOnly,
        Accuser = Node.Id,
        FactsVersion = 2,
        History = true,
        AgeSeconds = 3,
        Features = (NodeFeatures)16,
    };

    private static readonly ReadOnlyMemory<byte> Request = Envelope.EncodeBody(
        MessageMode.Request, 128, MessagePayload.FromBytes(new byte[3]), DateTimeOffset.UnixEpoch,
        new Dictionary<string, string> { ["a"] = "b" }, TimeSpan.FromSeconds(1), new(1, 2));

    private static readonly Dictionary<string, (byte[] Sample, Func<byte[], byte[]?> Reread)> All = new()
    {
        ["Probe"] = (
            Encode(new ProbeMessage { Sequence = 1, Target = Node, Endpoint = Endpoint, Traits = MemberTraits.StreamOnly, Features = (NodeFeatures)16 }),
            b => ProbeMessage.TryRead(b, out var v) ? Encode(v) : null),
        ["Member"] = (Encode(Statement), b => MemberStatement.TryRead(b, out var v) ? Encode(v) : null),
        ["SyncEntry"] = (
            Encode(new SyncEntry { Subject = Node, Incarnation = 1, State = MemberState.Alive, Metadata = new(2, 3) }),
            b => SyncEntry.TryRead(b, out var v) ? Encode(v) : null),
        ["JoinReply"] = (
            Join(-1, JoinStatus.Full, 2, new(1, 2), "v", Statement, new("a", "b")),
            b => JoinMessage.TryRead(b, out var v)
                ? Join(v.Token, v.Status, v.Generation, v.Versions, v.ApplicationVersion, v.TryReadStatement(Node, out var self) ? self : null, v.Names)
                : null),
        ["BroadcastRange"] = (
            Range(Node, 1, [3, 1, 0], [1, 0]),
            b => BroadcastRange.TryRead(b, out var v) ? Range(v.Origin, v.First, v.Held.ToArray(), v.Large.ToArray()) : null),
        ["Interests"] = (
            Encode(new InterestPage(1, [new(new("a.*", "g"), true), new(new("b", null), false)])
            {
                IsChanges = true,
                Offset = 131_000,
                HasMore = true,
                Position = new(1, 2, 3),
            }),
            b => InterestFormat.Read(b) is { } v ? Encode(v) : null),
        ["KeyReport"] = (
            KeyReport.Encode(KeyRing.Empty.With(new(new byte[32], GossipCipher.ChaCha20Poly1305)).With(new(new byte[16])), allowsChanges: true, "no"),
            b => KeyReport.Read(b) is { } v ? Encoding.UTF8.GetBytes($"{string.Join(' ', v.Keys)} {v.AllowsChanges} {v.Refusal ?? "none"}") : null),
        ["Explanation"] = (ExplainRequests.Encode(Told), b => ExplainRequests.Read(b, Told) is { } v ? ExplainRequests.Encode(v) : null),
        ["Lane"] = (Addressed(20), b => LaneHeader.TryRead(b, out var v) ? Body((ref writer, _) => v.Write(ref writer)) : null),
        ["Datagram"] = (Addressed(12), b => DatagramHeader.TryRead(b, out var v) ? Encoding.UTF8.GetBytes($"{v}") : null),
        ["Address"] = (Addressed(12), b => DeliveryAddress.TryRead(b, out var v) ? Encoding.UTF8.GetBytes($"{v.Target} {v.Sequence}") : null),
        ["StreamAnswer"] = (
            [.. Addressed(12), 0x32, 1, (byte)'a'],
            b => StreamAnswer.TryRead(b, out var v)
                ? Encoding.UTF8.GetBytes($"{v.Address.Target} {v.Address.Sequence} {v.Verdict} {v.Window} {v.Reason}")
                : null),
        ["StreamFrame"] = (
            Convert.FromHexString("0807100118032201612801320162"),
            b => StreamFrame.TryRead(b, out var v) ? [.. v.Payload, .. Frame(v.Key, v.Offset, v.Ending)] : null),
        ["StreamOpen"] = (
            [.. Addressed(6), .. Convert.FromHexString("3a060a0161120162")],
            b => StreamOpen.TryRead(b, out var v) ? Text(v.Address.Sequence, v.Type, v.Window, v.Compression, string.Concat(v.Headers.Read())) : null),
        ["Envelope"] = ([.. Addressed(3), .. Request.Span], b => Envelope.TryReadLong(b, out var v) ? Encode(v) : null),
        ["ShortEnvelope"] = (Request.ToArray(), b => Envelope.TryReadShort(b, MessageMode.Reliable, 3, 4, out var v) ? Encode(v) : null),
        ["Answer"] = (
            [.. Addressed(3), .. Convert.FromHexString("20032a0161300138014201624a016350015801680270057a060a0161120162")],
            b => AnswerFields.TryRead(b, out var v) && v.ToAnswer(MessageKind.Receipt, Node, null!, null!) is var answer
                ? Text(v.Address.Sequence, v.Count, answer.Outcome, answer.Error, answer.ErrorType)
                : null),
        ["Bundle"] = (
            BundleFormat.Encode(new(new(PayloadKind.Json, "{}"u8.ToArray()), new byte[5], new byte[4]) { MayNeedOrleans = true }).ToArray(),
            b => BundleFormat.TryDecode(b, out var v) ? BundleFormat.Encode(v).ToArray() : null),
        ["KeyRequest"] = (
            new KeyRequest(KeyAction.Install, new RingKey(new byte[16]).Fingerprint, new(new byte[16])).Encode(),
            b => KeyRequest.TryRead(b, out var v, out _) ? Text(v.Action, Convert.ToHexString(v.Fingerprint.ToArray())) : null),
        ["Publication"] = (
            new Publication("a.b", 128, MessagePayload.FromBytes(new byte[3]), GroupsOnly: true, [new("g", Node.Id)]) { Origin = Node, Number = 1 }
                .Encode()
                .ToArray(),
            b => Publication.TryRead(b, Node.Id, out var v) ? v.Encode().ToArray() : null),
    };

    /// <summary>Hashes mutants of a format's message, and what the reader makes of each.</summary>
    public static string HashMutants(string name, int count)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var random = new SeededRandom(1);
        for (var i = 0; i < count; i++)
        {
            var bytes = Enumerable.Range(0, i % 5).Aggregate(All[name].Sample, (message, _) => FieldMutation.Apply(message, random));
            hash.AppendData(bytes);
            hash.AppendData(All[name].Reread(bytes) ?? "refused"u8);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset())[..12];
    }

    private static byte[] Encode(ProbeMessage probe) => Body((ref writer, field) => probe.Write(ref writer, (MessageKind)field));

    private static byte[] Encode(MemberStatement statement) => Body((ref writer, _) => statement.Write(ref writer));

    private static byte[] Encode(SyncEntry entry) => Body(entry.Write);

    private static byte[] Encode(InterestPage page) => InterestFormat.Encode(page).Encoded.ToArray();

    private static byte[] Encode(Envelope read) =>
    [
        .. Text(read.Address.Target, read.Address.Sequence, read.Codec, read.Compression),
        .. Envelope.EncodeBody(
            read.Mode, read.Type, MessagePayload.FromBytes(read.Payload.ToArray()), read.Created, read.Headers.Read(), read.Timeout, read.Parts).Span,
    ];

    private static byte[] Text(params object?[] values) => Encoding.UTF8.GetBytes(string.Join(' ', values));

    private static byte[] Join(
        long token, JoinStatus status, ulong generation, ProtocolVersions versions, string application, MemberStatement? self, ClusterNames? names) =>
        Body((ref writer, field) => JoinMessage.Write(ref writer, (MessageKind)field, (ulong)token, status, generation, versions, application, self, names));

    private static byte[] Range(NodeInstance origin, ulong first, byte[] held, byte[] large) =>
        Body((ref writer, field) => BroadcastRange.Write(ref writer, field, new BroadcastRange { Origin = origin, First = first, Held = held, Large = large }));

    private static byte[] Frame(StreamKey key, long offset, StreamTermination? ending) =>
        WireEncoding.Encode(0, (ref WireWriter writer, int _) => StreamFrame.Write(ref writer, key, offset, ending));

    /// <summary>A message with an id in its first field. Each further field holds its own number.</summary>
    private static byte[] Addressed(int lastField) => WireEncoding.Encode(lastField, static (ref WireWriter writer, int last) =>
    {
        writer.Id(1, Node.Id);
        for (var field = 2; field <= last; field++)
        {
            writer.Number(field, field);
        }
    });

    private static byte[] Body(WireBody<int> writeAsField)
    {
        var reader = new WireReader(WireEncoding.Encode(1, writeAsField));
        reader.Next();
        return reader.Bytes.ToArray();
    }
}
