using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Operations;

/// <summary>Removes a dead member from all views. A client does not gossip, so it asks the members to do that.</summary>
internal sealed class RemovalRequests(NodeContext node, MessagingService messages, bool isAllowed)
{
    /// <summary>The reserved message type number for forgetting a member. The payload is its id, and the reply is one byte: 1 if it was gone.</summary>
    public const int ForgetMessageType = 38;

    public void Serve() => messages.Handlers.Add(ForgetMessageType, MessageVerb.Request, HandleRequestAsync);

    public async Task<bool> ForgetAsync(NodeId id, CancellationToken cancellationToken)
    {
        node.GetRunningRuntime(nameof(ForgetAsync));
        var isForgotten = await ForgetLocallyAsync(id, cancellationToken).ConfigureAwait(false);
        try
        {
            if (isForgotten && !node.SpreadsMetadata)
            {
                await AskMembersAsync(id, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (RequestException e)
        {
            GossipLog.ForgottenLocally(node.Logger, id.DisplayName, e.Message);
        }

        return isForgotten;
    }

    public async Task<bool> RequestForgetAsync(NodeId id, CancellationToken cancellationToken)
    {
        node.GetRunningRuntime(nameof(RequestForgetAsync));
        if (node.SpreadsMetadata)
        {
            return await ForgetLocallyAsync(id, cancellationToken).ConfigureAwait(false);
        }

        if (node.View.Find(id) is not { IsPresent: false } || !await AskMembersAsync(id, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        await ForgetLocallyAsync(id, cancellationToken).ConfigureAwait(false);
        return true;
    }

    private async Task<bool> AskMembersAsync(NodeId id, CancellationToken cancellationToken)
    {
        var answers = await messages.AskMembersAsync(node.View, ForgetMessageType, MessagePayload.FromBytes(id.ToArray()), cancellationToken)
            .ConfigureAwait(false);
        if (!answers.Any(static member => member.Answer.Outcome == SendOutcome.Handled))
        {
            // A refusal comes first, because it names the remedy.
            throw answers.OrderBy(static member => member.Answer.Outcome != SendOutcome.Refused).ToList() is [var (target, answer), ..]
                ? answer.ToException(target, ForgetMessageType, OperatorRequests.Options.Timeout)
                : new MemberUnreachableException("No member can be reached. A client needs one in order to remove a dead member.");
        }

        return answers.Any(static member => member.Answer.Outcome == SendOutcome.Handled && member.Answer.Reply.Encoded.Span is [1]);
    }

    private Task<bool> ForgetLocallyAsync(NodeId id, CancellationToken cancellationToken) =>
        node.Runtime.Pump.CallAsync((engine, now) => engine.Forget(now, id), cancellationToken);

    private async ValueTask<MessagePayload> HandleRequestAsync(MessageContext context, CancellationToken cancellationToken)
    {
        if (!isAllowed)
        {
            throw new AnswerException(Answer.Refused(
                "the member does not allow other nodes to remove dead members. "
                    + "Set GossipOptions.AllowUpdates on one member, or run `gossip agent --allow-changes`"));
        }

        if (context.Payload.Size != NodeId.Size)
        {
            throw new AnswerException(Answer.Refused("the request is malformed"));
        }

        var isForgotten = await ForgetLocallyAsync(NodeId.Read(context.Payload.Encoded.Span), cancellationToken).ConfigureAwait(false);
        return MessagePayload.FromBytes(new[] { isForgotten ? (byte)1 : (byte)0 });
    }
}
