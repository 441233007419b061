using Gossip.Messaging;

namespace Gossip.Topics;

/// <summary>
/// What both sides of a request to a topic agree on. A handler is announced as a subscription in a reserved queue group, under a reserved first level. So nodes
/// of all versions spread it like any other subscription, and no publication matches it.
/// </summary>
internal static class TopicRequests
{
    public const string Group = "$request";

    private const string Prefix = Group + ".";

    /// <summary>Gets the announced form of a topic or pattern that is known to be valid. The result may be too long.</summary>
    public static string Announced(string text) => Prefix + text;

    /// <summary>Gets a subscription as its user made it, from its announced form.</summary>
    public static SubscriptionInfo Describe(Interest interest) => interest.Group == Group && interest.Pattern.StartsWith(Prefix, StringComparison.Ordinal)
        ? new(interest.Pattern[Prefix.Length..], QueueGroup: null, HandlesRequests: true)
        : new(interest.Pattern, interest.Group, HandlesRequests: false);

    /// <summary>Gets the announced form of a topic or pattern.</summary>
    /// <exception cref="TopicException">The text is not valid, or leaves no room for the reserved level.</exception>
    public static string Checked(string text, bool isPattern)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (TopicSyntax.FindError(text, isPattern, out var position) is { } error)
        {
            throw new TopicException(text, position, error, isPattern);
        }

        var announced = Announced(text);
        if (TopicSyntax.FindError(announced, isPattern, out _) is not null)
        {
            throw new TopicException(
                $"'{text}' is too long for requests. Use at most {TopicLimits.MaxTopicBytes - Prefix.Length} bytes and {TopicLimits.MaxLevels - 1} levels.");
        }

        return announced;
    }

    /// <summary>Whether an answer shows that no handler began the request.</summary>
    public static bool IsNotBegun(in Answer answer) => answer.Outcome switch
    {
        SendOutcome.NoHandler or SendOutcome.Unreachable => true,
        SendOutcome.Refused => answer.Reason == FailureReason.ClientUnreachable || answer.Reason.IsBeforeHandling(),
        _ => false,
    };
}

/// <summary>The handler of the requests to a pattern.</summary>
internal sealed class RequestConsumer(string pattern, MessageHandler run, HandlerOptions options) : TopicConsumer(
    pattern,
    (context, token) => context.Verb == MessageVerb.Request
        ? run(context, token)
        : throw new AnswerException(new Answer(SendOutcome.NoHandler, $"topics that begin with {TopicRequests.Group} are reserved")),
    options);
