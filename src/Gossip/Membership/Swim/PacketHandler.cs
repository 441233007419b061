using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Reads received packets, checks their sender, and dispatches each message to the part of the engine that handles it. Never throws, whatever a packet
/// contains.
/// </summary>
internal sealed class PacketHandler(
    EngineContext context,
    MembershipRules rules,
    FailureDetector detector,
    DatagramPaths paths,
    AntiEntropy antiEntropy,
    MetadataExchange metadata,
    JoinRequester joinRequester,
    JoinResponder joinResponder,
    LeaveProtocol leave,
    JoinCompletion introduction,
    Broadcasts broadcasts,
    BroadcastRepair repair,
    ClientViewPoller contact,
    TableAnnouncer announcer)
{
    private int _seenSyncKinds;

    /// <summary>The number of dropped packets, for example malformed packets and packets from another cluster or in an unsupported protocol version.</summary>
    public long Refused { get; private set; }

    public void Refuse() => Refused++;

    public void Handle(in PacketSource source, ReadOnlySpan<byte> packet)
    {
        if (!PacketHeader.TryRead(packet, out var header) || header.KeyId != 0 || !IsForEngine(header.Kind, source))
        {
            Refused++;
            return;
        }

        var body = packet[PacketHeader.Size..];
        var isReadable = header.ClusterHash == context.Options.ClusterHash && header.Version == PacketHeader.CurrentVersion;
        if (!isReadable || header.Sender.Id == context.Self.Id || context.Options.Claim.IsLost)
        {
            // The sender belongs to another cluster, writes an unsupported version, or uses this node's id, or this node has lost that id. Join messages are
            // still handled, so that a refused node learns the reason.
            Refused++;
            HandleJoinOnly(header, source, body);
            return;
        }

        context.Table.TryFind(header.Sender.Id, out var sender);
        var isInside = context.Options.IsClient || (sender is { IsPresent: true } && sender.Instance == header.Sender);
        var outside = isInside ? default : NonMemberPacket.Read(body);
        if (outside.Mark is { } mark && !Admit(mark, outside, header, source, sender, body))
        {
            return;
        }

        if (sender is not null && sender.Instance.Generation != header.Sender.Generation)
        {
            if (sender.Instance.Generation > header.Sender.Generation)
            {
                AnswerPastGeneration(header, source, sender, body);
                return;
            }

            sender = null;
        }

        var isUnknownDatagram = sender is null && !source.IsStream;
        if (isUnknownDatagram)
        {
            antiEntropy.OnGap(source.Endpoint);
        }

        var acceptsOnlyPings = isUnknownDatagram && MayHideOtherTable(outside, packet.Length);
        DispatchAll(body, header, source, sender, acceptsOnlyPings);
        if (sender is not null && sender.Instance == header.Sender)
        {
            detector.OnPacket(sender, source);
        }
    }

    private static bool IsForEngine(PacketKind kind, in PacketSource source) => kind == PacketKind.Control || (kind == PacketKind.Bypass && source.IsStream);

    /// <summary>Whether a datagram was too full for a <see cref="TableIdTag"/>. Only a view exchange then shows if its sender has another table.</summary>
    private bool MayHideOtherTable(in NonMemberPacket packet, int length) =>
        packet.Mark is null && context.Guard.Mark is not null && length + TableIdTag.MaxSize > context.Options.MaxDatagramSize;

    private void DispatchAll(ReadOnlySpan<byte> body, in PacketHeader header, in PacketSource source, Member? sender, bool acceptsOnlyPings)
    {
        _seenSyncKinds = 0;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            var kind = (MessageKind)reader.Field;
            if (reader.Type != WireType.Bytes || IsRepeatedSyncMessage(kind))
            {
                continue;
            }

            if (!acceptsOnlyPings || kind == MessageKind.Ping)
            {
                Dispatch(kind, reader.Bytes, header, source, sender);
            }
        }

        if (reader.Malformed)
        {
            Refused++;
        }
    }

    /// <summary>Whether a packet from outside the view, which names a table, is handled like any other. See <see cref="ClusterMergeGuard"/>.</summary>
    private bool Admit(TableIdTag mark, in NonMemberPacket packet, in PacketHeader header, in PacketSource source, Member? sender, ReadOnlySpan<byte> body)
    {
        if (context.Guard.IsForeign(mark))
        {
            Refused++;
            HandleJoinOnly(header, source, body, otherTable: mark);
            announcer.OnForeign(mark, packet.Call, source);
            return false;
        }

        announcer.OnCompatible(mark, packet.Call, source, sender);
        if (packet.Call is not null)
        {
            return false;
        }

        // A starting node must join the cluster of its seeds. Another cluster that remembers its address must not draw it in first.
        var isStarting = context.Guard.Mark is null && context.Self.State == MemberState.Joining;
        return packet.IsJoin || !isStarting;
    }

    private void HandleJoinOnly(in PacketHeader header, in PacketSource source, ReadOnlySpan<byte> body, TableIdTag? otherTable = null)
    {
        var reader = new WireReader(body);
        while (source.IsStream && reader.Next())
        {
            switch ((MessageKind)reader.Field)
            {
                case MessageKind.JoinRequest when reader.Type == WireType.Bytes:
                    joinResponder.OnRequest(reader.Bytes, header, source, hasOtherTable: otherTable is not null);
                    break;
                case MessageKind.JoinReply when reader.Type == WireType.Bytes:
                    OnJoinReply(reader.Bytes, header, otherTable);
                    break;
            }
        }
    }

    /// <summary>
    /// Whether the current packet has already contained a view exchange or broadcast repair message of this kind. Each such message can cost a scan of the
    /// member table and a large answer. An attacker could exploit that by putting many of them in one packet.
    /// </summary>
    private bool IsRepeatedSyncMessage(MessageKind kind)
    {
        if (kind is not (MessageKind.SyncDigest or MessageKind.SyncVersions or MessageKind.SyncWant
            or MessageKind.BroadcastDigest or MessageKind.BroadcastWant))
        {
            return false;
        }

        var bit = 1 << (int)kind;
        var repeated = (_seenSyncKinds & bit) != 0;
        _seenSyncKinds |= bit;
        return repeated;
    }

    /// <summary>Answers a sender whose generation is older than the one in this node's view, so that the sender learns of the later generation.</summary>
    private void AnswerPastGeneration(in PacketHeader header, in PacketSource source, Member sender, ReadOnlySpan<byte> body)
    {
        HandleJoinOnly(header, source, body);
        if (!source.IsStream)
        {
            var writer = context.Packets.BeginDatagram();
            sender.ToStatement(context.Now.Time, history: false).Write(ref writer);
            context.Packets.Reply(ref writer, source, null);
        }
    }

    private void Dispatch(MessageKind kind, ReadOnlySpan<byte> body, in PacketHeader header, in PacketSource source, Member? sender)
    {
        switch (kind)
        {
            case MessageKind.Ping when ProbeMessage.TryRead(body, out var ping):
                OnPing(ping, header.Sender, source, sender);
                break;
            case MessageKind.Ack when ProbeMessage.TryRead(body, out var ack):
                OnAck(ack, header.Sender.Id, source, sender);
                break;
            case MessageKind.PingRequest when ProbeMessage.TryRead(body, out var request):
                detector.OnRequest(request, sender, source);
                break;
            case MessageKind.Nack when ProbeMessage.TryRead(body, out var nack):
                detector.OnNack(nack, header.Sender.Id);
                break;
            case MessageKind.Member when context.Table.MatchesCachedStatement(body):
                break; // already known; this is the most frequent case, because each statement about a member reaches a node many times
            case MessageKind.Member when MemberStatement.TryRead(body, out var statement):
                OnStatement(statement, header.Sender, source);
                break;
            case MessageKind.Facts:
                metadata.OnDelta(body, source, sender);
                break;
            case MessageKind.Broadcast:
                broadcasts.OnBroadcast(body);
                break;
            case MessageKind.JoinRequest:
                joinResponder.OnRequest(body, header, source);
                break;
            case MessageKind.JoinReply when source.IsStream:
                OnJoinReply(body, header);
                break;
            case MessageKind.TableIdTag when TableIdTag.TryRead(body, out var mark):
                context.Guard.OnMark(mark, header.Sender);
                break;
            case MessageKind.ContactSuspicion when ContactSuspicion.TryRead(body, out var suspicion):
                contact.OnSuspicion(suspicion, header.Sender.Id);
                break;
            default:
                DispatchRepair(kind, body, source, sender);
                break;
        }
    }

    /// <summary>Handles the messages by which two nodes find and fetch what rumours have missed.</summary>
    private void DispatchRepair(MessageKind kind, ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        switch (kind)
        {
            case MessageKind.SyncDigest:
                antiEntropy.OnDigest(body, source, sender);
                break;
            case MessageKind.SyncVersions:
                antiEntropy.OnVersions(body, source, sender);
                break;
            case MessageKind.SyncWant:
                antiEntropy.OnWant(body, source, sender);
                break;
            case MessageKind.BroadcastDigest:
                repair.OnDigest(body, source, sender);
                break;
            case MessageKind.BroadcastOffer:
                repair.OnOffer(body, sender);
                break;
            case MessageKind.BroadcastWant:
                repair.OnWant(body, source, sender);
                break;
            case MessageKind.BroadcastCopy:
                broadcasts.OnCopy(body);
                break;
            default:
                break; // a malformed or unexpected message, or a kind from a later version
        }
    }

    private void OnStatement(in MemberStatement statement, NodeInstance from, in PacketSource source)
    {
        if (statement.IsClient && statement.Subject == from && source.IsStream)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.ClientSeen) { Subject = from });
        }

        if (rules.IsKnown(statement, out var known))
        {
            metadata.OnVersionReported(known, statement.FactsVersion);
            known.Encode(context.Now.Time); // caches the encoded statement, so that the next copy is recognised without parsing
            return;
        }

        rules.Apply(statement, from.Id);
        if (rules.IsDisproved(statement, out var accused))
        {
            var writer = context.Packets.BeginDatagram();
            accused.ToStatement(context.Now.Time, history: false).Write(ref writer);
            context.Packets.Reply(ref writer, source, null); // without rumours, because they would probably repeat the disproved statement
        }

        if (statement.FactsVersion != 0 && context.Table.FindInstance(statement.Subject) is { } member)
        {
            metadata.OnVersionReported(member, statement.FactsVersion);
        }
    }

    /// <summary>Passes an acknowledgement to the part that sent the ping. Each part has its own range of sequence numbers.</summary>
    private void DispatchAck(in ProbeMessage ack, NodeId senderId, in PacketSource source, Member? sender)
    {
        // This comes first, because it records the path of every acknowledgement.
        if (paths.OnAck(ack, source, sender))
        {
            return;
        }

        var isHandled = leave.OnAck(ack) || contact.OnAck(ack, senderId) || introduction.OnAck(ack);
        if (!isHandled)
        {
            detector.OnAck(ack, senderId);
        }
    }

    private void OnAck(in ProbeMessage ack, NodeId senderId, in PacketSource source, Member? sender)
    {
        DispatchAck(ack, senderId, source, sender);
        if (source.IsStream && sender is { Suspicion: { } suspicion })
        {
            // A slow dial can outlast a probe. If datagrams are blocked, no rumour tells the member that it has to refute the suspicion.
            var writer = context.Packets.BeginDatagram();
            context.Rumours.WriteAccusation(ref writer, sender, suspicion.Accusers[0]);
            context.Packets.Reply(ref writer, source, sender);
        }
    }

    private void OnPing(in ProbeMessage ping, NodeInstance from, in PacketSource source, Member? sender)
    {
        var self = context.Self;
        if (ping.Target.Id != self.Id)
        {
            return; // the ping is for another node that used to have this address
        }

        contact.OnPing(from.Id);
        var isClientPing = ClientViewPoller.IsPoll(ping) || ping.Features != NodeFeatures.None;
        if (sender is null && source.IsStream && isClientPing)
        {
            var kind = ClientViewPoller.IsPoll(ping) ? EngineEventKind.ClientPolled : EngineEventKind.ClientSeen;
            context.Outbox.Events.Add(new EngineEvent(kind) { Subject = from });
        }

        var writer = context.Packets.BeginDatagram();
        if (ping.Target == self.Instance)
        {
            new ProbeMessage { Sequence = ping.Sequence }.Write(ref writer, MessageKind.Ack);
        }
        else
        {
            // The ping is for another generation of this node. Reply with the current generation instead of an acknowledgement.
            self.ToStatement(context.Now.Time, history: false).Write(ref writer);
        }

        var answerEnd = writer.Position;
        if (sender is { IsGone: true })
        {
            sender.ToStatement(context.Now.Time, history: false).Write(ref writer);
        }
        else if (sender is { Suspicion: { } suspicion })
        {
            context.Rumours.WriteAccusation(ref writer, sender, suspicion.Accusers[0]);
        }

        if (writer.Overflowed)
        {
            writer.Rollback(answerEnd); // two statements with long web addresses may not fit, so the second is left for a later reply
        }

        if (ClientViewPoller.IsPoll(ping) && ping.Target == self.Instance)
        {
            rules.WriteSuspicions(ref writer);
        }

        context.Packets.Reply(ref writer, source, sender);
    }

    private void OnJoinReply(ReadOnlySpan<byte> body, in PacketHeader header, TableIdTag? otherTable = null)
    {
        if (!JoinMessage.TryRead(body, out var reply))
        {
            return;
        }

        if (!joinRequester.IsPending(reply.Token))
        {
            joinResponder.OnWithdrawn(reply, header); // a newcomer sends its withdrawal in the form of a reply
        }
        else if (joinRequester.OnReply(reply, header, otherTable) && context.BecomeAlive())
        {
            context.BeginNewcomerPeriod();
        }
    }
}
