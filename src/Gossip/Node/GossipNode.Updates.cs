using Gossip.Messaging;

namespace Gossip;

/// <content>Remote updates of other nodes' tags and metadata.</content>
public sealed partial class GossipNode
{
    /// <summary>The reserved message type number for a request to change another node's tags and metadata.</summary>
    private const int UpdateMessageType = 35;

    private static readonly RequestOptions RemoteUpdateOptions = new() { Timeout = TimeSpan.FromSeconds(5) };

    /// <summary>Atomically changes the tags and metadata of any member that allows it (see <see cref="GossipOptions.AllowUpdates"/>).</summary>
    /// <param name="member">The member to change. This node can always change itself.</param>
    /// <param name="change">A delegate that specifies the changes.</param>
    /// <param name="cancellationToken">Cancels the wait. The member may still make the change.</param>
    /// <returns>A task that completes when the member has made the change. Other nodes receive it soon after.</returns>
    /// <exception cref="RequestException">
    /// The member does not allow updates or did not answer, or the change would exceed one of the member's limits.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public async Task UpdateAsync(NodeId member, Action<NodeUpdate> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        var update = new NodeUpdate();
        change(update);
        var runtime = GetRunningRuntime(nameof(UpdateAsync));
        if (member == runtime.Identity.Instance.Id)
        {
            await runtime.UpdateAsync(update, cancellationToken).ConfigureAwait(false);
            return;
        }

        try
        {
            await Messages.RequestWithoutMiddlewareAsync(
                member, UpdateMessageType, MessagePayload.FromBytes(update.Encode()), RemoteUpdateOptions, cancellationToken).ConfigureAwait(false);
        }
        catch (NoHandlerException e)
        {
            throw new RequestRefusedException(e.Target, "the target's version of the library does not support remote updates. Upgrade that node");
        }
    }

    private void AddUpdateHandler() => Messages.AddHandler(UpdateMessageType, MessageVerb.Request, async (context, cancellationToken) =>
    {
        await ApplyRemoteUpdateAsync(context.Payload.Encoded, cancellationToken).ConfigureAwait(false);
        return MessagePayload.Empty;
    });

    private async Task ApplyRemoteUpdateAsync(ReadOnlyMemory<byte> encoded, CancellationToken cancellationToken)
    {
        if (!_options.AllowUpdates)
        {
            throw Refused("the target lets no other node change its tags and metadata. Set its GossipOptions.AllowUpdates, or call UpdateAsync on the target");
        }

        if (NodeUpdate.Read(encoded.Span, _options.MaxMetadataBytes) is not { } update)
        {
            throw Refused("the change is malformed, or larger than the target's MaxMetadataBytes allows");
        }

        try
        {
            await GetRunningRuntime(nameof(UpdateAsync)).UpdateAsync(update, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is MetadataLimitException or ArgumentException)
        {
            throw Refused(e.Message);
        }

        static AnswerException Refused(string reason) => new(Answer.Refused(reason));
    }
}
