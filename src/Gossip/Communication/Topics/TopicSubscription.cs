using Gossip.Messaging;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Topics;

/// <summary>A subscription of this node. Disposal ends it.</summary>
internal sealed class TopicSubscription(Interest interest, TopicConsumer consumer, Func<TopicSubscription, ValueTask> withdraw) : IAsyncDisposable
{
    private readonly HandlerDisposal _disposal = new();

    public Interest Interest { get; } = interest;

    public TopicConsumer Consumer { get; } = consumer;

    public ValueTask DisposeAsync() => _disposal.RunAsync(() => withdraw(this).AsTask());
}

/// <summary>The handler of a subscription's publications. It has its own ordering, limit and share of the queue, as any handler.</summary>
internal class TopicConsumer(string pattern, MessageHandler run, HandlerOptions options) : HandlerEntry(run, options)
{
    /// <summary>The options that keep the order of each publisher.</summary>
    public static HandlerOptions InOrder { get; } = new() { Ordering = MessageOrdering.BySender };

    /// <summary>The number of publications waiting to be read, or null if the consumer has no inbox.</summary>
    public virtual int? QueuedCount => null;

    /// <summary>Whether a publication would fit the consumer's inbox now, after as many others as <paramref name="ahead"/> says.</summary>
    public virtual bool HasRoom(int size, int ahead = 0) => true;

    /// <summary>Whether a publication would fit the consumer's inbox now, or may wait until it does.</summary>
    public virtual bool Takes(MessageContext context) => true;

    public override void LogFailure(ILogger logger, MessageContext context, Exception error) =>
        logger.SubscriptionFailed(pattern, UntrustedText.Clean(context.Topic!), context.Sender, error);
}
