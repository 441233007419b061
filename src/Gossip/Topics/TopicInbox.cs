using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gossip.Messaging;
using Gossip.Topics;

namespace Gossip;

/// <summary>
/// The publications of a subscription as an asynchronous sequence. A publication counts as handled as soon as it is in the inbox. When the inbox is
/// full, publications are refused, and their publishers get the reason. Created by <see cref="GossipTopics.OpenInboxAsync"/>. Disposal ends the
/// subscription.
/// </summary>
public sealed class TopicInbox : IAsyncEnumerable<MessageContext>, IAsyncDisposable
{
    internal const string FullReason =
        "the inbox of the subscription is full: see SubscribeOptions.InboxCapacity and MessagingOptions.HandlerBytes on the subscriber";

    private readonly Consumer _consumer;
    private readonly CancellationTokenRegistration _stopRegistration;
    private IAsyncDisposable? _subscription;

    internal TopicInbox(int capacity, long maxBytes, CancellationToken stopped)
    {
        _consumer = new Consumer(capacity, maxBytes);
        _stopRegistration = stopped.UnsafeRegister(static consumer => ((Consumer)consumer!).Complete(), _consumer);
    }

    /// <summary>The number of publications waiting to be read.</summary>
    public int Count => _consumer.QueuedCount.GetValueOrDefault();

    internal ITopicConsumer Messages => _consumer;

    /// <summary>
    /// Returns the publications as they arrive. When the inbox is disposed or the node stops, the sequence returns the remaining publications and
    /// then ends. With several readers, each publication goes to only one of them.
    /// </summary>
    /// <param name="cancellationToken">Ends the enumeration, but not the subscription.</param>
    /// <returns>The publications.</returns>
    public async IAsyncEnumerator<MessageContext> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        await foreach (var context in _consumer.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            yield return context;
        }
    }

    /// <summary>Ends the subscription. Running enumerations end when the inbox is empty.</summary>
    /// <returns>A task that completes when the members have confirmed the removal, or after <see cref="SubscribeOptions.Timeout"/>.</returns>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _subscription, null) is { } subscription)
        {
            await subscription.DisposeAsync().ConfigureAwait(false);
        }

        await _stopRegistration.DisposeAsync().ConfigureAwait(false);
        _consumer.Complete();
    }

    internal void Attach(IAsyncDisposable subscription) => _subscription = subscription;

    /// <summary>
    /// The queue of the inbox. The limits on count and bytes are enforced when a slot is reserved, so a publication with a slot always fits.
    /// </summary>
    private sealed class Consumer(int capacity, long maxBytes) : ITopicConsumer
    {
        private readonly Lock _gate = new();
        private readonly Channel<MessageContext> _channel = Channel.CreateUnbounded<MessageContext>();
        private int _count;
        private long _bytes;

        public int? QueuedCount => _channel.Reader.Count;

        public bool TryReserve(int size)
        {
            lock (_gate)
            {
                if (_count == capacity || _bytes + size > maxBytes)
                {
                    return false;
                }

                _count++;
                _bytes += size;
                return true;
            }
        }

        public void Release(int size)
        {
            lock (_gate)
            {
                _count--;
                _bytes -= size;
            }
        }

        public ValueTask<MessagePayload> HandleAsync(MessageContext context, CancellationToken cancellationToken) =>
            _channel.Writer.TryWrite(context) ? default : throw new AnswerException(new Answer(SendOutcome.NoHandler, "the subscription has ended"));

        public void Complete() => _channel.Writer.TryComplete();

        public async IAsyncEnumerable<MessageContext> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var context in _channel.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                Release(context.Size);
                yield return context;
            }
        }
    }
}
