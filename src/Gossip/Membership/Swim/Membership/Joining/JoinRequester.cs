using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// The newcomer's side of a join. It sends a request over a connection to a member (the host), whose <see cref="JoinResponder"/> replies. An accepted newcomer
/// checks the host in turn, and presents itself by sending its state and metadata. <see cref="JoinCompletion"/> then completes the join.
/// </summary>
internal sealed class JoinRequester(
    EngineContext context, JoinCompatibility compatibility, MembershipRules rules, FailureDetector detector, Action<NodeInstance, NodeEndpoint> onAdmitted)
    : IEnginePart
{
    private const int MaxPending = 4096;

    /// <summary>The token of a join request to the other process that has this node's id (the holder). No caller waits for that join.</summary>
    private const long HolderToken = long.MinValue + 1;

    private readonly Dictionary<long, Pending> _pending = [];

    public Instant NextDeadline
    {
        get
        {
            var next = Instant.Never;
            foreach (var pending in _pending.Values)
            {
                next = Instant.Min(next, pending.Deadline);
            }

            return next;
        }
    }

    private IdentityClaim Claim => context.Options.Claim;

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

        var mayMerge = IsAwaited(token) && context.Guard.MayMerge;
        SendRequest(token, new Pending(endpoint, context.Now.Time + context.Timing.JoinTimeout, mayMerge), Claim.Statement);
    }

    /// <summary>Sends a join request to the other process that has this node's id. Its reply decides which of the two keeps the id.</summary>
    public void AskHolder(in NodeEndpoint holder) => Join(holder, HolderToken);

    public bool IsPending(long token) => _pending.ContainsKey(token);

    public void OnTick()
    {
        foreach (var (token, pending) in _pending)
        {
            if (pending.Deadline <= context.Now.Time)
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

    /// <summary>Handles the reply to a pending request. Returns true if this node has joined.</summary>
    public bool OnReply(in JoinMessage reply, in PacketHeader header, TableIdTag? otherTable)
    {
        var pending = _pending[reply.Token];
        if (otherTable is { } other && !pending.MayMerge && IsAwaited(reply.Token) && context.Guard.CanContest(other))
        {
            SendRequest(reply.Token, pending with { MayMerge = true }, Claim.Statement);
            return false;
        }

        var status = otherTable is not null && !pending.MayMerge ? JoinStatus.OtherTable : reply.Status;
        if (status == JoinStatus.Accepted)
        {
            return OnAccepted(reply, header, pending.Endpoint);
        }

        if (status != JoinStatus.OpenTokenNeeded)
        {
            OnRefused(status, reply, header, pending.Endpoint);
        }
        else if (Claim.IsTakenOverBy(reply.ToDuplicate(pending.Endpoint)))
        {
            OnRefused(JoinStatus.DuplicateId, reply, header, pending.Endpoint);
        }
        else if (pending.OffersOpenToken)
        {
            SendRequest(reply.Token, pending, Claim.ReadStatementWithToken());
        }

        return false;
    }

    /// <summary>Handles a request or reply from another process with this node's id. <see cref="IdentityClaim"/> decides which process yields.</summary>
    public void OnDuplicateMet(in JoinMessage message, NodeInstance duplicate, in NodeEndpoint endpoint)
    {
        if (!Claim.IsOpen)
        {
            return;
        }

        Claim.OnDuplicate(message.ToDuplicate(endpoint));
        if (!StopIfClaimIsLost() && duplicate == context.Self.Instance)
        {
            // Both processes started at the same time, so their generations are equal. Members can tell them apart only if this node takes a new one.
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.GenerationOutdated) { Generation = duplicate.Generation, Endpoint = endpoint });
        }
    }

    /// <summary>Handles a member that knows a newer copy of this node's data directory.</summary>
    public void OnOutdated(in JoinMessage message)
    {
        if (Claim.IsOpen && message.FindHolderOf(context.Self.Id) is { } current)
        {
            Claim.OnOutdated(current);
            StopIfClaimIsLost();
        }
    }

    /// <summary>
    /// Joins that the engine starts by itself have negative tokens. They must never merge two tables, because only a seed says which nodes belong together.
    /// </summary>
    private static bool IsAwaited(long token) => token >= 0;

    private bool StopIfClaimIsLost()
    {
        if (Claim.State == ClaimState.Yielded)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.IdentityLost));
        }

        if (Claim.IsLost)
        {
            Stop(); // no other seed may accept this node now
        }

        return Claim.IsLost;
    }

    private void SendRequest(long token, Pending pending, ClaimStatement claim)
    {
        _pending[token] = pending with { OffersOpenToken = claim.OffersToken };
        var writer = context.Packets.BeginFrame(JoinMessage.MaxPacketSize);
        JoinMessage.Write(
            ref writer,
            MessageKind.JoinRequest,
            (ulong)token,
            default,
            0,
            context.Options.Versions,
            context.Options.ApplicationVersion,
            CreateOwnStatement(),
            context.Options.Names,
            claim);
        if (!pending.MayMerge)
        {
            context.Guard.WriteMark(ref writer);
        }

        context.Packets.SendUnmarkedFrame(ref writer, pending.Endpoint);
    }

    /// <summary>Checks a host that has accepted this node, because this node may still refuse the host. Returns true if this node has joined.</summary>
    private bool OnAccepted(in JoinMessage reply, in PacketHeader header, in NodeEndpoint host)
    {
        var isTooOld = reply.TryReadStatement(header.Sender, out var own) && JoinCompatibility.IsTooOld(own.Features, context.Self.Features);
        if ((isTooOld ? $"the other node {JoinCompatibility.TooOldReason}" : compatibility.GetMismatchReason(reply, "the other node")) is { } mismatch)
        {
            Withdraw(reply.Token, host, JoinStatus.VersionMismatch, isTooOld ? JoinCompatibility.TooOldNotice : context.Options.ApplicationVersion);
            _pending.Remove(reply.Token);
            Complete(reply.Token, host, JoinStatus.VersionMismatch, header.Sender, mismatch);
            return false;
        }

        if (header.ClusterHash != context.Options.ClusterHash || !reply.TryReadStatement(header.Sender, out var statement))
        {
            return false; // the reply is invalid, so the request stays pending
        }

        if (!context.Options.IsClient && context.Table.FindLivingHolderOf(statement) is { } holder)
        {
            detector.OnContested(holder);
            var reason = $"the node there has the same identity as the member at {holder.Endpoint}. It will be accepted if that member has exited";
            _pending.Remove(reply.Token);
            Complete(reply.Token, host, JoinStatus.NotReady, header.Sender, reason);
            return false;
        }

        if (!context.Options.IsClient && compatibility.FindNewerCopy(reply, header.Sender) is { } current)
        {
            Withdraw(reply.Token, host, JoinStatus.OutdatedCopy, context.Options.ApplicationVersion, current);
            _pending.Remove(reply.Token);
            Complete(reply.Token, host, JoinStatus.NotReady, header.Sender, "the node there runs on an outdated copy of a member's data directory");
            return false;
        }

        Enter(reply, statement, host);
        _pending.Remove(reply.Token);
        Complete(reply.Token, host, JoinStatus.Accepted, header.Sender);
        return true;
    }

    private void OnRefused(JoinStatus status, in JoinMessage reply, in PacketHeader header, in NodeEndpoint host)
    {
        _pending.Remove(reply.Token);
        string? reason = null;
        ClusterNames? otherNames = null;
        switch (status)
        {
            case JoinStatus.VersionMismatch:
                reason = compatibility.GetRefusalReason(reply);
                break;
            case JoinStatus.ClusterMismatch:
                reason = compatibility.CompareNames(reply);
                otherNames = reply.Names;
                break;
            case JoinStatus.DuplicateId:
                OnRefusedAsDuplicate(reply, header, host);
                if (header.Sender.Id == context.Self.Id && Claim.IsOpen)
                {
                    status = JoinStatus.NotReady;
                    reason = "the process there has this node's identity, and is stopping";
                }

                break;
            case JoinStatus.OutdatedCopy:
                status = JoinStatus.DuplicateId;
                OnOutdated(reply);
                break;
            case JoinStatus.StaleGeneration when reply.Generation < MemberStatement.MaxGeneration:
                context.Outbox.Events.Add(new EngineEvent(EngineEventKind.GenerationOutdated) { Generation = reply.Generation, Endpoint = host });
                break;
        }

        Complete(reply.Token, host, status, header.Sender, reason, otherNames);
    }

    private void Enter(in JoinMessage reply, in MemberStatement host, in NodeEndpoint endpoint)
    {
        rules.Apply(host, host.Subject.Id);
        if (!context.Options.IsClient)
        {
            SendOwnState(endpoint);
        }

        onAdmitted(host.Subject, endpoint);
    }

    /// <summary>Asks the holder of the id directly if another member refused this node. That member may not have noticed yet that the holder crashed.</summary>
    private void OnRefusedAsDuplicate(in JoinMessage reply, in PacketHeader header, in NodeEndpoint host)
    {
        if (header.Sender.Id == context.Self.Id)
        {
            OnDuplicateMet(reply, header.Sender, host);
            return;
        }

        var isAskingHolder = reply.Token == HolderToken || IsPending(HolderToken);
        if (Claim.IsOpen && !isAskingHolder && reply.FindHolderOf(context.Self.Id) is { } holder)
        {
            AskHolder(holder);
        }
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

    /// <summary>Tells the host why this node withdraws its request, so that the host frees the reserved slot.</summary>
    private void Withdraw(long token, in NodeEndpoint host, JoinStatus status, string version, MemberStatement? described = null)
    {
        var writer = context.Packets.BeginFrame(JoinMessage.MaxPacketSize);
        JoinMessage.Write(ref writer, MessageKind.JoinReply, (ulong)token, status, 0, context.Options.Versions, version, described);
        context.Packets.SendFrame(ref writer, host);
    }

    private MemberStatement CreateOwnStatement() => context.Self.ToStatement(context.Now.Time, history: false);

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

    private readonly record struct Pending(NodeEndpoint Endpoint, Instant Deadline, bool MayMerge, bool OffersOpenToken = false);
}
