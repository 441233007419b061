using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>The host's side of a join: accepts or refuses a newcomer. <see cref="JoinRequester"/> is the other side.</summary>
/// <remarks>
/// No member adds the newcomer to its table until the newcomer presents itself by sending its state. A node that abandons its join, or floods a host with
/// requests, therefore leaves nothing behind.
/// </remarks>
internal sealed class JoinResponder(EngineContext context, JoinCompatibility compatibility, FailureDetector detector, JoinRequester requester)
{
    /// <summary>
    /// The accepted newcomers that have not presented themselves yet, each with the expiry time of its reservation. A reservation keeps two
    /// newcomers from both being promised the last free slot in the member table. There are never more reservations than free slots.
    /// </summary>
    private readonly Dictionary<NodeId, Instant> _reservations = [];

    private IdentityClaim Claim => context.Options.Claim;

    /// <summary>Accepts or refuses a request to join, and replies with the result.</summary>
    public void OnRequest(ReadOnlySpan<byte> body, in PacketHeader header, in PacketSource source, bool hasOtherTable = false)
    {
        if (!source.IsStream || !JoinMessage.TryRead(body, out var request) || !request.TryReadStatement(header.Sender, out var statement))
        {
            return;
        }

        var decision = hasOtherTable ? new Decision(JoinStatus.OtherTable) : Decide(request, statement, header);
        MemberStatement? described = null;
        if (decision.Status == JoinStatus.Accepted)
        {
            described = context.Self.ToStatement(context.Now.Time, history: false);
            if (statement.IsClient)
            {
                context.Outbox.Events.Add(new EngineEvent(EngineEventKind.ClientSeen) { Subject = header.Sender });
            }
        }
        else if (decision.Status == JoinStatus.DuplicateId)
        {
            described = OnDuplicate(request, statement);
        }
        else if (decision.Status == JoinStatus.OutdatedCopy)
        {
            described = compatibility.FindNewerCopy(request, header.Sender);
        }
        else if (decision.Reason is { } reason)
        {
            // A client of another cluster reports the refusal itself. The command-line tool is such a client while it looks for the service id.
            var isOtherCluster = decision.Status == JoinStatus.ClusterMismatch;
            if (!statement.IsClient || !isOtherCluster)
            {
                ReportRefusal(statement.Subject, statement.Endpoint, reason, isOtherCluster ? request.Names : null);
            }
        }

        // The reply has the cluster's names only if the request had names too, so that a small request cannot cause a large reply.
        var sendsNames = decision.Status == JoinStatus.ClusterMismatch && request.Names is not null;
        var isTooOld = decision.Status == JoinStatus.VersionMismatch && JoinCompatibility.IsTooOld(statement.Features, context.Self.Features);
        var isLeaving = context.Self.State is MemberState.Leaving or MemberState.Left;
        var writer = context.Packets.BeginFrame(JoinMessage.MaxPacketSize);
        JoinMessage.Write(
            ref writer,
            MessageKind.JoinReply,
            (ulong)request.Token,
            decision.Status,
            decision.KnownGeneration,
            context.Options.Versions,
            isTooOld ? JoinCompatibility.TooOldNotice : context.Options.ApplicationVersion,
            described,
            sendsNames ? context.Options.Names : null,
            decision.Status is JoinStatus.DuplicateId or JoinStatus.OpenTokenNeeded ? Claim.AnswerTo(request.ReplicaId, isLeaving) : Claim.Opening);
        context.Packets.Reply(ref writer, source, null);
    }

    /// <summary>Handles the withdrawal of a newcomer that this node had accepted.</summary>
    public void OnWithdrawn(in JoinMessage withdrawal, in PacketHeader header)
    {
        if (header.ClusterHash != context.Options.ClusterHash)
        {
            return;
        }

        if (withdrawal.Status == JoinStatus.OutdatedCopy && _reservations.Remove(header.Sender.Id))
        {
            requester.OnOutdated(withdrawal);
        }
        else if (withdrawal.Status == JoinStatus.VersionMismatch && _reservations.Remove(header.Sender.Id))
        {
            ReportRefusal(header.Sender, default, $"it withdrew its request to join: {compatibility.GetRefusalReason(withdrawal)}");
        }
    }

