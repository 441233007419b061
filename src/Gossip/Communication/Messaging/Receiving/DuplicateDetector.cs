using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>The kinds of best-effort traffic that a sender numbers separately, because a message of one kind can overtake messages of another kind.</summary>
internal enum SequenceSpace
{
    Datagram,
    Frame,
    Broadcast,
}

/// <summary>
/// Detects duplicates of best-effort messages, like an anti-replay window (RFC 4303 §3.4.3). At capacity, the least recently used window is evicted, so unknown
/// senders cannot make memory grow without limit. The price is that a late duplicate from an evicted sender may be handled again. Thread-safe.
/// </summary>
internal sealed class DuplicateDetector(MessagingCounters counters, int capacity = DuplicateDetector.DefaultCapacity)
{
    /// <summary>The count of sequence numbers that a node remembers for each sender.</summary>
    public const int Size = 1024;

    public const int DefaultCapacity = 8192;

    private readonly Lock _gate = new();
    private readonly LruCache<Key, SequenceWindow> _windows = new(capacity, static () => new SequenceWindow(Size));

    /// <summary>Records the number of an arriving message. Returns false, and counts the message, if it is a duplicate or too old to tell.</summary>
    public bool TryAdmit(NodeInstance sender, SequenceSpace space, ulong sequence)
    {
        lock (_gate)
        {
            var window = _windows.GetOrCreate(new Key(sender, space));
            if (window.TryMark(sequence))
            {
                return true;
            }

            if (window.IsTooOld(sequence))
            {
                counters.Dropped.Add();
            }
            else
            {
                counters.Duplicates.Add();
            }

            return false;
        }
    }

    private readonly record struct Key(NodeInstance Sender, SequenceSpace Space);
}
