using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip;

/// <summary>
/// Thrown when a new subscription would exceed the node's limit, <see cref="GossipTopics.MaxSubscriptions"/>. The subscription is not added.
/// </summary>
public sealed class SubscriptionLimitException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public SubscriptionLimitException(string message)
        : base(message)
    {
    }
}

/// <summary>Thrown when some members did not confirm a subscription in time. The subscription was withdrawn.</summary>
public sealed class SubscribeException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public SubscribeException(string pattern, TimeSpan timeout, ImmutableArray<NodeInstance> unanswered)
        : base($"The subscription to '{pattern}' was withdrawn, because {unanswered.Length} of the members did not answer within {timeout}: "
            + $"{string.Join(", ", unanswered)}. Subscribe again. If these members are slow, raise SubscribeOptions.Timeout.") =>
        Unanswered = unanswered;

    /// <summary>Creates the exception for a client when no member agreed to subscribe on its behalf.</summary>
    internal SubscribeException(string pattern, ImmutableArray<NodeInstance> unanswered, string refusal)
        : base($"The subscription to '{pattern}' was withdrawn, because no member agreed to subscribe on behalf of this client. {refusal}") =>
        Unanswered = unanswered;

    /// <summary>
    /// The alive members that did not confirm the subscription. On a client, this is the one member that was asked to subscribe on the client's
    /// behalf, or a default value (generation 0) if no member was available.
    /// </summary>
    public ImmutableArray<NodeInstance> Unanswered
    {
        get => [.. ExceptionText.Split(Get("")).Select(ExceptionText.ToInstance)];
        private init => Set(ExceptionText.Join(value.Select(ExceptionText.Of)));
    }
}

/// <summary>Thrown when a request to a topic has no handler. The request was not handled.</summary>
public sealed class NoSubscriberException : RequestException
{
    /// <summary>Creates the exception.</summary>
    public NoSubscriberException(string topic)
        : base(default, $"No node answers requests to '{topic}'. Call Topics.HandleRequestAsync with a matching pattern, and wait for it to complete.") =>
        Topic = topic;

    /// <summary>The topic of the request.</summary>
    public string Topic { get => Get(""); private init => Set(value); }
}
