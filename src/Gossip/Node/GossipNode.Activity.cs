namespace Gossip;

/// <content>Queries for the current activity of a node.</content>
public sealed partial class GossipNode
{
    /// <summary>The reserved message type number for an activity request.</summary>
    private const int ActivityMessageType = 33;

    private static readonly TimeSpan ActivityTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Gets the current activity of a member or of this node: its messages, handlers, health score and latest probe.</summary>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <returns>The activity. Null if the member did not answer within 2 seconds, or runs a library version that does not support this request.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public async Task<NodeActivity?> GetActivityAsync(NodeId id, CancellationToken cancellationToken = default)
    {
        if (GetRunningRuntime(nameof(GetActivityAsync)).Identity.Instance.Id == id)
        {
            return NodeActivity.Capture(this);
        }

        var (_, answer) = await Messages.SendLibraryRequestAsync(id, ActivityMessageType, MessagePayload.Empty, ActivityTimeout, cancellationToken)
            .ConfigureAwait(false);
        return answer.Outcome == SendOutcome.Handled ? NodeActivity.Read(answer.Reply.Encoded.Span) : null;
    }

    private void AddActivityHandler() =>
        Messages.AddHandler(ActivityMessageType, MessageVerb.Request, (_, _) =>
            ValueTask.FromResult(MessagePayload.FromBytes(NodeActivity.Capture(this).Encode())));
}
