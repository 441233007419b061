using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// Implements both sides of a join. The joining node (the newcomer) sends a request over a connection to an existing member (the host). The host checks the
/// versions and replies. The newcomer checks the reply, presents itself by sending its state and metadata, and then compares views with the host.
/// </summary>
/// <remarks>
/// No member adds the newcomer to its table until the newcomer presents itself. A node that abandons its join, or floods a host with requests, therefore
/// leaves nothing behind.
/// </remarks>
internal sealed class JoinProtocol(EngineContext context, MembershipRules rules, FailureDetector detector, Action<NodeInstance, NodeEndpoint> onAdmitted)
{
    private const int MaxPending = 4096;

    /// <summary>The token of the join through which a refused node asks the holder of its id. No caller waits for it.</summary>
    private const long HolderToken = long.MinValue + 1;

    private readonly Dictionary<long, Pending> _pending = [];

    /// <summary>
    /// The accepted newcomers that have not presented themselves yet, each with the expiry time of its reservation in engine ticks. A reservation keeps two
    /// newcomers from both being promised the last free slot in the member table. There are never more reservations than free slots.
    /// </summary>
    private readonly Dictionary<NodeId, long> _reservations = [];

    public long NextDeadline
    {
        get
        {
            var next = long.MaxValue;
            foreach (var pending in _pending.Values)
            {
                next = Math.Min(next, pending.Deadline);
            }

            return next;
        }
    }

    private IdentityClaim Claim => context.Options.Claim;

    /// <summary>Gets the reason why this node refuses a newcomer of another cluster.</summary>
    /// <param name="difference">How the names differ, or null if the newcomer has not sent its names.</param>
    public static string DescribeOtherCluster(string? difference) => $"it belongs to another cluster{(difference is null ? "" : $": {difference}")}. "
        + "Give both nodes the same ClusterName and ServiceId, or remove this node's address from its seeds";

    /// <summary>Asks the node at an endpoint to accept this node. An event with the same token reports the result.</summary>
    public void Join(in NodeEndpoint endpoint, long token)
    {
        if (Claim.IsLost)
        {
            Complete(token, endpoint, JoinStatus.DuplicateId, default);
            return;
        }

        if (_pending.Count >= MaxPending)
        {
            Complete(token, endpoint, JoinStatus.Full, default);
            return;
        }

        var mayMerge = token >= 0 && context.Guard.MayMerge; // the engine's own joins, as through the address of a dead member, have negative tokens
        _pending[token] = new Pending(endpoint, context.Now.Ticks + context.Timing.JoinTimeout.Ticks, mayMerge);
        var writer = context.Packets.BeginFrame(JoinMessage.MaxPacketSize);
        JoinMessage.Write(
            ref writer,
            MessageKind.JoinRequest,
            (ulong)token,
            default,
            0,
            context.Versions,
            context.Options.ApplicationVersion,
            CreateOwnStatement(),
            context.Options.Names,
            Claim.Statement);
        if (!mayMerge)
        {
            context.Guard.WriteMark(ref writer);
        }

        context.Packets.SendUnmarkedFrame(ref writer, endpoint);
    }

    public void OnTick()
    {
        foreach (var (token, pending) in _pending)
        {
            if (pending.Deadline <= context.Now.Ticks)
            {
                _pending.Remove(token);
                Complete(token, pending.Endpoint, JoinStatus.TimedOut, default);
            }
        }
    }

    /// <summary>Handles a connection that could not be opened or that broke.</summary>
    public void OnUndeliverable(in NodeEndpoint endpoint)
    {
        foreach (var (token, pending) in _pending)
        {
            if (pending.Endpoint == endpoint)
            {
                _pending.Remove(token);
                Complete(token, endpoint, JoinStatus.Unreachable, default);
            }
        }
    }

    public void Stop()
    {
        foreach (var (token, pending) in _pending)
        {
            _pending.Remove(token);
            Complete(token, pending.Endpoint, JoinStatus.Stopped, default);
        }
    }

