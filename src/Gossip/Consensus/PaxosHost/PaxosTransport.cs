using System.Runtime.InteropServices;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.PaxosHost;

/// <summary>A decoded Paxos message, with the generation of the node that made the original request.</summary>
internal sealed record PaxosMessage(ulong Generation, object Body)
{
    /// <summary>The further proposals or answers of the same packet, or null.</summary>
    public List<PaxosMessage>? Further { get; init; }
}

/// <summary>Encodes and sends the messages of a register's Paxos protocol, and decodes received ones. Thread-safe.</summary>
internal sealed class PaxosTransport(INodeContext node, NodeInstance self, IRegisterFormat format, RegisterRole role)
{
    private const int MaxSharedBytes = 64 * 1024;

    private readonly PaxosBypass _bypass = new(node);
    private readonly PaxosFormat _acceptorFormat = new(new ValueFormat(format));
    private readonly ProposalFormat _proposalFormat = new(new ValueFormat(format));

    /// <summary>Decodes a packet. Returns null when it is malformed, is a second copy, or is addressed to another generation of this node.</summary>
    public PaxosMessage? Read(ReadOnlySpan<byte> packet, NodeId from)
    {
        if (!PaxosPacket.TryRead(packet, out var kind, out var generation, out var body, out var id))
        {
            return null;
        }

        var message = Read(role.FromWire(kind), generation, body, from);
        if (message is null || (id != 0 && !_bypass.IsFirstCopy(PacketHeader.ReadSender(packet), id)))
        {
            return null;
        }

        return message is { Body: Proposal or ProposalAnswer }
            ? message with { Further = PaxosPacket.ReadFurther(packet, further => Read(role.FromWire(kind), generation, further, from)) }
            : message;
    }

    public bool Send(NodeId to, AcceptorRequest request)
    {
        if (request is Heartbeat heartbeat)
        {
            Overtake(to, MessageKind.AcceptorRequest, self.Generation, PaxosFormat.Encode(heartbeat with { HasOvertaken = true }), heartbeat.IsLinkStalled);
        }

        var mayOvertake = request is not (Heartbeat or { KeepsOrder: true });
        var body = WireEncoding.Rent(request, AcceptorRequest.Write);
        var isSent = Send(to, MessageKind.AcceptorRequest, self.Generation, body, mayOvertake);
        WireEncoding.Return(body);
        return isSent;
    }

    public bool Send(NodeInstance to, AcceptorReply reply)
    {
        if (reply is HeartbeatReply heartbeat)
        {
            Overtake(to.Id, MessageKind.AcceptorReply, to.Generation, PaxosFormat.Encode(heartbeat with { HasOvertaken = true }), heartbeat.HasOvertaken);
        }

        var mayOvertake = reply is not HeartbeatReply && !ResendFilter.AnswersFence(reply);
        return Send(to, MessageKind.AcceptorReply, PaxosFormat.Encode(reply), mayOvertake);
    }

    /// <summary>Sends proposals. Those that may overtake get packets of their own, which are small enough for the bypass.</summary>
    public bool Send(NodeId to, params ReadOnlySpan<Proposal> proposals)
    {
        var isSent = true;
        while (!proposals.IsEmpty)
        {
            var keepsOrder = proposals[0].KeepsOrder;
            var count = 1;
            while (count < proposals.Length && proposals[count].KeepsOrder == keepsOrder)
            {
                count++;
            }

            var packing = keepsOrder ? new Packing(MaxSharedBytes, MayOvertake: false) : new Packing(SlowLinkLimits.SmallBytes, MayOvertake: true);
            isSent &= SendTogether(new NodeInstance(to, self.Generation), MessageKind.Proposal, proposals[..count], Proposal.Write, packing);
            proposals = proposals[count..];
        }

        return isSent;
    }

    /// <summary>Sends answers to one session.</summary>
    public bool Send(params ReadOnlySpan<ProposalAnswer> answers) =>
        SendTogether(answers[0].Id.Session, MessageKind.ProposalAnswer, answers, ProposalAnswer.Write, new Packing(MaxSharedBytes, MayOvertake: true));

    public bool Send(NodeId to, TurnMessage message) => message.Step == TurnStep.Grant
        ? Send(message.Turn.Owner, MessageKind.Turn, message.Encode()) // the owner may be a client
        : Send(to, MessageKind.Turn, message.Turn.Owner.Generation, message.Encode());

    /// <summary>
    /// Sends a message to a specific generation of a node. Clients are not in the cluster view, so a client gets the message on the connection that it
    /// opened.
    /// </summary>
    public bool Send(NodeInstance to, MessageKind kind, ArraySegment<byte> body, bool mayOvertake = false)
    {
        if (body.Count > FrameFormat.MaxPayloadSize)
        {
            return false;
        }

        return node.View.Find(to.Id) is not null
            ? Send(to.Id, kind, to.Generation, body, mayOvertake)
            : node.Clients.TrySend(to, PaxosPacket.Write(Header, role.ToWire(kind), to.Generation, body));
    }

