using Gossip.Primitives;

namespace Orleans.Streaming.Gossip;

/// <summary>A call that the engine repeats until it succeeds.</summary>
internal abstract class RetriedCall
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
internal sealed class SubscriberLookup(StreamState stream) : RetriedCall
{
    public override StreamState Stream => stream;

    public override GrainId Target => default;

    /// <summary>The batches that were read before the attempt began. Only for them does the answer have each earlier subscription.</summary>
    public PendingBatch[] Batches { get; set; } = [];
}

/// <summary>Gives the first batches of a queue to its subscriber.</summary>
internal sealed class Delivery(SubscriberQueue queue) : RetriedCall
{
    public SubscriberQueue Queue => queue;

    public override StreamState Stream => queue.Stream;

    public override GrainId Target => queue.Subscriber.Grain;

    /// <summary>The batches of the attempt. A repetition has the same, so that a consumer which is still busy with them can recognise it.</summary>
    public UndeliveredBatch[] Batches { get; set; } = [];

    /// <summary>False once the subscriber has left, or an operator has removed the batches.</summary>
    public bool IsCurrent => queue.Delivery == this;

    /// <summary>Whether the application has heard that it is overdue.</summary>
    public bool IsReported { get; set; }
}
