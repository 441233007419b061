using Gossip.Coordination;
using Gossip.Messaging;
using Gossip.Operations;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Security;
using Gossip.Silos;
using Gossip.Swim;
using Gossip.Tests.Swim.Membership;
using Gossip.Topics;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Wire;

/// <summary>Compares docs/internals/wire.md, docs/internals/disk.md and gossip.proto with the code.</summary>
public class WireDocumentTests
{
    private const string Root = "Packet";

    private static readonly Dictionary<string, Dictionary<int, (string Type, bool Repeated)>> Schema = WireDocument.Schema();
    private static readonly Dictionary<(string Message, ulong Kind), string> Kinds = WireDocument.Kinds();

    [Fact]
    public void Ping_matches_the_documented_bytes() =>
        Assert.Equal(Convert.ToHexStringLower(GoldenPackets.Ping()), Convert.ToHexStringLower(WireDocument.Dump("Ping")));

    [Fact]
    public void Identity_file_matches_the_documented_bytes()
    {
        var (store, token) = (Guid.Parse("a0a1a2a3a4a5a6a7a8a9aaabacadaeaf"), Guid.Parse("b0b1b2b3b4b5b6b7b8b9babbbcbdbebf"));
        var node = NodeId.Read(Convert.FromHexString("000102030405060708090a0b0c0d0e0f"));
        var identity = new ReplicaIdentity(ReplicaIdentity.SmallVersion, store, node, OpenCount: 2, IsOutdated: false, token, new("orders", "eu", "web-1"));

        Assert.Equal(Convert.ToHexStringLower(LogFrame.Encode(0, identity.Encode())), Convert.ToHexStringLower(WireDocument.Dump("Identity")));
    }

    [Fact]
    public void Documented_schema_has_exactly_the_message_kinds_of_the_code()
    {
        var kinds = Enum.GetValues<MessageKind>().Except([MessageKind.None]).Select(kind => (int)kind);

        Assert.Equal(kinds.Order(), Schema[Root].Keys.Order());
    }

    [Fact]
    [Slow]
    public void Written_fields_are_in_the_documented_schema_with_their_type()
    {
        HashSet<(string, int)> used = [];
        foreach (var (name, bytes) in GoldenPackets.Control.Concat(GoldenPackets.Data).Concat(GoldenPackets.Agreement).Concat(GoldenPackets.Streams))
        {
            Check(name, Root, bytes.AsSpan(PacketHeader.Size), used);
        }

        foreach (var (message, bytes) in Bodies())
        {
            Check(message, message, bytes, used);
        }

        var shared = PaxosPacket.Write(
            new byte[1024],
            new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Paxos, 0, 0, GoldenPackets.A),
            MessageKind.Proposal,
            1,
            id: 1,
            [new([1]), new([2])]).ToArray();
        Check("two proposals", Root, shared.AsSpan(PacketHeader.Size), used);