    /// <summary>Accepts or refuses a request to join, and replies with the result.</summary>
    public void OnRequest(ReadOnlySpan<byte> body, in PacketHeader header, in PacketSource source, bool hasOtherTable = false)
    {
        if (!source.IsStream || !JoinMessage.TryRead(body, out var request) || !request.TryReadStatement(header.Sender, out var statement))
        {
            return;
        }

        var (knownGeneration, reason) = (0UL, default(string));
        var status = hasOtherTable ? JoinStatus.OtherTable : Decide(request, statement, header, out knownGeneration, out reason);
        MemberStatement? described = status == JoinStatus.Accepted ? CreateOwnStatement() : null;
        if (status == JoinStatus.DuplicateId)
        {
            described = OnDuplicate(request, statement);
        }
        else if (reason is not null && !(statement.IsClient && header.ClusterHash != context.Options.ClusterHash))
        {
            // A client of another cluster reports the refusal itself. The tool is such a client while it looks for the service id.
            ReportRefusal(statement.Subject, statement.Endpoint, reason, status == JoinStatus.ClusterMismatch ? request.Names : null);
        }
        else if (status == JoinStatus.Accepted && statement.IsClient)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.ClientSeen) { Subject = header.Sender, Features = statement.Features });
        }

        var isLeaving = context.Self.State is MemberState.Leaving or MemberState.Left;
        var writer = context.Packets.BeginFrame(JoinMessage.MaxPacketSize);
        JoinMessage.Write(
            ref writer,
            MessageKind.JoinReply,
            (ulong)request.Token,
            status,
            knownGeneration,
            context.Versions,
            context.Options.ApplicationVersion,
            described,
            status == JoinStatus.ClusterMismatch && request.Names is not null ? context.Options.Names : null, // no more bytes than the request had
            status == JoinStatus.DuplicateId ? Claim.AnswerTo(request.ReplicaId, isLeaving) : default);
        context.Packets.Reply(ref writer, source, null);
    }

    /// <summary>Handles the reply to a request. Returns true when this node was accepted.</summary>
    public bool OnReply(ReadOnlySpan<byte> body, in PacketHeader header, bool hasOtherTable)
    {
        if (!JoinMessage.TryRead(body, out var reply))
        {
            return false;
        }

        if (!_pending.TryGetValue(reply.Token, out var pending))
        {
            OnWithdrawn(reply, header);
            return false;
        }

        var status = hasOtherTable && !pending.MayMerge ? JoinStatus.OtherTable : reply.Status;
        var reason = status == JoinStatus.VersionMismatch ? GetRefusalReason(reply) : status == JoinStatus.ClusterMismatch ? CompareNames(reply) : null;
        if (status == JoinStatus.Accepted && GetMismatchReason(reply, "the other node") is { } mismatch)
        {
            (status, reason) = (JoinStatus.VersionMismatch, mismatch); // the host accepted this node, but this node refuses the host
            Withdraw(reply.Token, pending.Endpoint);
        }
        else if (status == JoinStatus.Accepted)
        {
            if (header.ClusterHash != context.Options.ClusterHash || !reply.TryReadStatement(header.Sender, out var statement))
            {
                return false;
            }

            if (!context.Options.IsClient && FindLivingHolderOf(statement) is { } holder)
            {
                detector.OnContested(holder);
                status = JoinStatus.NotReady;
                reason = $"the node there has the identity of the member at {holder.Endpoint}. It is accepted if that member has ended";
            }
            else
            {
                Enter(reply, statement, pending.Endpoint);
            }
        }

        _pending.Remove(reply.Token);
        if (status == JoinStatus.DuplicateId)
        {
            OnRefusedAsDuplicate(reply, header, pending.Endpoint);
            if (header.Sender.Id == context.Self.Id && Claim.IsOpen)
            {
                status = JoinStatus.NotReady;
                reason = "the process there has this node's identity, and yields";
            }
        }

        if (status == JoinStatus.StaleGeneration && reply.Generation < MemberStatement.MaxGeneration)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.GenerationOutdated) { Generation = reply.Generation, Endpoint = pending.Endpoint });
        }

        Complete(reply.Token, pending.Endpoint, status, header.Sender, reason, status == JoinStatus.ClusterMismatch ? reply.Names : null);
        return status == JoinStatus.Accepted;
    }

    private void Enter(in JoinMessage reply, in MemberStatement host, in NodeEndpoint endpoint)
    {
        context.NarrowVersions(reply.Versions);
        rules.Apply(host, host.Subject.Id);
        if (!context.Options.IsClient)
        {
            SendOwnState(endpoint);
        }

        onAdmitted(host.Subject, endpoint);
    }

    /// <summary>Only the holder's own answer shows that it runs. Another member may not have noticed its crash yet.</summary>
    private void OnRefusedAsDuplicate(in JoinMessage reply, in PacketHeader header, in NodeEndpoint host)
    {
        if (header.Sender.Id == context.Self.Id)
        {
            OnDuplicateMet(reply, header.Sender, host);
            return;
        }

        var isAskingHolder = reply.Token == HolderToken || _pending.ContainsKey(HolderToken);
        if (Claim.IsOpen && !isAskingHolder && reply.FindHolderOf(context.Self.Id) is { } holder)
        {
            Join(holder, HolderToken);
        }
    }

    private void OnDuplicateMet(in JoinMessage message, NodeInstance duplicate, in NodeEndpoint endpoint)
    {
        if (!Claim.IsOpen)
        {
            return;
        }

        Claim.OnDuplicate(new DuplicateNode(endpoint, message.ReplicaId, message.Precedence, message.Openings, message.OpenToken));
        if (Claim.State == ClaimState.Yielded)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.IdentityLost));
        }

        if (Claim.IsLost)
        {
            Stop(); // no other seed may accept this node now
        }
        else if (duplicate == context.Self.Instance)
        {
            // Both have started in one millisecond. Members that have accepted the other process could not tell this node from it.
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.GenerationOutdated) { Generation = duplicate.Generation, Endpoint = endpoint });
        }
    }

    /// <summary>Finds a member that is alive at another address under the same id. The subject is then a second process, and no restart.</summary>
    private Member? FindLivingHolderOf(in MemberStatement statement) =>
        context.Table.TryFind(statement.Subject.Id, out var known)
        && known.State == MemberState.Alive
        && known.Endpoint != statement.Endpoint
        && known.Instance.Generation < statement.Subject.Generation
            ? known
            : null;

    private JoinStatus Decide(in JoinMessage request, in MemberStatement statement, in PacketHeader header, out ulong knownGeneration, out string? reason)
    {
        (knownGeneration, reason) = (0, null);
        if (header.ClusterHash != context.Options.ClusterHash)
        {
            reason = DescribeOtherCluster(CompareNames(request));
            return JoinStatus.ClusterMismatch;
        }

        if (context.Self.State == MemberState.Joining && context.Options.Versions.Intersect(request.Versions) != context.Options.Versions)
        {
            // This node is still joining a cluster, and the newcomer cannot read all of this node's protocol versions. The newcomer may therefore be
            // incompatible with that cluster, and accepting it could link two clusters that cannot merge.
            return JoinStatus.NotReady;
        }

        if (GetMismatchReason(request, "it") is { } mismatch)
        {
            reason = mismatch;
            return JoinStatus.VersionMismatch;
        }

        if (header.Sender.Id == context.Self.Id)
        {
            var isSelf = header.Sender == context.Self.Instance && statement.Endpoint == context.Self.Endpoint; // copies can start in one millisecond
            return isSelf ? JoinStatus.Self : JoinStatus.DuplicateId;
        }

        if (Claim.IsLost)
        {
            return JoinStatus.NotReady;
        }

        if (!context.Table.TryFind(header.Sender.Id, out var known))
        {
            if (statement.IsClient || TryReserveSlot(header.Sender.Id))
            {
                return JoinStatus.Accepted;
            }

            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.TableFull) { Subject = statement.Subject, Endpoint = statement.Endpoint });
            return JoinStatus.Full;
        }

        if (known.Instance.Generation > header.Sender.Generation)
        {
            knownGeneration = known.Instance.Generation;
            return JoinStatus.StaleGeneration;
        }

        return FindLivingHolderOf(statement) is null ? JoinStatus.Accepted : JoinStatus.DuplicateId;
    }

    /// <summary>Reserves a slot in the member table until the newcomer presents itself or the join times out. Returns false if no slot is free.</summary>
    private bool TryReserveSlot(NodeId newcomer)
    {
        var now = context.Now.Ticks;
        foreach (var (id, until) in _reservations)
        {
            if (until <= now || id == newcomer || context.Table.TryFind(id, out _))
            {
                _reservations.Remove(id);
            }
        }

        return context.Table.FreeSlots > _reservations.Count && _reservations.TryAdd(newcomer, now + context.Timing.JoinTimeout.Ticks);
    }

    /// <summary>Sends this node's state, tags and metadata to the host. Only then can other members learn of the node.</summary>
    private void SendOwnState(in NodeEndpoint host)
    {
        var writer = context.Packets.BeginFrame();
        CreateOwnStatement().Write(ref writer);
        var since = default(MetadataPosition);
        MetadataMessage.Write(ref writer, context.Self, ref since);
        context.Packets.SendUnmarkedFrame(ref writer, host); // both nodes have agreed to the join
    }

    /// <summary>
    /// Notifies the process that already uses an identity that a second process claims it. Both processes then log the conflict, because an operator may
    /// look in either log. Returns the statement of that holder, unless it is this node.
    /// </summary>
    private MemberStatement? OnDuplicate(in JoinMessage request, in MemberStatement duplicate)
    {
        if (duplicate.Subject.Id == context.Self.Id)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.IdentityConflict) { Subject = duplicate.Subject, Endpoint = duplicate.Endpoint });
            if (Claim.MustAskBack(request.ReplicaId, request.Precedence))
            {
                Join(duplicate.Endpoint, HolderToken);
            }
            else if (!duplicate.IsClient) // a client holds no id, because members do not list it
            {
                OnDuplicateMet(request, duplicate.Subject, duplicate.Endpoint);
            }

            return null;
        }

        var holder = FindLivingHolderOf(duplicate)!;
        var writer = context.Packets.BeginDatagram();
        duplicate.Write(ref writer);
        context.Packets.SendTo(ref writer, holder);
        detector.OnContested(holder);
        return holder.ToStatement(context.Now.Ticks, history: false);
    }

    /// <summary>Gets the reason why this node refuses the other one, or null if the two are compatible.</summary>
    private string? GetMismatchReason(in JoinMessage other, string otherDescription)
    {
        if (context.Versions.Intersect(other.Versions).IsEmpty)
        {
            return DescribeProtocolMismatch(other);
        }

        return context.Options.AcceptsApplicationVersion?.Invoke(other.ApplicationVersion) == false
            ? $"{otherDescription} runs application version '{UntrustedText.Clean(other.ApplicationVersion)}', "
                + "which this node's AcceptApplicationVersion refuses"
            : null;
    }

    /// <summary>Works out why the other node refused this one, from the versions in its reply. The reply itself carries no reason text.</summary>
    private string GetRefusalReason(in JoinMessage reply) => context.Versions.Intersect(reply.Versions).IsEmpty
        ? DescribeProtocolMismatch(reply)
        : $"the other node, with application version '{UntrustedText.Clean(reply.ApplicationVersion)}', "
            + $"does not accept '{UntrustedText.Clean(context.Options.ApplicationVersion)}', the version of this node";

    private string? CompareNames(in JoinMessage other) => other.Names is { } names ? context.Options.Names?.DescribeDifference(names) : null;

    private string DescribeProtocolMismatch(in JoinMessage other) =>
        $"the nodes have no protocol version in common: this node's cluster reads {context.Versions}, but the other cluster reads {other.Versions}";

    /// <summary>Notifies the host that this node withdraws its request because of a version mismatch, so that the host frees the reserved slot.</summary>
    private void Withdraw(long token, in NodeEndpoint host)
    {
        var writer = context.Packets.BeginDatagram();
        JoinMessage.Write(
            ref writer, MessageKind.JoinReply, (ulong)token, JoinStatus.VersionMismatch, 0, context.Versions, context.Options.ApplicationVersion, null);
        context.Packets.SendFrame(ref writer, host);
    }

    /// <summary>Handles the withdrawal of a newcomer that this node had accepted.</summary>
    private void OnWithdrawn(in JoinMessage withdrawal, in PacketHeader header)
    {
        if (withdrawal.Status == JoinStatus.VersionMismatch && header.ClusterHash == context.Options.ClusterHash && _reservations.Remove(header.Sender.Id))
        {
            ReportRefusal(header.Sender, default, $"it withdrew its request to join: {GetRefusalReason(withdrawal)}");
        }
    }

    private void ReportRefusal(NodeInstance newcomer, in NodeEndpoint endpoint, string reason, ClusterNames? otherNames = null) =>
        context.Outbox.Events.Add(
            new EngineEvent(EngineEventKind.NewcomerRefused) { Subject = newcomer, Endpoint = endpoint, Reason = reason, OtherNames = otherNames });

    private MemberStatement CreateOwnStatement() => context.Self.ToStatement(context.Now.Ticks, history: false);

    private void Complete(long token, in NodeEndpoint endpoint, JoinStatus status, NodeInstance host, string? reason = null, ClusterNames? otherNames = null) =>
        context.Outbox.Events.Add(new EngineEvent(EngineEventKind.JoinSettled)
        {
            Token = token,
            Endpoint = endpoint,
            Status = status,
            Subject = host,
            Reason = reason,
            OtherNames = otherNames,
        });

    private readonly record struct Pending(NodeEndpoint Endpoint, long Deadline, bool MayMerge);
}
