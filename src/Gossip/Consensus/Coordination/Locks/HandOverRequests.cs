using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Asks the leader of an election to hand over, and answers such requests. Members pass a request on to a leader that is their client.</summary>
internal sealed class HandOverRequests(INodeContext node, MessagingService messages, Elections elections, bool isAllowed)
{
    /// <summary>The reserved message type number for a <see cref="HandOverRequest"/>. The reply is one byte: 1 if the term has ended.</summary>
    public const int HandOverMessageType = 40;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    public void Serve() => messages.Handlers.Add(HandOverMessageType, MessageVerb.Request, HandleRequestAsync);

    /// <summary>Ends the current term of an election. Returns its leader, or null if there is none.</summary>
    public async Task<LockHolder?> RequestAsync(Func<Task<LockHolder?>> findLeader, NodeId next, CancellationToken cancellationToken)
    {
        if (await findLeader().ConfigureAwait(false) is not { } leader)
        {
            return null;
        }

        // The voters can name a leader before that node has learned of its election, and before a client is connected to a member again.
        var request = new HandOverRequest(leader.Name, leader.Node.Id, leader.Token, next);
        var stopwatch = ValueStopwatch.StartNew(node.TimeProvider);
        while (true)
        {
            var answers = await AskAsync(request, cancellationToken).ConfigureAwait(false);
            if (answers.Any(HasEnded))
            {
                return leader;
            }

            if ((await findLeader().ConfigureAwait(false))?.Token != leader.Token)
            {
                return leader;
            }

            var refusals = answers.Where(static answer => answer.Outcome == SendOutcome.Refused).ToList();
            if (refusals.Count > 0)
            {
                throw new RequestRefusedException(leader.Node, refusals[0].Error);
            }

            if (stopwatch.Elapsed >= OperatorRequests.Options.Timeout)
            {
                throw new MemberUnreachableException(leader.Node, "the leader did not respond. If it is dead, another node leads once its lease has expired.");
            }

            await Task.Delay(RetryPause, node.TimeProvider, cancellationToken).ConfigureAwait(false);
        }
    }

    private static Answer Reply(bool hasEnded) => new(SendOutcome.Handled, Reply: MessagePayload.FromBytes(new[] { hasEnded ? (byte)1 : (byte)0 }));

    private static bool HasEnded(Answer answer) => answer is { Outcome: SendOutcome.Handled, Reply.Encoded.Span: [1] };

    private async Task<List<Answer>> AskAsync(HandOverRequest request, CancellationToken cancellationToken)
    {
        if (request.Leader == node.Self.Id)
        {
            return [HandOver(request, node.Self)];
        }

        var payload = MessagePayload.FromBytes(WireEncoding.Encode(request, HandOverRequest.Write));
        if (node.View.Find(request.Leader) is not null || node.Clients.Find(request.Leader) is not null)
        {
            return [(await messages.AskAsync(request.Leader, HandOverMessageType, payload, cancellationToken).ConfigureAwait(false)).Answer];
        }

        // The leader is a client of some member. Once it has answered, a silent member no longer matters.
        var members = node.View.Present.Where(static member => !member.IsLocal);
        var asking = members.Select(member => messages.AskAsync(member.Id, HandOverMessageType, payload, cancellationToken)).ToList();
        List<Answer> answers = [];
        while (asking.Count > 0 && !answers.Exists(HasEnded))
        {
            var first = await Task.WhenAny(asking).ConfigureAwait(false);
            asking.Remove(first);
            answers.Add((await first.ConfigureAwait(false)).Answer);
        }

        return answers;
    }

    private async ValueTask<MessagePayload> HandleRequestAsync(MessageContext context, CancellationToken cancellationToken)
    {
        var answer = Reply(hasEnded: false);
        if (!HandOverRequest.TryRead(context.Payload.Encoded.Span, out var request))
        {
            answer = Answer.Refused("the request is malformed");
        }
        else if (request.Leader == node.Self.Id)
        {
            answer = isAllowed ? HandOver(request, context.Sender) : Answer.Refused(
                "the leader does not allow other nodes to end its leadership. "
                    + "Set its GossipOptions.AllowUpdates, or start `gossip leader` with --allow-changes");
        }
        else if (node.SpreadsMetadata && node.Clients.Find(request.Leader) is not null)
        {
            var payload = MessagePayload.FromBytes(WireEncoding.Encode(request, HandOverRequest.Write));
            var (_, forwarded) = await messages.AskAsync(request.Leader, HandOverMessageType, payload, cancellationToken).ConfigureAwait(false);
            if (forwarded.Outcome is SendOutcome.Handled or SendOutcome.Refused)
            {
                answer = forwarded;
            }
        }

        return answer.Outcome == SendOutcome.Handled ? answer.Reply : throw new AnswerException(answer);
    }

    private Answer HandOver(HandOverRequest request, NodeInstance requester) => elections.IsCandidate(request.Name)
        ? Reply(elections.EndTerm(request.Name, request.Token, request.Next, requester))
        : Answer.Refused("the target holds this name as a lock, and not as the leader of an election. Only its holder can release a lock");
}

/// <summary>Asks the leader of an election to end its term.</summary>
/// <param name="Name">The name of the election.</param>
/// <param name="Leader">The leader: the receiver, or one of its clients.</param>
/// <param name="Token">The fencing token of the term, so that a late or repeated request does not end the next term.</param>
/// <param name="Next">The node that leads next, if it is waiting.</param>
[WireMessage]
internal readonly partial record struct HandOverRequest(
    [Field(1, MaxBytes = CoordinationLimits.MaxNameBytes)] string Name,
    [Field(2)] NodeId Leader,
    [Field(3)] long Token,
    [Field(4, IsOptional = true)] NodeId Next);
