using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// Lets a node join the cluster. The newcomer asks an existing member, its host, over a stream. The host checks versions and replies. The newcomer checks the
/// reply, presents itself, and compares views with the host.
/// </summary>
/// <remarks>
/// Until the newcomer presents itself, no member stores it. So a node that asks and stays away, or that floods a host with requests, leaves
/// nothing behind.
/// </remarks>
internal sealed class JoinProtocol(EngineContext context, MembershipRules rules, Action<NodeInstance, NodeEndpoint> letIn)
{
    private const int MaxPending = 4096;

    private readonly Dictionary<long, Pending> _pending = [];

    /// <summary>
    /// The accepted newcomers that have not presented themselves yet, with the end of their reservation in engine ticks. The reservations keep two
    /// nodes from getting the last free place in the member table. There are never more reservations than free places.
    /// </summary>
    private readonly Dictionary<NodeId, long> _admitted = [];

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

    /// <summary>Asks the node at an endpoint to accept this node. The result comes as an event with the same token.</summary>
    public void Join(in NodeEndpoint endpoint, long token)
    {
        if (_pending.Count >= MaxPending)
        {
            Complete(token, endpoint, JoinStatus.Full, default);
            return;
        }

        _pending[token] = new Pending(endpoint, context.Now.Ticks + context.Timing.JoinTimeout.Ticks);
        var writer = context.Packets.BeginFrame(JoinMessage.MaxPacketSize);
        JoinMessage.Write(ref writer, MessageKind.JoinRequest, (ulong)token, default, 0, context.Versions, context.Options.ApplicationVersion, Self());
        context.Packets.Stream(ref writer, endpoint);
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

    /// <summary>Handles a stream that could not be opened or that broke.</summary>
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

    /// <summary>Decides about a request to join, and replies with the result.</summary>
    public void OnRequest(ReadOnlySpan<byte> body, in PacketHeader header, in PacketSource source)
    {
        if (!source.IsStream || !JoinMessage.TryRead(body, out var request) || !request.TryReadStatement(header.Sender, out var statement))
        {
            return;
        }

        var status = Decide(request, statement, header, out var knownGeneration, out var reason);
        if (status == JoinStatus.DuplicateId)
        {
            WarnHolder(statement);
        }
        else if (reason is not null)
        {
            Refused(statement.Subject, statement.Endpoint, reason);
        }

        var writer = context.Packets.BeginFrame(JoinMessage.MaxPacketSize);
        JoinMessage.Write(
            ref writer,
            MessageKind.JoinReply,
            (ulong)request.Token,
            status,
            knownGeneration,
            context.Versions,
            context.Options.ApplicationVersion,
            status == JoinStatus.Accepted ? Self() : null);
        context.Packets.Reply(ref writer, source, null);
    }

    /// <summary>Handles the reply to a request. Returns true when this node was accepted.</summary>
    public bool OnReply(ReadOnlySpan<byte> body, in PacketHeader header)
    {
        if (!JoinMessage.TryRead(body, out var reply))
        {
            return false;
        }

        if (!_pending.TryGetValue(reply.Token, out var pending))
        {
            OnDeclined(reply, header);
            return false;
        }

        var status = reply.Status;
        var reason = status == JoinStatus.VersionMismatch ? WhyRefused(reply) : null;
        if (status == JoinStatus.Accepted && Mismatch(reply, "the other node") is { } mismatch)
        {
            (status, reason) = (JoinStatus.VersionMismatch, mismatch); // both sides check, and this one refuses
            Decline(reply.Token, pending.Endpoint);
        }
        else if (status == JoinStatus.Accepted)
        {
            if (header.ClusterHash != context.Options.ClusterHash || !reply.TryReadStatement(header.Sender, out var statement))
            {
                return false;
            }

            context.Agree(reply.Versions);
            rules.Apply(statement, header.Sender.Id);
            if (!context.Options.IsClient)
            {
                Present(pending.Endpoint);
            }

            letIn(header.Sender, pending.Endpoint);
        }

        _pending.Remove(reply.Token);
        if (status == JoinStatus.StaleGeneration && reply.Generation < MemberStatement.MaxGeneration)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.GenerationOutdated) { Generation = reply.Generation, Endpoint = pending.Endpoint });
        }

        Complete(reply.Token, pending.Endpoint, status, header.Sender, reason);
        return status == JoinStatus.Accepted;
    }

    private JoinStatus Decide(in JoinMessage request, in MemberStatement statement, in PacketHeader header, out ulong knownGeneration, out string? reason)
    {
        (knownGeneration, reason) = (0, null);
        if (header.ClusterHash != context.Options.ClusterHash)
        {
            reason = "it belongs to another cluster. Give both nodes the same ClusterName and ServiceId, or remove this node's address from its seeds";
            return JoinStatus.ClusterMismatch;
        }

        if (context.Self.State == MemberState.Joining && context.Options.Versions.Intersect(request.Versions) != context.Options.Versions)
        {
            // The newcomer fits this node, but perhaps not the cluster that this node is about to join. To accept it could connect two
            // clusters that cannot merge.
            return JoinStatus.NotReady;
        }

        if (Mismatch(request, "it") is { } mismatch)
        {
            reason = mismatch;
            return JoinStatus.VersionMismatch;
        }

        if (header.Sender.Id == context.Self.Id)
        {
            return header.Sender == context.Self.Instance ? JoinStatus.Self : JoinStatus.DuplicateId;
        }

        if (!context.Table.TryFind(header.Sender.Id, out var known))
        {
            if (statement.IsOfClient || TryAdmit(header.Sender.Id))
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

        // A second address uses the identity while the first process is alive: these are two processes with one identity, not a restart.
        return known.State == MemberState.Alive && known.Endpoint != statement.Endpoint && known.Instance != header.Sender
            ? JoinStatus.DuplicateId
            : JoinStatus.Accepted;
    }

    /// <summary>Reserves a place in the table for the time in which the newcomer has to present itself.</summary>
    private bool TryAdmit(NodeId newcomer)
    {
        var now = context.Now.Ticks;
        foreach (var (id, until) in _admitted)
        {
            if (until <= now || id == newcomer || context.Table.TryFind(id, out _))
            {
                _admitted.Remove(id);
            }
        }

        return context.Table.Room > _admitted.Count && _admitted.TryAdd(newcomer, now + context.Timing.JoinTimeout.Ticks);
    }

    /// <summary>Sends this node's first statement about itself to the host. Other members learn of the node only after it.</summary>
    private void Present(in NodeEndpoint host)
    {
        var writer = context.Packets.BeginFrame();
        Self().Write(ref writer);
        var nothing = default(FactsPosition);
        FactsMessage.Write(ref writer, context.Self, ref nothing);
        context.Packets.Stream(ref writer, host);
    }

    /// <summary>Reports the second process to the one that already uses the identity, because an operator may look for the mistake in either log.</summary>
    private void WarnHolder(in MemberStatement second)
    {
        if (second.Subject.Id == context.Self.Id)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.IdentityConflict) { Subject = second.Subject, Endpoint = second.Endpoint });
        }
        else if (context.Table.TryFind(second.Subject.Id, out var holder))
        {
            var writer = context.Packets.BeginDatagram();
            second.Write(ref writer);
            context.Packets.SendTo(ref writer, holder);
        }
    }

    /// <summary>Gets the reason why this node refuses the other one, or null when the two fit.</summary>
    private string? Mismatch(in JoinMessage other, string who)
    {
        if (context.Versions.Intersect(other.Versions).IsEmpty)
        {
            return Ranges(other);
        }

        return context.Options.AcceptsApplicationVersion?.Invoke(other.ApplicationVersion) == false
            ? $"{who} runs application version '{UntrustedText.Clean(other.ApplicationVersion)}', which AcceptApplicationVersion of this node refuses"
            : null;
    }

    /// <summary>Derives the reason of a refusal from the versions in the reply, which contains no reason.</summary>
    private string WhyRefused(in JoinMessage reply) => context.Versions.Intersect(reply.Versions).IsEmpty
        ? Ranges(reply)
        : $"the other node, with application version '{UntrustedText.Clean(reply.ApplicationVersion)}', does not accept '{UntrustedText.Clean(context.Options.ApplicationVersion)}', the version of this node";

    private string Ranges(in JoinMessage other) =>
        $"the nodes have no protocol version in common: this node with its members reads {context.Versions}, the other one {other.Versions}";

    /// <summary>Tells the host that this node does not join, and why, so that the host frees the reserved place.</summary>
    private void Decline(long token, in NodeEndpoint host)
    {
        var writer = context.Packets.BeginDatagram();
        JoinMessage.Write(
            ref writer, MessageKind.JoinReply, (ulong)token, JoinStatus.VersionMismatch, 0, context.Versions, context.Options.ApplicationVersion, null);
        context.Packets.Stream(ref writer, host);
    }

    /// <summary>Handles the message of an accepted newcomer that does not join.</summary>
    private void OnDeclined(in JoinMessage word, in PacketHeader header)
    {
        if (word.Status == JoinStatus.VersionMismatch && header.ClusterHash == context.Options.ClusterHash && _admitted.Remove(header.Sender.Id))
        {
            Refused(header.Sender, default, $"it withdrew its request to join: {WhyRefused(word)}");
        }
    }

    private void Refused(NodeInstance newcomer, in NodeEndpoint endpoint, string reason) =>
        context.Outbox.Events.Add(new EngineEvent(EngineEventKind.NewcomerRefused) { Subject = newcomer, Endpoint = endpoint, Reason = reason });

    private MemberStatement Self() => context.Self.ToStatement(context.Now.Ticks, history: false);

    private void Complete(long token, in NodeEndpoint endpoint, JoinStatus status, NodeInstance by, string? reason = null) =>
        context.Outbox.Events.Add(new EngineEvent(EngineEventKind.JoinSettled) { Token = token, Endpoint = endpoint, Status = status, Subject = by, Reason = reason });

    private readonly record struct Pending(NodeEndpoint Endpoint, long Deadline);
}
