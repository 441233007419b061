namespace Gossip.Messaging;

/// <summary>For the queues of waiting messages.</summary>
internal static class MessageQueueExtensions
{
    private const int MaxKeptCapacity = 4 * MessageLimits.DefaultQueue;

    /// <summary>Frees the memory of an empty queue that a burst has grown.</summary>
    public static void ShrinkAfterBurst(this Queue<InboundMessage> queue)
    {
        if (queue is { Count: 0, Capacity: > MaxKeptCapacity })
        {
            queue.TrimExcess();
        }
    }
}
