namespace Orleans.Streaming.Gossip;

/// <summary>What waits in one stream. It exists only while something does.</summary>
internal sealed class StreamState(StreamId id)
{
    public StreamId Id => id;

    /// <summary>The batches whose subscribers are not known yet, in order.</summary>
    public List<PendingBatch> Unaddressed { get; } = [];

    public Dictionary<Subscriber, SubscriberQueue> Queues { get; } = [];

    /// <summary>The next question for its subscribers, from its planning until its answer. A stream has one at a time, so answers are in order.</summary>
    public SubscriberLookup? Lookup { get; set; }

    /// <summary>The failed deliveries that are repeated when a lookup has shown that their subscriber is still there.</summary>
    public List<Delivery> Unverified { get; } = [];

    public bool IsEmpty => Unaddressed.Count == 0 && Queues.Count == 0 && Lookup is null;
}
