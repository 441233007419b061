namespace Gossip.Messaging;

/// <summary>Sends the library's requests that change other nodes. A refusal is final, so none of them is repeated.</summary>
internal static class OperatorRequests
{
    public static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(5) };

    /// <summary>Asks one node. A node without a handler for the request runs an earlier release, and its answer becomes a refusal that says so.</summary>
    public static async Task<(NodeInstance Target, Answer Answer)> AskAsync(
        this MessagingService messages, NodeId to, int type, MessagePayload payload, CancellationToken cancellationToken)
    {
        var (target, answer) = await messages.Sender.Requests.RequestAsync(to, type, payload, Options, cancellationToken).ConfigureAwait(false);
        return (target, answer.Outcome == SendOutcome.NoHandler
            ? Answer.Refused("the target's version of the library does not support this request. Upgrade that node")
            : answer);
    }

    /// <summary>Asks all other present members at once.</summary>
    public static Task<(NodeInstance Target, Answer Answer)[]> AskMembersAsync(
        this MessagingService messages, ClusterView view, int type, MessagePayload payload, CancellationToken cancellationToken) =>
        Task.WhenAll(view.Present.Where(static member => !member.IsLocal).Select(member => messages.AskAsync(member.Id, type, payload, cancellationToken)));
}
