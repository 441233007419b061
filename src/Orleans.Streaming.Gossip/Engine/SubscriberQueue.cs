namespace Orleans.Streaming.Gossip;

/// <summary>The batches of one stream that one subscriber has not confirmed, in order.</summary>
internal sealed class SubscriberQueue(StreamState stream, Subscriber subscriber)
{
    private readonly LinkedList<UndeliveredBatch> _batches = [];

    public StreamState Stream => stream;

    public Subscriber Subscriber => subscriber;

    public IReadOnlyCollection<UndeliveredBatch> Batches => _batches;

    public UndeliveredBatch First => _batches.First!.Value;

    public long Events { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The delivery of the first batches. A queue has one at a time, which keeps its order.</summary>
    public Delivery? Delivery { get; set; }

    public bool HasFailed { get; set; }

    public void Add(UndeliveredBatch undelivered)
    {
        _batches.AddLast(undelivered);
        Events += undelivered.Events;
        Bytes += undelivered.Batch.Stored.Size;
    }

    public UndeliveredBatch RemoveFirst() => Remove(_batches.First!);

    /// <summary>Removes the first event of a first batch that has more.</summary>
    public void SkipOne()
    {
        _batches.First!.Value = First with { Skipped = First.Skipped + 1 };
        Events--;
    }

    public void RemoveDropped()
    {
        for (var node = _batches.First; node is not null;)
        {
            var next = node.Next;
            if (node.Value.Batch.Entry.IsDropped)
            {
                Remove(node);
            }

            node = next;
        }
    }

    private UndeliveredBatch Remove(LinkedListNode<UndeliveredBatch> node)
    {
        _batches.Remove(node);
        Events -= node.Value.Events;
        Bytes -= node.Value.Batch.Stored.Size;
        return node.Value;
    }
}
