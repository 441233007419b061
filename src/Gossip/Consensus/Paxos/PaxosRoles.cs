using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Connects the node's three roles in CASPaxos to the messages that it receives and sends. Pure (no I/O or clocks). A write takes these steps:
/// <list type="number">
/// <item>The <see cref="RegisterClient"/> sends a change to the <see cref="Proposer"/> of some node: <see cref="OnProposals"/>.</item>
/// <item>That proposer sends <see cref="Prepare"/>, unless it already leads, and then <see cref="Accept"/>: <see cref="TryHandleRequest"/>.</item>
/// <item>Each <see cref="Acceptor"/> replies once its vote is durable (see <see cref="DurableReply"/>): <see cref="OnVote"/>.</item>
/// <item>The votes of a majority commit the change, and the proposer answers the client: <see cref="OnAnswer"/>.</item>
/// </list>
/// </summary>
/// <param name="context">The engine's shared state.</param>
/// <param name="gate">Guards the acceptor.</param>
/// <param name="follower">Keeps the proposer and the client in the current epoch.</param>
/// <param name="nodeOfSlot">Gets the node behind a voter of epoch 0. Those voters are slots of a <see cref="BootstrapList"/>, and name no node.</param>
internal sealed class PaxosRoles(PaxosContext context, AcceptorGate gate, EpochFollower follower, Func<AcceptorId, NodeId> nodeOfSlot)
{
    public ProposalHandler Proposals { get; } = new(context.Proposer, context.Setup.ProposerTiming, context.Setup.Answerer);

    public Instant NextDeadline => Instant.Min(context.Proposer.NextDeadline, context.Client.NextDeadline);

    /// <summary>Passes changes to the proposer, which decides them in one round.</summary>
    public void OnProposals(Instant now, ReadOnlySpan<Proposal> proposals)
    {
        context.Proposer.HoldRound();
        foreach (var proposal in proposals)
        {
            if ((RedirectWhilePatient(proposal) ?? Proposals.Submit(now, proposal)) is { } refusal)
            {
                context.Outbox.Answers.Add(refusal);
            }
        }

        context.Proposer.ReleaseRound();
    }

    /// <inheritdoc cref="AcceptorGate.TryHandle"/>
    public bool TryHandleRequest(Instant now, NodeInstance from, AcceptorRequest request) => gate.TryHandle(now, from, request);

    /// <summary>Whether a node may reply for an acceptor: for its own, or for the bootstrap slot that is assigned to that node.</summary>
    public bool MayReplyFor(NodeId node, AcceptorId acceptor) => !node.IsNone && (acceptor.Node == node || nodeOfSlot(acceptor) == node);

    /// <summary>Passes an acceptor's promise, acceptance or refusal to the proposer.</summary>
    public void OnVote(Instant now, AcceptorReply reply) => context.Proposer.OnReply(now, reply);

    public void OnAnswer(Instant now, NodeId from, ProposalAnswer answer)
    {
        if (answer.Status == ProposalStatus.NotLeader)
        {
            context.Proposer.OnRedirect(from, answer.Leader);
        }

        context.Client.OnAnswer(now, from, answer);
    }

    /// <summary>Tells the proposer that a node is fetching a large state, which delays that node's vote.</summary>
    public void OnFetching(Instant now, NodeId node)
    {
        if (context.Peers.GetValueOrDefault(node)?.Announcement is { } announcement)
        {
            context.Proposer.OnFetching(now, new AcceptorId(node, announcement.ReplicaId));
        }
    }

    public void OnUnreachable(Instant now, NodeId node, bool hasOnlyClosed)
    {
        context.Proposer.OnUnreachable(now, node);
        context.Proposer.OnLinkEmpty(now, node);
        context.Client.OnUnreachable(now, node, hasOnlyClosed);
    }

    public void OnConnectionReplaced(Instant now, NodeId node)
    {
        context.Proposer.OnLinkEmpty(now, node);
        context.Client.OnConnectionReplaced(now, node);
    }

    public void OnTick(Instant now)
    {
        if (now >= context.Proposer.NextDeadline)
        {
            context.Proposer.OnTick(now);
        }

        if (now >= context.Client.NextDeadline)
        {
            context.Client.OnTick(now);
        }
    }

    /// <summary>Moves the output of the proposer and of the client to the engine's outbox.</summary>
    public void Flush(Instant now)
    {
        follower.Synchronize(now);

        // The proposer's output can reveal a new epoch, and a proposer that enters an epoch can have more output.
        while (HasOutput(context.ProposerOutbox))
        {
            FlushProposer(now, context.ProposerOutbox);
            follower.Synchronize(now);
        }

        FlushClient(context.ClientOutbox);
        context.Client.TrimKnown(context.IsStandby);
    }

    private static bool HasOutput(ProposerOutbox output) => output.Requests.Count + output.Outcomes.Count + output.Lost.Count + output.Reconfigured.Count > 0;

    /// <summary>
    /// A voter sees no rounds during an outage, so its proposer would bid for the first change that arrives afterwards. While this node's own changes still
    /// wait for the coordinator, other changes go there too.
    /// </summary>
    private ProposalAnswer? RedirectWhilePatient(Proposal proposal)
    {
        var leader = context.Proposer.Leader;
        var wouldBid = context.Proposer is { IsLeading: false, AwaitsVotes: false } && leader.Id != context.Setup.Self.Id;
        return wouldBid && !proposal.TakeOver && context.IsPeerPresent(leader.Id) && context.Client.IsPatientWith(leader.Id)
            ? new ProposalAnswer(proposal.Change.Id, ProposalStatus.NotLeader, Leader: leader)
            : null;
    }

    private void FlushProposer(Instant now, ProposerOutbox output)
    {
        Send(output.Requests);
        foreach (var outcome in output.Outcomes)
        {
            context.Outbox.Answers.Add(Proposals.CreateAnswer(outcome, now));
        }

        foreach (var lost in output.Lost)
        {
            context.Selection.OnLost(lost);
            follower.FollowLostRegister(now, lost);
        }

        foreach (var (voters, succeeded) in output.Reconfigured)
        {
            var kind = succeeded ? PaxosEventKind.Reconfigured : PaxosEventKind.ReconfigurationFailed;
            context.Report(kind, AcceptorId.Describe(voters));
        }

        output.Clear();
    }

    private void FlushClient(ClientOutbox output)
    {
        Send(output.Requests);
        if (!context.IsBarred)
        {
            context.Outbox.Proposals.AddRange(output.Proposals);
        }

        output.Results.RemoveAll(static result => result.Ticket == CoordinatorTakeover.InternalTicket);
        context.Outbox.Results.AddRange(output.Results);
        output.Clear();
    }

    private void Send(List<AcceptorRequest> requests)
    {
        foreach (var request in requests)
        {
            // A stage request goes to a voter of the next epoch, which is never a slot.
            var isForSlot = request.Register.Epoch == 0 && request is not StageRequest;
            var node = isForSlot ? nodeOfSlot(request.To) : request.To.Node;
            if (!node.IsNone)
            {
                context.Outbox.Requests.Add((node, request));
            }
        }
    }
}
