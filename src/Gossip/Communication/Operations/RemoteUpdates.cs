using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Operations;

/// <summary>Asks other members to change their tags and metadata, and makes the changes that they ask for.</summary>
internal sealed class RemoteUpdates(NodeContext node, MessagingService messages)
{
    /// <summary>The reserved message type number for a request to change another node's tags and metadata.</summary>
    private const int UpdateMessageType = 35;

    private static readonly RequestOptions RemoteUpdateOptions = new() { Timeout = TimeSpan.FromSeconds(5) };

    public async Task UpdateAsync(NodeId member, NodeUpdate update, CancellationToken cancellationToken)
    {
        var runtime = node.GetRunningRuntime(nameof(UpdateAsync));
        if (member == runtime.Identity.Instance.Id)
        {
            await runtime.ChangeMetadataAsync(update.Changes, cancellationToken).ConfigureAwait(false);
            return;
        }

        await messages.Sender.Requests.RequestReplyAsync(
            member, UpdateMessageType, MessagePayload.FromBytes(update.Encode()), RemoteUpdateOptions, cancellationToken).ConfigureAwait(false);
    }

    public void Serve(bool allowsUpdates, int maxBytes) => messages.Handlers.Add(UpdateMessageType, MessageVerb.Request, async (context, cancellationToken) =>
    {
        await ApplyRemoteUpdateAsync(context.Payload.Encoded, allowsUpdates, maxBytes, cancellationToken).ConfigureAwait(false);
        return MessagePayload.Empty;
    });

    private async Task ApplyRemoteUpdateAsync(ReadOnlyMemory<byte> encoded, bool allowsUpdates, int maxBytes, CancellationToken cancellationToken)
    {
        if (!allowsUpdates)
        {
            throw Refused(
                "the target does not allow other nodes to change its tags and metadata. Set its GossipOptions.AllowUpdates, or call UpdateAsync on the target");
        }

        if (NodeUpdate.Read(encoded.Span, maxBytes) is not { } update)
        {
            throw Refused("the change is malformed, or larger than the target's MaxMetadataBytes allows");
        }

        try
        {
            await node.GetRunningRuntime(nameof(UpdateAsync)).ChangeMetadataAsync(update.Changes, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is MetadataLimitException or ArgumentException)
        {
            throw Refused(e.Message);
        }

        static AnswerException Refused(string reason) => new(Answer.Refused(reason));
    }
}