    /// <summary>
    /// Starts writing the messages that are queued for a node, on this thread if possible. This call is needed, because <c>Send</c> only queues a message for
    /// a member.
    /// </summary>
    public void Flush(NodeId to)
    {
        if (node.View.Find(to) is { } member)
        {
            node.Transport.Flush(member.Endpoint);
        }
    }

    /// <summary>Finds the member at an endpoint.</summary>
    public NodeId? Find(in NodeEndpoint endpoint)
    {
        foreach (var member in node.View.Members)
        {
            if (!member.IsLocal && member.Endpoint == endpoint)
            {
                return member.Id;
            }
        }

        return null;
    }

    /// <summary>
    /// Queues a message until <see cref="Flush"/>. Returns false if it could not be queued. If a queued message is lost, the protocol retries the request.
    /// </summary>
    private bool Send(NodeId to, MessageKind kind, ulong generation, ArraySegment<byte> body, bool mayOvertake = false)
    {
        if (body.Count > FrameFormat.MaxPayloadSize || node.View.Find(to) is not { } member)
        {
            return false; // the member is unknown, or the transport would throw for a frame of this size
        }

        return Queue(member, kind, generation, [body], mayOvertake && PaxosBypass.Carries(member, kind, body.Count));
    }

    private bool Queue(ClusterMember to, MessageKind kind, ulong generation, ReadOnlySpan<ArraySegment<byte>> bodies, bool mayOvertake)
    {
        var id = mayOvertake ? _bypass.TakeId() : 0;
        using var buffer = new RentedBuffer(PaxosPacket.SizeBound(bodies));
        var packet = PaxosPacket.Write(buffer.Bytes, Header, role.ToWire(kind), generation, id, bodies);
        var isQueued = node.Transport.TryQueueFrame(to.Endpoint, new(packet) { AwaitsFlush = true });
        if (mayOvertake)
        {
            _bypass.OnQueued(to, packet.ToArray());
        }

        return isQueued;
    }

    private void Overtake(NodeId to, MessageKind kind, ulong generation, byte[] heartbeat, bool isStalled)
    {
        if (node.View.Find(to) is { } member)
        {
            _bypass.OnLate(member, PaxosPacket.Write(Header, role.ToWire(kind), generation, heartbeat), isStalled);
        }
    }

    /// <summary>Sends messages in few packets if the receiver reads such packets, which saves encrypting and handling each of them.</summary>
    private bool SendTogether<T>(NodeInstance to, MessageKind kind, ReadOnlySpan<T> messages, WireBody<T> write, Packing packing)
    {
        var member = messages.Length > 1 ? node.View.Find(to.Id) : null;
        var limit = member is not null ? packing.MaxBytes : 0;
        var bodies = new List<ArraySegment<byte>>(messages.Length);
        var bytes = 0;
        var isSent = true;
        foreach (var message in messages)
        {
            var body = WireEncoding.Rent(message, write);
            if (bodies.Count > 0 && bytes + body.Count > limit)
            {
                SendBodies();
            }

            bodies.Add(body);
            bytes += body.Count;
        }

        SendBodies();
        return isSent;

        void SendBodies()
        {
            if (bodies.Count > 1)
            {
                var mayOvertake = packing.MayOvertake && PaxosBypass.Carries(member!, kind, bytes);
                isSent &= Queue(member!, kind, to.Generation, CollectionsMarshal.AsSpan(bodies), mayOvertake);
            }
            else if (kind == MessageKind.Proposal)
            {
                isSent &= Send(to.Id, kind, to.Generation, bodies[0], packing.MayOvertake);
            }
            else
            {
                isSent &= Send(to, kind, bodies[0], packing.MayOvertake); // an answer may go to a client
            }

            bodies.ForEach(WireEncoding.Return);
            bodies.Clear();
            bytes = 0;
        }
    }

    private PaxosMessage? Read(MessageKind kind, ulong generation, ReadOnlySpan<byte> body, NodeId from) => kind switch
    {
        MessageKind.AcceptorRequest when _acceptorFormat.TryRead(body, out AcceptorRequest request) => new PaxosMessage(generation, request),
        MessageKind.AcceptorReply when generation == self.Generation && _acceptorFormat.TryRead(body, out AcceptorReply reply) =>
            new PaxosMessage(generation, reply),
        MessageKind.Proposal when ProposalFormat.TryRead(body, out Proposal proposal) && proposal.Change.Id.Session.Id == from =>
            new PaxosMessage(generation, proposal),
        MessageKind.ProposalAnswer when _proposalFormat.TryRead(body, out ProposalAnswer answer) && answer.Id.Session == self =>
            new PaxosMessage(generation, answer),
        MessageKind.Turn when TurnMessage.TryRead(body, out var turn) => new PaxosMessage(generation, turn),
        MessageKind.Event when generation == self.Generation => new PaxosMessage(generation, new RegisterEvent(body.ToArray())),
        _ => null,
    };

    private PacketHeader Header => node.Header() with { Kind = PacketKind.Paxos };

    /// <summary>The size up to which messages share a packet, and whether a small packet may take the bypass.</summary>
    private readonly record struct Packing(int MaxBytes, bool MayOvertake);
}
