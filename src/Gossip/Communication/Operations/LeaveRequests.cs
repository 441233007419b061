using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Operations;

/// <summary>Asks other members to leave the cluster, and makes this node leave when it is asked and allows that.</summary>
/// <param name="node">The node.</param>
/// <param name="messages">The node's messaging.</param>
/// <param name="isAllowed">Whether other nodes may make this node leave.</param>
/// <param name="beginLeaving">Makes this node leave, without waiting for it.</param>
internal sealed class LeaveRequests(NodeContext node, MessagingService messages, bool isAllowed, Action beginLeaving)
{
    /// <summary>The reserved message type number for a request to leave. The request and its reply are empty.</summary>
    public const int LeaveMessageType = 39;

    public void Serve() => messages.Handlers.Add(LeaveMessageType, MessageVerb.Request, (context, _) => ValueTask.FromResult(HandleRequest(context)));

    public async Task RequestLeaveAsync(NodeId member, CancellationToken cancellationToken)
    {
        if (node.GetRunningRuntime(nameof(RequestLeaveAsync)).Identity.Instance.Id == member)
        {
            Leave(node.Self);
            return;
        }

        // The rumour that the member has left can overtake the reply.
        var (target, answer) = await messages.AskAsync(member, LeaveMessageType, MessagePayload.Empty, cancellationToken).ConfigureAwait(false);
        if (answer.Outcome != SendOutcome.Handled && node.View.Find(member) is not { State: MemberState.Leaving or MemberState.Left })
        {
            throw answer.ToException(target, LeaveMessageType, OperatorRequests.Options.Timeout);
        }
    }

    private MessagePayload HandleRequest(MessageContext context)
    {
        if (!isAllowed)
        {
            throw new AnswerException(Answer.Refused(
                "the target does not allow other nodes to make it leave. Set its GossipOptions.AllowLeaveRequests, or start an agent with --allow-leave"));
        }

        // A later version may add conditions to the request, which this node would ignore.
        if (context.Payload.Size != 0)
        {
            throw new AnswerException(Answer.Refused("the request is malformed"));
        }

        Leave(context.Sender);
        return MessagePayload.Empty;
    }

    private void Leave(NodeInstance requester)
    {
        GossipLog.LeaveRequested(node.Logger, requester);
        beginLeaving();
    }
}
