using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// Reassembles large messages: stores their parts until the final message arrives with the tail of the payload. Memory grows only with the received
/// bytes, not with the announced size. Incomplete messages are dropped after <see cref="RetentionTime"/>. When the store is full, parts are refused,
/// and their senders retry.
/// </summary>
internal sealed class PartStore
{
    /// <summary>
    /// The minimum time for which the parts of a message are kept after the latest part arrived. It is longer than a sender's delay between retries.
    /// </summary>
    public static readonly TimeSpan RetentionTime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<(NodeInstance Sender, ulong Id), PartialMessage> _partialMessages = [];
    private readonly TimeProvider _time;
    private readonly ITimer _sweep;
    private readonly int _maxParts;
    private readonly long _capacity;
    private long _bytes;
    private long _lastMessageNumber;

    /// <param name="maxMessageSize">The maximum message size.</param>
    /// <param name="capacity">The maximum total size of the stored parts, in bytes. Must be at least the maximum message size.</param>
    /// <param name="time">The clock.</param>
    public PartStore(SizeLimit maxMessageSize, long capacity, TimeProvider time)
    {
        MaxMessage = maxMessageSize.Bytes;
        TooLarge = Answer.Refused($"{Refusal.TooLargePrefix}: at the target, {maxMessageSize} bytes");
        _maxParts = maxMessageSize.Bytes / PartFormat.PartSize;
        _capacity = capacity;
        _time = time;
        _sweep = time.CreateTimer(static store => ((PartStore)store!).Sweep(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The maximum message size, in bytes.</summary>
    public int MaxMessage { get; }

    /// <summary>The answer that refuses a message larger than <see cref="MaxMessage"/>.</summary>
    public Answer TooLarge { get; }

    /// <summary>The size of all stored parts, in bytes.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                return _bytes;
            }
        }
    }

    /// <summary>Handles the request that carries a part. A repeated part is acknowledged again.</summary>
    /// <exception cref="AnswerException">The part is refused.</exception>
    public MessagePayload OnPart(MessageContext context)
    {
        if (!PartFormat.TryRead(context.Payload.Encoded, out var id, out var index, out var part))
        {
            throw new AnswerException(Answer.Refused("malformed part"));
        }

        if (index >= _maxParts)
        {
            throw new AnswerException(TooLarge);
        }

        lock (_gate)
        {
            var key = (context.Sender, id);
            var known = _partialMessages.TryGetValue(key, out var message);
            message ??= new PartialMessage(++_lastMessageNumber);
            message.LastPartAt = _time.GetInstant();
            if (!message.Parts.ContainsKey(index) && !HasRoomFor(message))
            {
                throw new AnswerException(Answer.Refused(Refusal.Overloaded));
            }

            if (message.Parts.TryAdd(index, part))
            {
                _partialMessages[key] = message;
                _bytes += part.Length;
            }

            if (_partialMessages.Count == 1 && !known)
            {
                _sweep.Change(RetentionTime, RetentionTime);
            }
        }

        return MessagePayload.Empty;
    }

    /// <summary>
    /// Joins the stored parts and the tail (<paramref name="tail"/>) into one payload, and removes the parts from the store. Returns false when a part
    /// is missing.
    /// </summary>
    public bool TryReassemble(NodeInstance sender, PartList list, ReadOnlySpan<byte> tail, out byte[] payload)
    {
        payload = [];
        PartialMessage? message;
        lock (_gate)
        {
            if (!_partialMessages.TryGetValue((sender, list.Id), out message) || message.Parts.Count != list.Count
                || message.Parts.Keys.Max() != list.Count - 1)
            {
                return false;
            }

            Remove((sender, list.Id), message);
        }

        payload = GC.AllocateUninitializedArray<byte>((list.Count * PartFormat.PartSize) + tail.Length);
        foreach (var (index, part) in message.Parts)
        {
            part.Span.CopyTo(payload.AsSpan(index * PartFormat.PartSize));
        }

        tail.CopyTo(payload.AsSpan(list.Count * PartFormat.PartSize));
        return true;
    }

    /// <summary>The size of the combined payload in bytes. It is above <see cref="MaxMessage"/> when the payload is too large.</summary>
    public int SizeOf(PartList list, int tailSize) => list.Count > _maxParts ? int.MaxValue : (list.Count * PartFormat.PartSize) + tailSize;

    /// <summary>Removes the parts of a message that will not be handled.</summary>
    public void Drop(NodeInstance sender, PartList list)
    {
        lock (_gate)
        {
            if (!list.IsEmpty && _partialMessages.TryGetValue((sender, list.Id), out var message))
            {
                Remove((sender, list.Id), message);
            }
        }
    }

    /// <summary>Removes all parts when the node stops.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _sweep.Dispose();
            _partialMessages.Clear();
            _bytes = 0;
        }
    }

    private void Sweep()
    {
        lock (_gate)
        {
            foreach (var (key, message) in _partialMessages.Where(entry => _time.Since(entry.Value.LastPartAt) >= RetentionTime).ToArray())
            {
                Remove(key, message);
            }
        }
    }

    /// <summary>
    /// Whether a part may be stored. Enough space is reserved for the oldest incomplete message to finish. Otherwise incomplete messages could fill
    /// the store and block each other.
    /// </summary>
    private bool HasRoomFor(PartialMessage message)
    {
        var oldest = _partialMessages.Count == 0 ? message : _partialMessages.Values.MinBy(static each => each.Number)!;
        var reserved = oldest == message ? 0 : (long)(_maxParts - oldest.Parts.Count) * PartFormat.PartSize;
        return _bytes + reserved + PartFormat.PartSize <= _capacity;
    }

    private void Remove((NodeInstance, ulong) key, PartialMessage message)
    {
        _partialMessages.Remove(key);
        _bytes -= (long)message.Parts.Count * PartFormat.PartSize;
        if (_partialMessages.Count == 0)
        {
            _sweep.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    private sealed class PartialMessage(long number)
    {
        /// <summary>The order of arrival: the oldest message has the lowest number.</summary>
        public long Number => number;

        public Dictionary<int, ReadOnlyMemory<byte>> Parts { get; } = [];

        public Instant LastPartAt { get; set; }
    }
}
