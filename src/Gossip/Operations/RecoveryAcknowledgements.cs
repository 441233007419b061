using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Operations;

/// <summary>Ends the warning of all members that a recovered store may lack writes. It needs no option, because any node may also recover the store.</summary>
/// <param name="node">The node.</param>
/// <param name="messages">The node's messaging.</param>
/// <param name="clear">Ends this node's warning, and returns whether there was one.</param>
internal sealed class RecoveryAcknowledgements(NodeContext node, MessagingService messages, Func<bool> clear)
{
    /// <summary>The reserved message type number. The request is empty, and the reply is one byte: 1 if the member had the warning.</summary>
    private const int MessageType = 43;

    public void Serve() => messages.Handlers.Add(MessageType, MessageVerb.Request, (context, _) => ValueTask.FromResult(HandleRequest(context)));

    public async Task<int> AcknowledgeRecoveryAsync(CancellationToken cancellationToken)
    {
        node.GetRunningRuntime(nameof(AcknowledgeRecoveryAsync));
        var others = node.View.Present.Where(static member => !member.IsLocal);
        var answers = await Task.WhenAll(others.Select(member => AskAsync(member.Id, cancellationToken))).ConfigureAwait(false);
        if (answers.Length == 0 && !node.SpreadsMetadata)
        {
            throw new MemberUnreachableException("No member can be reached, so nothing was acknowledged. Check the seeds and the key.");
        }

        var count = clear() ? 1 : 0;
        foreach (var (member, answer) in answers)
        {
            // A member before 0.10 has neither the handler nor the warning.
            if (answer.Outcome is not (SendOutcome.Handled or SendOutcome.NoHandler))
            {
                throw answer.ToException(member, MessageType, OperatorRequests.Options.Timeout);
            }

            count += answer.Reply.Encoded.Span is [1] ? 1 : 0;
        }

        return count;
    }

    private async Task<(NodeInstance Target, Answer Answer)> AskAsync(NodeId member, CancellationToken cancellationToken) =>
        await messages.Sender.Requests
            .RequestAsync(member, MessageType, MessagePayload.Empty, OperatorRequests.Options, cancellationToken).ConfigureAwait(false);

    private MessagePayload HandleRequest(MessageContext context)
    {
        // A later version may add conditions to the request, which this node would ignore.
        if (context.Payload.Size != 0)
        {
            throw new AnswerException(Answer.Refused("the request is malformed"));
        }

        try
        {
            return MessagePayload.FromBytes(new[] { clear() ? (byte)1 : (byte)0 });
        }
        catch (GossipException e)
        {
            throw new AnswerException(Answer.Refused(e.Message));
        }
    }
}