    private Decision Decide(in JoinMessage request, in MemberStatement statement, in PacketHeader header)
    {
        if (header.ClusterHash != context.Options.ClusterHash)
        {
            return new Decision(JoinStatus.ClusterMismatch, JoinCompatibility.DescribeOtherCluster(compatibility.CompareNames(request)));
        }

        if (JoinCompatibility.IsTooOld(statement.Features, context.Self.Features))
        {
            return new Decision(JoinStatus.VersionMismatch, $"it {JoinCompatibility.TooOldReason}");
        }

        if (compatibility.GetMismatchReason(request, "it") is { } mismatch)
        {
            return new Decision(JoinStatus.VersionMismatch, mismatch);
        }

        if (header.Sender.Id == context.Self.Id)
        {
            // The endpoint is compared too, because two processes that start at the same time have the same generation.
            if (header.Sender == context.Self.Instance && statement.Endpoint == context.Self.Endpoint)
            {
                return new Decision(JoinStatus.Self);
            }

            var needsToken = request.OffersOpenToken && Claim.NeedsTokenOf(request.ToDuplicate(statement.Endpoint));
            return new Decision(needsToken ? JoinStatus.OpenTokenNeeded : JoinStatus.DuplicateId);
        }

        return Claim.IsLost ? new Decision(JoinStatus.NotReady) : DecideByIdentity(request, statement, header);
    }

    private Decision DecideByIdentity(in JoinMessage request, in MemberStatement statement, in PacketHeader header)
    {
        if (!context.Table.TryFind(header.Sender.Id, out var known))
        {
            if (statement.IsClient || TryReserveSlot(header.Sender.Id))
            {
                return new Decision(JoinStatus.Accepted);
            }

            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.TableFull) { Subject = statement.Subject, Endpoint = statement.Endpoint });
            return new Decision(JoinStatus.Full);
        }

        if (known.Instance.Generation > header.Sender.Generation)
        {
            return new Decision(JoinStatus.StaleGeneration, KnownGeneration: known.Instance.Generation);
        }

        if (context.Table.FindLivingHolderOf(statement) is not null)
        {
            return new Decision(JoinStatus.DuplicateId);
        }

        return new Decision(compatibility.FindNewerCopy(request, header.Sender) is null ? JoinStatus.Accepted : JoinStatus.OutdatedCopy);
    }

    /// <summary>Reserves a slot in the member table until the newcomer presents itself or the join times out. Returns false if no slot is free.</summary>
    private bool TryReserveSlot(NodeId newcomer)
    {
        var now = context.Now.Time;
        foreach (var (id, until) in _reservations)
        {
            if (until <= now || id == newcomer || context.Table.TryFind(id, out _))
            {
                _reservations.Remove(id);
            }
        }

        return context.Table.FreeSlots > _reservations.Count && _reservations.TryAdd(newcomer, now + context.Timing.JoinTimeout);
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
                requester.AskHolder(duplicate.Endpoint);
            }
            else if (!duplicate.IsClient) // a client holds no id, because members do not list it
            {
                requester.OnDuplicateMet(request, duplicate.Subject, duplicate.Endpoint);
            }

            return null;
        }

        var holder = context.Table.FindLivingHolderOf(duplicate)!;
        var writer = context.Packets.BeginDatagram();
        duplicate.Write(ref writer);
        context.Packets.SendTo(ref writer, holder);
        detector.OnContested(holder);
        return holder.ToStatement(context.Now.Time, history: false);
    }

    private void ReportRefusal(NodeInstance newcomer, in NodeEndpoint endpoint, string reason, ClusterNames? otherNames = null) =>
        context.Outbox.Events.Add(
            new EngineEvent(EngineEventKind.NewcomerRefused) { Subject = newcomer, Endpoint = endpoint, Reason = reason, OtherNames = otherNames });

    /// <summary>The host's answer to a request.</summary>
    /// <param name="Status">The status for the reply.</param>
    /// <param name="Reason">The text for this node's log, if the refusal is logged.</param>
    /// <param name="KnownGeneration">The later generation of the newcomer that this node knows, or zero.</param>
    private readonly record struct Decision(JoinStatus Status, string? Reason = null, ulong KnownGeneration = 0);
}
