using Gossip.Primitives;

namespace Orleans.Streaming.Gossip;

/// <summary>What waits in one stream. It exists only while something does.</summary>
internal sealed class StreamState(StreamId id)
{
    public StreamId Id => id;

    /// <summary>The batches whose subscribers are not known yet, in order.</summary>
    public List<PendingBatch> Unaddressed { get; } = [];

    public Dictionary<Subscriber, SubscriberQueue> Queues { get; } = [];

    /// <summary>The next question for its subscribers, from its planning until its answer. A stream has one at a time, so answers are in order.</summary>
    public Lookup? Lookup { get; set; }

    /// <summary>The queues that repeat a failed delivery when a lookup has shown that their subscriber is still there.</summary>
    public List<SubscriberQueue> Unverified { get; } = [];

    public bool IsEmpty => Unaddressed.Count == 0 && Queues.Count == 0 && Lookup is null;
}

/// <summary>The batches of one stream that one subscriber has not confirmed, in order.</summary>
internal sealed class SubscriberQueue(StreamState stream, Subscriber subscriber)
{
    public StreamState Stream => stream;

    public Subscriber Subscriber => subscriber;

    public Queue<PendingBatch> Batches { get; set; } = [];

    /// <summary>The delivery of the first batches. A queue has one at a time, which keeps its order.</summary>
    public Delivery? Delivery { get; set; }
}

/// <summary>A call that the engine repeats until it succeeds.</summary>
internal abstract class Call
{
    /// <summary>The number of failed attempts.</summary>
    public int Failures { get; set; }

    /// <summary>The error of the last failed attempt.</summary>
    public Exception? Error { get; set; }

    public Instant FirstAttemptAt { get; set; }

    public abstract StreamState Stream { get; }

    /// <summary>The grain that is called, or only its class, or nothing.</summary>
    public abstract GrainId Target { get; }
}

/// <summary>Asks for the subscribers of a stream.</summary>
internal sealed class Lookup(StreamState stream) : Call
{
    public override StreamState Stream => stream;

    public override GrainId Target => default;

    /// <summary>The batches that were read before the attempt began. Only for them does the answer have each earlier subscription.</summary>
    public PendingBatch[] Batches { get; set; } = [];
}

/// <summary>Gives the first batches of a queue to its subscriber.</summary>
internal sealed class Delivery(SubscriberQueue queue) : Call
{
    public SubscriberQueue Queue => queue;

    public override StreamState Stream => queue.Stream;

    public override GrainId Target => queue.Subscriber.Grain;

    /// <summary>The batches of the attempt. A repetition has the same, so that a consumer which is still busy with them can recognise it.</summary>
    public PendingBatch[] Batches { get; set; } = [];

    /// <summary>Whether the application has heard that it is overdue.</summary>
    public bool IsReported { get; set; }
}
