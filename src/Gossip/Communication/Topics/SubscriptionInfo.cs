namespace Gossip;

/// <summary>What a member subscribes to; see <see cref="IGossipTopics.GetSubscriptions"/>.</summary>
/// <param name="Pattern">The pattern of the topics.</param>
/// <param name="QueueGroup">The queue group. Null if there is none, and for a handler of requests.</param>
/// <param name="HandlesRequests">Whether the subscription gets requests instead of publications.</param>
public sealed record SubscriptionInfo(string Pattern, string? QueueGroup, bool HandlesRequests);
