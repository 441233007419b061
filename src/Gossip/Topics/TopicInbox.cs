using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gossip.Messaging;
using Gossip.Topics;

namespace Gossip;

/// <summary>
/// The publications of a subscription as an asynchronous sequence, in the order of each publisher. A publication counts as handled as soon as it is in the
/// inbox. When the inbox is full, publications are refused, and their publishers get the reason. Created by <see cref="GossipTopics.OpenInboxAsync"/>.
/// Disposal ends the subscription.
/// </summary>
public sealed class TopicInbox : IAsyncEnumerable<MessageContext>, IAsyncDisposable
{
    internal const string FullReason =
        "the inbox of the subscription is full: see SubscribeOptions.InboxCapacity and MessagingOptions.HandlerBytes on the subscriber";

    private readonly Buffer _buffer;
    private readonly CancellationTokenRegistration _stopRegistration;
    private IAsyncDisposable? _subscription;

    internal TopicInbox(string pattern, int capacity, long maxBytes, CancellationToken stopped)
    {
        _buffer = new Buffer(capacity, maxBytes);
        Messages = new Consumer(pattern, _buffer);
        _stopRegistration = stopped.UnsafeRegister(static buffer => ((Buffer)buffer!).Complete(), _buffer);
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
        if (Interlocked.Exchange(ref _subscription, null) is { } subscription)
        {
            await subscription.DisposeAsync().ConfigureAwait(false);
        }

        await _stopRegistration.DisposeAsync().ConfigureAwait(false);
        _buffer.Complete();
    }

    internal void Attach(IAsyncDisposable subscription) => _subscription = subscription;

    private sealed class Consumer(string pattern, Buffer buffer) : TopicConsumer(pattern, buffer.AddAsync, InOrder)
    {
        public override int? QueuedCount => buffer.Count;

        public override bool HasRoom(int size, int ahead = 0) => buffer.HasRoom(size, ahead);
    }

    /// <summary>The publications that wait to be read, limited in number and in bytes.</summary>
    private sealed class Buffer(int capacity, long maxBytes)
    {
        private readonly Lock _gate = new();
        private readonly Channel<MessageContext> _channel = Channel.CreateUnbounded<MessageContext>();
        private int _count;
        private long _bytes;

        public int Count => _channel.Reader.Count;

        /// <summary>Without the lock, the result is only a hint.</summary>
        public bool HasRoom(int size, int ahead) => _count + ahead < capacity && _bytes + size <= maxBytes;

        public ValueTask<MessagePayload> AddAsync(MessageContext context, CancellationToken cancellationToken)
        {
            lock (_gate)
            {
                if (!HasRoom(context.HeldBytes, ahead: 0))
                {
                    return Refuse(Answer.Refused(FullReason));
                }

                _count++;
                _bytes += context.HeldBytes;
            }

            return _channel.Writer.TryWrite(context) ? default : Refuse(new Answer(SendOutcome.NoHandler, "the subscription has ended"));

            static ValueTask<MessagePayload> Refuse(Answer answer) => ValueTask.FromException<MessagePayload>(new AnswerException(answer));
        }

        public void Complete() => _channel.Writer.TryComplete();

        public async IAsyncEnumerable<MessageContext> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var context in _channel.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                lock (_gate)
                {
                    _count--;
                    _bytes -= context.HeldBytes;
                }

                yield return context;
            }
        }
    }
}
