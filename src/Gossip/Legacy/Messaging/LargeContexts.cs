using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// Keeps a large context from nodes before version 0.6. They count the <see cref="ContextHeader"/> among the other headers, and drop a message that exceeds
/// those limits without an answer.
/// </summary>
internal static class LargeContexts
{
    public static Answer Refusal => Answer.Refused(
        "the node runs a version before 0.6, which accepts a RequestContext only up to about 3 KB: upgrade that node, or make the context smaller");

    /// <summary>Whether headers exceed the limits of nodes before version 0.6.</summary>
    public static bool IsLarge(IReadOnlyDictionary<string, string>? headers) =>
        headers is not null && (headers.Count > MessageLimits.MaxHeaders || MessageLimits.HeaderBytes(headers) > MessageLimits.MaxHeaderBytes);

    public static bool AreReadByAll(ClusterView view) => view.Present.All(static member => member.Capabilities.TakesLargeContexts);

    /// <summary>Whether a recipient would drop a message with these headers.</summary>
    public static bool IsTooLargeFor(in Target.Recipient recipient, IReadOnlyDictionary<string, string>? headers, INodeContext host)
    {
        if (headers is null || !recipient.IsPresent)
        {
            return false;
        }

        if (recipient.Member is { } member)
        {
            return !member.Capabilities.TakesLargeContexts && IsLarge(headers);
        }

        // A client's first request can arrive before its features, and the handler's message to that client must not fail.
        return IsLarge(headers)
            && host.ClientDirectory.Current.ContainsKey(recipient.Instance.Id)
            && !host.ClientDirectory.CapabilitiesOf(recipient.Instance).TakesLargeContexts;
    }
}
