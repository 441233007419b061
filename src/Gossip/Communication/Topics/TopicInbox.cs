using Gossip.Messaging;
using Gossip.Topics;

namespace Gossip;

/// <summary>
/// The publications of a subscription as an asynchronous sequence, in the order of each publisher. A publication counts as handled as soon as it is in the
/// inbox. When the inbox is full, publications are refused, and their publishers get the reason. Created by <see cref="GossipTopics.OpenInboxAsync"/>.
/// Disposal ends the subscription.
/// </summary>
/// <remarks>
/// Between silos and their clients, publications wait for room instead, unless you set <see cref="SubscribeOptions.InboxCapacity"/>, or the reader has taken
/// nothing for as long as their timeout.
/// </remarks>
public sealed class TopicInbox : IAsyncEnumerable<MessageContext>, IAsyncDisposable
{
    internal const string FullReason =
        "the inbox of the subscription is full: see SubscribeOptions.InboxCapacity and MessagingOptions.HandlerBytes on the subscriber";

    private readonly InboxBuffer _buffer;
    private readonly CancellationTokenRegistration _stopRegistration;
    private IAsyncDisposable? _subscription;

    internal TopicInbox(string pattern, InboxBuffer buffer, MessageHandler add, CancellationToken stopped)
    {
        _buffer = buffer;
        Messages = new Consumer(pattern, _buffer, add);
        _stopRegistration = stopped.UnsafeRegister(static buffer => ((InboxBuffer)buffer!).Complete(), _buffer);
    }

    /// <summary>The number of publications waiting to be read.</summary>
    public int Count => _buffer.Count;

    internal TopicConsumer Messages { get; }

    /// <summary>
    /// Returns the publications as they arrive. When the inbox is disposed or the node stops, the sequence returns the remaining publications and
    /// then ends. With several readers, each publication goes to only one of them.
    /// </summary>
    /// <param name="cancellationToken">Ends the enumeration, but not the subscription.</param>
    /// <returns>The publications.</returns>
    public IAsyncEnumerator<MessageContext> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        _buffer.ReadAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);

    /// <summary>Ends the subscription. Running enumerations end when the inbox is empty.</summary>
    /// <returns>A task that completes when the members have confirmed the removal, or after <see cref="SubscribeOptions.Timeout"/>.</returns>
    public async ValueTask DisposeAsync()
    {
        _buffer.EndWaiting(); // the subscription ends only after its running calls
        if (_subscription is { } subscription)
        {
            await subscription.DisposeAsync().ConfigureAwait(false);
        }

        await _stopRegistration.DisposeAsync().ConfigureAwait(false);
        _buffer.Complete();
    }

    internal void Attach(IAsyncDisposable subscription) => _subscription = subscription;

    private sealed class Consumer(string pattern, InboxBuffer buffer, MessageHandler add) : TopicConsumer(pattern, add, InOrder)
    {
        public override int? QueuedCount => buffer.Count;

        public override bool HasRoom(int size, int ahead = 0) => buffer.HasRoom(size, ahead);

        public override bool Takes(MessageContext context) => buffer.LetsWait(context) || HasRoom(context.HeldBytes);
    }
}
