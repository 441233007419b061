namespace Gossip.Topics;

/// <summary>
/// The limits of topics and subscriptions. Every member stores the subscriptions of all others, so these limits protect the whole cluster.
/// </summary>
internal static class TopicLimits
{
    /// <summary>The longest topic or pattern, in bytes of UTF-8.</summary>
    public const int MaxTopicBytes = 256;

    /// <summary>The largest number of levels of a topic or pattern.</summary>
    public const int MaxLevels = 32;

    /// <summary>The longest name of a queue group, in bytes of UTF-8.</summary>
    public const int MaxGroupBytes = 64;

    /// <summary>The maximum number of distinct subscriptions on one node.</summary>
    public const int MaxSubscriptions = 1024;

    /// <summary>The largest size of all subscriptions of one node, in bytes on the wire.</summary>
    public const int MaxSetBytes = 64 << 10;

    /// <summary>The default capacity of an inbox.</summary>
    public const int DefaultInboxCapacity = 256;

    /// <summary>The largest capacity of an inbox.</summary>
    public const int MaxInboxCapacity = 64 << 10;
}
