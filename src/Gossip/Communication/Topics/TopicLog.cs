using Microsoft.Extensions.Logging;

namespace Gossip.Topics;

internal static partial class TopicLog
{
    [LoggerMessage(450, LogLevel.Warning, "The handler of the subscription to '{Pattern}' threw an exception for a publication to '{Topic}' from {Sender}.")]
    public static partial void SubscriptionFailed(this ILogger logger, string pattern, string topic, NodeInstance sender, Exception exception);

    [LoggerMessage(
        451,
        LogLevel.Warning,
        "The subscription to '{Pattern}' was withdrawn, because {Count} of the members did not answer within {Timeout}, including {Member}. "
            + "Subscribe again. If members are slow, raise SubscribeOptions.Timeout.")]
    public static partial void SubscriptionWithdrawn(this ILogger logger, string pattern, int count, TimeSpan timeout, NodeInstance member);

    [LoggerMessage(452, LogLevel.Debug, "Could not get the subscriptions of {Member} ({Outcome}: {Problem}). The request will be retried.")]
    public static partial void FetchFailed(this ILogger logger, NodeInstance member, SendOutcome outcome, string? problem);

    [LoggerMessage(453, LogLevel.Debug, "Malformed subscriptions from {Sender} were refused.")]
    public static partial void MalformedInterests(this ILogger logger, NodeInstance sender);

    [LoggerMessage(
        454,
        LogLevel.Error,
        "An internal error interrupted the exchange of topic subscriptions, so publications may miss subscribers. "
            + "Please report the error, and restart the node if it recurs.")]
    public static partial void FollowingFailed(this ILogger logger, Exception exception);

    [LoggerMessage(
        455, LogLevel.Information, "Member {Member} failed to subscribe on behalf of this client ({Outcome}: {Problem}). The client will try another member.")]
    public static partial void ProxyLost(this ILogger logger, NodeInstance member, SendOutcome outcome, string? problem);
}