        // The packets must exercise the schema, or the check above would prove little.
        string[] unused =
        [
            .. from message in Schema from number in message.Value.Keys where !used.Contains((message.Key, number)) select $"{message.Key}.{number}",
        ];
        Assert.Equal(NotWritten.Order(StringComparer.Ordinal), unused.Order(StringComparer.Ordinal));
    }

    /// <summary>Encodes the messages that a packet or a file holds as bytes.</summary>
    private static IEnumerable<(string Message, byte[] Bytes)> Bodies()
    {
        var reply = MessagePayload.Empty.WithReplyType(MessageTypeNumber.FromName("price")).WithReplyHeaders(new Dictionary<string, string> { ["k"] = "v" });
        var (node, time, random) = (NodeId.Read([.. Enumerable.Repeat((byte)1, NodeId.Size)]), DateTimeOffset.UnixEpoch, new RandomValues(seed: 1));
        var key = new RingKey(new byte[32], GossipCipher.ChaCha20Poly1305);
        var activity = new NodeActivity
        {
            SiloDigest = 1,
            AwaitsTable = true,
            KnowsTable = true,
            TrustsEmptyDirectories = true,
            IsSlowFlushSingle = true,
            SlowFlush = TimeSpan.FromSeconds(1),
            MessagesSent = 1,
            MessagesReceived = 1,
            HandlerErrors = 1,
            MessagesWaiting = 1,
            HandlersRunning = 1,
            HealthScore = 1,
        };
        return
        [
            ("Answer", WireEncoding.Encode(Answer.Refused(Refusal.Stopping), static (ref writer, answer) =>
                AnswerFields.Write(ref writer, AnswerFields.Of(MessageKind.Reply, default, answer, count: 1)))),
            .. from format in DeclaredFormat.All from _ in Enumerable.Range(0, 200) select (format.Key, format.Value.Encode(random)),
            ("LogRecords", WireEncoding.Encode<AcceptorRecord[]>([random.Record()], RecordFormat.WriteRecords)),
            ("PaxosAnnouncement",
                (random.Announcement() with
                {
                    IsDamaged = true,
                    IsStopping = true,
                    RefusesLoss = true,
                    Kernel = 1,
                    Loopback = Guid.AllBitsSet,
                    GoneEarlier = [new(node, Guid.AllBitsSet)],
                })
                    .Encode()),
            ("RegisterCopy",
                PaxosFormat.Encode(
                    new RegisterCopy(default, default, Position.None, 0, default, null, null) { Consent = Guid.AllBitsSet, Remoteness = 1, IsLeaving = true })),
            ("ReplicaIdentity", (random.Identity() with { ReplacesDamaged = true }).Encode()),
            (Root, Convert.FromHexString(TableAnnouncerTests.GoldenBody)),
            ("TableConflict", new TableConflict(TableAnnouncerTests.Side, TableAnnouncerTests.Side).Encode()),
            ("TableIdTag", WireEncoding.Encode(new TableIdTag(1, 2, 3) { Age = 1 }, TableIdTag.Write)),
            ("ReplicaMetadata", WireEncoding.Encode(ReplicaMetadata.Assumed with { LeftVoters = $"{node}" }, ReplicaMetadata.Write)),
            ("StoreQueryResult", new StoreQueryResult(1, default, default) { NeedsRound = true }.Encode()),
            ("CoordinationSnapshot", WireEncoding.Encode(CoordinationState.Empty with { Clock = new(1), ClockSetAt = 1 }, CoordinationSnapshot.WriteRest)),
            ("CoordinationChange", OperationFormat.Encode(new RaiseVersion(1) { Floor = 2 })),
            ("CoordinationChange",
                OperationFormat.Encode(new AppendToQueues([new($"{QueueRules.Prefix}a/", new byte[1])], Limit: 1) { Floor = 2, Headroom = 3 })),
            ("QueueFields", WireEncoding.Encode(new QueueFields(1), QueueFields.Write)),
            ("BackupHeader", WireEncoding.Encode(new BackupHeader(1, 2, 3, "a"), BackupHeader.Write)),
            ("BackupBlock",
                WireEncoding.Encode(new BackupBlock([new("a", PayloadKind.Text, new byte[1], new(1), new byte[1])], new byte[1]), BackupBlock.Write)),
            .. from record in Hostile.LogReaderFuzzTests.Records() from frame in record select ("LogRecords", frame),
            ("FileList", new FileList(new(1, 2, 3), [new(4, 5, 6)]).Encode()),
            ("TimerSnapshot", new TimerSnapshot(new(1), new(2), [(3, new(4)), (5, new(6))]).Encode()),
            ("Interests",
                InterestFormat.Encode(
                    new InterestPage(1, [new(new("a", "g"), IsWithdrawn: true)]) { IsChanges = true, Offset = 1, HasMore = true, Position = new(1, 2, 3) })
                    .Encoded.ToArray()),
            ("Publication",
                new Publication("a", 200, MessagePayload.FromBytes(new byte[1]), GroupsOnly: true, [new("g", node)])
                {
                    Origin = new(node, 1),
                    Number = 2,
                    ValueType = MessageTypeNames.First,
                }.Encode().ToArray()),
            ("Answer", WireEncoding.Encode(reply, static (ref WireWriter writer, MessagePayload payload) =>
                AnswerFields.Write(ref writer, AnswerFields.Of(MessageKind.Reply, default, new Answer(SendOutcome.Handled, Reply: payload), count: 1)))
                    .ToArray()),
            ("Envelope", Envelope.EncodeBroadcast(1, MessageTypeNumber.FromName("price"), default, default, headers: null).ToArray()),
            ("CoordinationChange", OperationFormat.Encode(new EnlargeStore { Floor = 2 })),
            ("CoordinationResult", OperationFormat.Encode(new CoordinationResult(CoordinationOutcome.Full, 1) { Share = new(ShareKind.Leases, 2, 3, 4) })),
            ("UsageAnnouncement",
                new UsageAnnouncement(1, IsLarge: true, new(1, 2, 3, 4, 5, 6, 7)) { BacklogLimit = 1, OldestEvent = 1 }.Encode()),
            ("StateSegment", WireEncoding.Encode(new StateSegment([], [], BacklogLimit: 1), StateSegment.Write)),
            ("CoordinationChange", OperationFormat.Encode(new WriteStore([], []) { SparesOwnEntries = true })),
            ("KeyRequest", new KeyRequest(KeyAction.Install, key.Fingerprint, key).Encode()),
            ("ClientKeyRequest", WireEncoding.Encode(new ClientKeyRequest(GoldenPackets.A, new byte[1]), ClientKeyRequest.Write)),
            ("KeyReport", KeyReport.Encode(KeyRing.Empty.With(key), allowsChanges: true, "no")),
            ("NodeActivity", (activity with { Probed = node, RoundTrip = new(1), Time = time, Profile = GossipProfile.Lan }).Encode()),
            ("Explanation", ExplainRequests.Encode(new Explanation(null!, time, [new Evidence(time, EvidenceKind.Accused, node)], [node], node))),
            ("JoinRequest", JoinBody(MessageKind.JoinRequest)),
            ("JoinReply", JoinBody(MessageKind.JoinReply)),
            ("Packet",
                WireEncoding.Encode(
                    new LaneHeader { Lane = 1, Probe = PathProbe.Challenge },
                    static (ref WireWriter writer, LaneHeader header) => header.Write(ref writer))),
            (Root,
                WireEncoding.Encode(new ProbeMessage { Features = (NodeFeatures)16 }, static (ref writer, ping) => ping.Write(ref writer, MessageKind.Ping))),
            (Root,
                WireEncoding.Encode(
                    new LaneHeader { Lane = 1, LetsMessagesWait = true },
                    static (ref writer, header) => header.Write(ref writer))),
            ("Envelope", Envelope.ImpatientMark.ToArray()),
            ("Envelope",
                Envelope.EncodeBody(
                    MessageMode.Reliable, 200, MessagePayload.Empty, default, headers: null, TimeSpan.FromSeconds(1),
                    hops: 1, origin: new(GoldenPackets.A, IsMember: true)).ToArray()),
            ("Bundle",
                BundleFormat.Encode(new(new(PayloadKind.MessagePack, new byte[1]), new byte[1], new byte[4])
                {
                    MayNeedOrleans = true,
                    OwnName = "a"u8.ToArray(),
                }).ToArray()),
            ("Bundle", Convert.FromHexString("2801" + "B20103C40101")), // the fields that only earlier versions write
            ("SiloNotice", WireEncoding.Encode(new SiloNotice(GoldenPackets.A, IsStopping: true, 1), SiloNotice.Write)),
            ("LivenessMessage", WireEncoding.Encode(new LivenessMessage(GoldenPackets.A, true, 1, true, true, true), LivenessMessage.Write)),
            ("SilentSilos", WireEncoding.Encode(new SilentSilos([new SilentSilo("a", "b", 1)]), SilentSilos.Write)),
            (Root, WireEncoding.Encode(
                new ContactSuspicion(GoldenPackets.A),
                static (ref WireWriter writer, ContactSuspicion value) => ContactSuspicion.Write(ref writer, (int)MessageKind.ContactSuspicion, value))),
            ("LeaderReply", WireEncoding.Encode(new LeaderReply(GoldenPackets.A), LeaderReply.Write)),
            ("Envelope", Envelope.EncodeBody(MessageMode.Request, 200, default, time, headers: null, TimeSpan.FromSeconds(1), election: "a").ToArray()),
            ("MemberHealth", WireEncoding.Encode(new MemberHealth("a"), MemberHealth.Write)),
            ("NodeUpdate", new NodeUpdate().AddTag("a").Encode()),
            ("HandOverRequest", WireEncoding.Encode(new HandOverRequest("a", node, 1, node), HandOverRequest.Write)),
            .. Messaging.ClientFanOutTests.Samples(),
            .. LargeStoreBodies(node),
        ];
    }

    private static byte[] JoinBody(MessageKind kind)
    {
        var claim = new Gossip.Swim.ClaimStatement(
            Guid.AllBitsSet, Precedence: 1, Openings: 2, Token: Guid.AllBitsSet, OffersToken: kind == MessageKind.JoinRequest)
        { NewOpening = 3 };
        var reader = new WireReader(WireEncoding.Encode(kind, (ref WireWriter writer, MessageKind kind) =>
            Gossip.Swim.JoinMessage.Write(ref writer, kind, 1, default, 0, ProtocolVersions.Supported, "", null, new ClusterNames("a", "b"), claim)));
        reader.Next();
        return reader.Bytes.ToArray();
    }

    /// <summary>The messages that read a store by key, and those that move it in chunks.</summary>
    private static IEnumerable<(string Message, byte[] Bytes)> LargeStoreBodies(NodeId node)
    {
        var (id, position, bytes) = (Guid.AllBitsSet, new Position(1, default), new byte[1]);
        var (register, acceptor, change) = (new RegisterId(id, 1), new AcceptorId(node, id), new Change(new(new(node, 1), 1), 1, default));
        var (questions, findings) = (new ReadQueries([new(bytes)]), new ReadQueryResults([new(bytes)], id, 1, 1, IsSealed: true));
        var question = new StoreQuery(ReadKind.Holders, "a") { From = "b", Until = "c", Number = 1, Register = id, WantsKeys = true, Snapshot = 1 };
        var answer = new StoreQueryResult(1, new(1), id)
        {
            Entries = [new("a", PayloadKind.Text, bytes, 1) { QueuedAt = 1 }],
            Changes = [new(1, "a", null)],
            Holders = [new("a", new(node, 1), "b", 1, true)],
            ReplacesChanges = true,
            Next = question,
            Summary = new([new("a", "b")], [new("a", true)], true),
        };
        AcceptorRequest[] requests =
        [
            new FetchChunk(position, [position], 1),
            new Inquiry(bytes),
            new Query(position, WantsDelta: true, questions),
            new Heartbeat(true),
            new Prepare(Ballot.None, position) { Bases = [position] },
        ];
        AcceptorReply[] replies =
        [
            new StateChunk(position, position, 1, bytes, EndsPiece: true),
            new InquiryReply(bytes),
            new HeartbeatReply(HasOvertaken: true, new(1), 2, 3) { HasSlowRounds = true, PromisedRound = 4 },
            new MissingBaseReply(Ballot.None, position) { Bases = [position] },
            new Promise(Ballot.None, Ballot.None, new(position, [], null, position)) { Bases = [position] },
            new QueryReply(Ballot.None, position, null) { IsCatchingUp = true, QueryResults = findings },
        ];
        return
        [
            .. requests.Select(request => ("AcceptorRequest", PaxosFormat.Encode(request with { Register = register, To = acceptor, Tag = 1 }))),
            .. replies.Select(reply => ("AcceptorReply", PaxosFormat.Encode(reply with { From = acceptor, Tag = 1 }))),
            ("Proposal", ProposalFormat.Encode(new Proposal(change, new(1), TakeOver: false, position, ReadQueries: questions))),
            ("ProposalAnswer", ProposalFormat.Encode(new ProposalAnswer(change.Id, ProposalStatus.Decided) { QueryResults = findings, Height = 1 })),
            ("CoordinationInquiry", new CoordinationInquiry(question, [new("a", IsLock: true)]).Encode()),
            ("StoreQueryResult", answer.Encode()),
            ("ReplicaMetadata", WireEncoding.Encode(
                new ReplicaMetadata("a", HasTable: true, 1, 1, IsVoter: true, "b", "c", "d", "e", 1, 1), ReplicaMetadata.Write)),
        ];
    }

    /// <summary>
    /// The fields that no golden packet has: features, which JoinVersionTests has, values of other kinds, floors before anything was
    /// forgotten, failures, lagging voters, compression, and receipts for several messages, which DataPacketTests has.
    /// </summary>
    private static string[] NotWritten =>
    [
        "Member.13", "MetadataValue.2", "MetadataValue.3", "MetadataValue.4", "MetadataValue.6", "MetadataValue.7", "MetadataValue.8",
        "JoinReply.6", "JoinReply.7", "SyncEntry.3", "SyncEntry.6", "Envelope.7", "Answer.7", "Answer.9", "Answer.13",
        "PaxosAnnouncement.46", "VoterLag.1", "VoterLag.2", "VoterLag.3",
        "OperationHeader.1", "OperationHeader.3", "OperationHeader.19", // only read
    ];

    private static void Check(string packet, string message, ReadOnlySpan<byte> body, HashSet<(string Message, int Field)> used)
    {
        for (var kinds = new WireReader(body); kinds.Next();)
        {
            if (kinds.Field == 1 && Kinds.TryGetValue((message, kinds.Number), out var kind))
            {
                used.Add((message, 1));
                message = kind;
            }
        }

        HashSet<int> seen = [];
        var reader = new WireReader(body);
        while (reader.Next())
        {
            var number = reader.Field;
            if (number is 30 or 31 && DeclaredFormat.All.Keys.Append("LogRecords").Contains(packet))
            {
                continue; // the unknown fields of RandomValues
            }

            Assert.True(Schema[message].TryGetValue(number, out var field), $"{packet}: the schema has no field {number} in {message}.");
            Assert.True(reader.Type == TypeOf(field.Type), $"{packet}: field {number} of {message} is {reader.Type}, not {field.Type}.");
            Assert.True(seen.Add(number) || field.Repeated, $"{packet}: field {number} of {message} is not repeated.");
            used.Add((message, number));
            if (Schema.ContainsKey(field.Type))
            {
                Check(packet, field.Type, reader.Bytes, used);
            }
        }

        Assert.False(reader.Malformed, $"{packet}: {message} is malformed.");
    }

    private static WireType TypeOf(string type) => type switch
    {
        "uint64" or "int64" or "uint32" or "sint64" or "sint32" or "bool" => WireType.Varint,
        "fixed64" or "double" => WireType.Fixed64,
        _ => WireType.Bytes,
    };
}
