namespace Gossip.Topics;

/// <summary>The part of a subscription that other members know: the pattern, and the queue group if there is one.</summary>
internal readonly record struct Interest(string Pattern, string? Group);

/// <summary>The change from one version of a node's subscriptions to the next.</summary>
internal readonly record struct InterestChange(Interest Interest, bool IsWithdrawn);
