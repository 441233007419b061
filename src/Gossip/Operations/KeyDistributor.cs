using Gossip.Engine;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Security;
using Microsoft.Extensions.Logging;

namespace Gossip.Operations;

/// <summary>
/// Sends encryption key changes to other members, and handles the key changes that they send. These are internal requests of the library, so middleware and
/// hooks never see their content.
/// </summary>
internal sealed class KeyDistributor : IKeyCluster
{
    /// <summary>The reserved message type number for a key change. The reply is a <see cref="KeyReport"/>.</summary>
    public const int KeyChangeMessageType = 32;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly GossipNode _node;
    private readonly bool _allowsChanges;
    private readonly ILogger _logger;

    public KeyDistributor(GossipNode node, bool allowsChanges, ILogger logger)
    {
        (_node, _allowsChanges, _logger) = (node, allowsChanges, logger);
        node.Messages.AddHandler(KeyChangeMessageType, MessageVerb.Request, (context, _) => ValueTask.FromResult(HandleRequest(context)));
    }

    public NodeInstance Self => _node.Instance;

    public IReadOnlyList<NodeInstance> Members =>
        [.. _node.View.Members.Where(member => member is { IsPresent: true, IsLocal: false }).Select(member => member.Instance)];

    public async Task<(KeyReport? Report, GossipException? Error)> SendRequestAsync(
        NodeInstance member, KeyRequest request, CancellationToken cancellationToken)
    {
        if (_node.View.Find(member.Id) is { } known && known.Instance == member && !known.Features.Contains(FeatureNames.KeyChanges, StringComparer.Ordinal))
        {
            return (null, CreateUnsupportedException(member));
        }

        var (target, answer) = await _node.Messages.SendLibraryRequestAsync(
            member.Id, KeyChangeMessageType, MessagePayload.FromBytes(request.Encode()), Timeout, cancellationToken).ConfigureAwait(false);
        return answer.Outcome switch
        {
            SendOutcome.Handled when KeyReport.Read(answer.Reply.Encoded.Span) is { } report => (report, null),
            SendOutcome.Handled or SendOutcome.NoHandler => (null, CreateUnsupportedException(target)),
            SendOutcome.TimedOut => (null, new RequestTimeoutException(target, Timeout)),
            SendOutcome.Unreachable or SendOutcome.Left => (null, new MemberUnreachableException(target, answer.Error)),
            _ => (null, new GossipKeyException($"{target} refused: {answer.Error}")),
        };
    }

    private static GossipKeyException CreateUnsupportedException(NodeInstance member) =>
        new($"{member} does not support key changes. Upgrade its version of the library.");

    private MessagePayload HandleRequest(MessageContext context)
    {
        // A node without keys cannot authenticate the sender, and any key in the request has travelled in plaintext.
        if (_node.Keys.Primary is null)
        {
            throw new AnswerException(Answer.Refused("it has no EncryptionKeys, so the request arrived in plaintext"));
        }

        if (!KeyRequest.TryRead(context.Payload.Encoded.Span, out var order, out var obstacle))
        {
            throw new AnswerException(Answer.Refused("the key change is malformed"));
        }

        var report = _node.Keys.Execute(order, obstacle, _allowsChanges, out var refusal);
        if (order.Action != KeyAction.List)
        {
            var key = RingKey.FormatId(RingKey.IdOf(order.Fingerprint));
            if (refusal is null)
            {
                GossipLog.KeysChanged(_logger, context.Sender, order.Action, key, _node.Keys);
            }
            else
            {
                GossipLog.KeyChangeRefused(_logger, context.Sender, order.Action, key, refusal);
            }
        }

        return MessagePayload.FromBytes(report);
    }
}
