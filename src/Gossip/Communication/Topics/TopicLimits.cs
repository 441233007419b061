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
    public const int MaxSubscriptions = 128 << 10;

    /// <summary>The maximum number of subscriptions that a member holds for all its clients. Here, equal ones of two clients count as two.</summary>
    public const int MaxClientSubscriptions = 1 << 20;

    /// <summary>The most subscriptions or changes in one message. Nodes without pages accept no more than this for a whole node.</summary>
    public const int MaxPageEntries = 1024;

    /// <summary>The largest size of the entries of one message, in bytes on the wire. Nodes without pages accept no more for a whole node.</summary>
    public const int MaxPageBytes = 64 << 10;

    /// <summary>The default capacity of an inbox.</summary>
    public const int DefaultInboxCapacity = 256;

    /// <summary>The largest capacity of an inbox.</summary>
    public const int MaxInboxCapacity = 64 << 10;
}
