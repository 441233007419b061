namespace Gossip.Topics;

/// <summary>A subscription of this node. Disposal ends it.</summary>
internal sealed class TopicSubscription(Interest interest, ITopicConsumer consumer, Func<TopicSubscription, ValueTask> withdraw) : IAsyncDisposable
{
    private int _disposed;

    public Interest Interest { get; } = interest;

    public ITopicConsumer Consumer { get; } = consumer;

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _disposed, 1) == 0 ? withdraw(this) : default;
}

/// <summary>Receives the publications of a subscription.</summary>
internal interface ITopicConsumer
{
    /// <summary>The number of publications waiting to be read, or null if the consumer has no inbox.</summary>
    int? QueuedCount => null;

    /// <summary>Reserves a slot for a publication. Returns false if the consumer is full. A reserved slot must be used or released.</summary>
    bool TryReserve(int size);

    /// <summary>Releases a reserved slot that was not used.</summary>
    void Release(int size);

    /// <summary>Handles a publication for which a slot was reserved.</summary>
    ValueTask<MessagePayload> HandleAsync(MessageContext context, CancellationToken cancellationToken);
}

/// <summary>Passes publications to a handler delegate. It reserves nothing, because the limits for message handlers already apply.</summary>
internal sealed class HandlingConsumer(Func<MessageContext, CancellationToken, ValueTask> handler) : ITopicConsumer
{
    public bool TryReserve(int size) => true;

    public void Release(int size)
    {
        // Nothing was reserved.
    }

    public async ValueTask<MessagePayload> HandleAsync(MessageContext context, CancellationToken cancellationToken)
    {
        await handler(context, cancellationToken).ConfigureAwait(false);
        return default;
    }
}
