namespace Gossip;

/// <summary>Reports that the node subscribed to topics.</summary>
/// <param name="Pattern">The pattern of the topics.</param>
/// <param name="QueueGroup">The queue group, or null.</param>
public sealed record TopicSubscribed(string Pattern, string? QueueGroup) : NodeEvent;

/// <summary>Reports that the node ended a subscription.</summary>
/// <param name="Pattern">The pattern of the topics.</param>
/// <param name="QueueGroup">The queue group, or null.</param>
public sealed record TopicUnsubscribed(string Pattern, string? QueueGroup) : NodeEvent;

/// <summary>Reports that the node published to a topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Type">The message type number.</param>
/// <param name="Size">The size of the encoded content in bytes.</param>
/// <param name="Result">The outcome at each subscriber.</param>
public sealed record TopicPublished(string Topic, int Type, int Size, PublishResult Result) : NodeEvent;
