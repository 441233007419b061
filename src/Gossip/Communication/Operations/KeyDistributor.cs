using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Security;

namespace Gossip.Operations;

/// <summary>
/// Sends encryption key changes to other members, and handles the key changes that they send. These are internal requests of the library, so middleware and
/// hooks never see their content.
/// </summary>
internal sealed class KeyDistributor(INodeContext node, MessagingService messages) : IKeyCluster
{
    /// <summary>The reserved message type number for a key change. The reply is a <see cref="KeyReport"/>.</summary>
    public const int KeyChangeMessageType = 32;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public NodeInstance Self => node.Self;

    public IReadOnlyList<NodeInstance> Members =>
        [.. node.View.Members.Where(member => member is { IsPresent: true, IsLocal: false }).Select(member => member.Instance)];

    /// <summary>Refuses a request on a node without keys, which can neither authenticate the sender nor encrypt a key.</summary>
    public static void RefusePlaintext(GossipKeys keys)
    {
        if (keys.Primary is null)
        {
            throw new AnswerException(Answer.Refused("it has no EncryptionKeys, so the request arrived in plaintext"));
        }
    }

    /// <summary>Lets other members list the keys, and change them if that is allowed.</summary>
    public void Serve(GossipKeys keys, bool allowsChanges)
    {
        messages.Handlers.Add(KeyChangeMessageType, MessageVerb.Request, (context, _) => ValueTask.FromResult(HandleRequest(context, keys, allowsChanges)));
        new ClientKeys(node, messages, this).Serve(keys, allowsChanges);
    }

    public Task<MemberKeys[]> SendToClientsAsync(KeyRequest request, CancellationToken cancellationToken) =>
        new ClientKeys(node, messages, this).SendAsync(request, cancellationToken);

    public async Task<(KeyReport? Report, GossipException? Error)> SendRequestAsync(
        NodeInstance member, KeyRequest request, CancellationToken cancellationToken)
    {
        var (target, answer) = await messages.SendLibraryRequestAsync(
            member.Id, KeyChangeMessageType, MessagePayload.FromBytes(request.Encode()), Timeout, cancellationToken).ConfigureAwait(false);
        return answer.Outcome switch
        {
            SendOutcome.Handled when KeyReport.Read(answer.Reply.Encoded.Span) is { } report => (report, null),
            SendOutcome.Handled => (null, new GossipKeyException($"{target} gave an unreadable answer. Repeat the call.")),
            SendOutcome.TimedOut => (null, new RequestTimeoutException(target, Timeout)),
            SendOutcome.Unreachable or SendOutcome.Left => (null, new MemberUnreachableException(target, answer.Error)),
            _ => (null, new GossipKeyException($"{target} refused: {answer.Error}")),
        };
    }

    private MessagePayload HandleRequest(MessageContext context, GossipKeys keys, bool allowsChanges)
    {
        RefusePlaintext(keys);
        if (!KeyRequest.TryRead(context.Payload.Encoded.Span, out var order, out var problem))
        {
            throw new AnswerException(Answer.Refused("the key change is malformed"));
        }

        var report = keys.Execute(order, problem, allowsChanges, out var refusal);
        if (order.Action != KeyAction.List)
        {
            var key = RingKey.FormatId(RingKey.IdOf(order.Fingerprint));
            if (refusal is null)
            {
                GossipLog.KeysChanged(node.Logger, context.Sender, order.Action, key, keys);
            }
            else
            {
                GossipLog.KeyChangeRefused(node.Logger, context.Sender, order.Action, key, refusal);
            }
        }

        return MessagePayload.FromBytes(report);
    }
}
