using System.Runtime.InteropServices;

namespace Gossip.Messaging;

/// <summary>
/// Collects the messages of one frame or datagram, and hands them to the <see cref="HandlerQueue"/> together. A message that takes another way must
/// call <see cref="HandOver"/> first, to keep the order. Only the reading thread uses a batch, and only until it disposes of it.
/// </summary>
internal sealed class MessageBatch : IDisposable
{
    private const int MaxCount = 256;

    /// <summary>Bounds the bytes that the queue does not count yet. A small frame can hold many large compressed messages.</summary>
    private const int MaxBytes = 64 * 1024;

    [ThreadStatic]
    private static MessageBatch? _spare;

    private readonly List<InboundMessage> _messages = [];
    private HandlerQueue? _queue;
    private object? _boxedSender;
    private long _bytes;

    /// <summary>Begins a batch. <paramref name="boxedSender"/> serves as an ordering key, which saves an allocation for each message.</summary>
    public static MessageBatch Begin(HandlerQueue queue, object boxedSender)
    {
        var batch = _spare ?? new();
        _spare = null;
        batch._queue = queue;
        batch._boxedSender = boxedSender;
        return batch;
    }

    public void Add(HandlerEntry handler, MessageContext context, in Arrival arrival)
    {
        _messages.Add(new InboundMessage(handler, context, arrival, _boxedSender));
        _bytes += context.HeldBytes;
        if (_messages.Count == MaxCount || _bytes >= MaxBytes)
        {
            HandOver();
        }
    }

    public void HandOver()
    {
        if (_messages.Count == 0)
        {
            return;
        }

        try
        {
            _queue!.EnqueueOrReject(CollectionsMarshal.AsSpan(_messages));
        }
        finally
        {
            _messages.Clear(); // no message may be handed over twice
            _bytes = 0;
        }
    }

    public void Dispose()
    {
        HandOver();
        _queue = null; // a thread must not keep a stopped node in memory
        _spare = this;
    }
}
