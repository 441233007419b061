namespace Orleans.Configuration;

/// <summary>The options of a provider that <c>AddGossipStreams</c> adds. Its section of the configuration is <c>Orleans:Streaming:NAME</c>.</summary>
public sealed class GossipStreamOptions
{
    /// <summary>
    /// The number of queues that silos of version 0.14 share out: 1 to 8, and 8 by default. It matters only in a rollout from that version, in which it
    /// should keep its value.
    /// </summary>
    public int Queues { get; set; } = Streaming.Gossip.Partitions.Count;

    /// <summary>
    /// The size in bytes that the undelivered events of all providers together may reach: 16 MiB by default, and at most 48 MiB. Beyond that, this
    /// provider's publishers get a <see cref="global::Gossip.CoordinationLimitException"/>. Those of the streams that fill it get that from three quarters on.
    /// Each stage of a pipeline of consumers has 2 MiB more.
    /// </summary>
    public int MaxBacklogSize { get; set; } = 16 * 1024 * 1024;
}
