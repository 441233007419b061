namespace Gossip.Messaging;

/// <summary>
/// Tracks which reliable messages from one sender have arrived, so that ordered handlers get them in order. A message is unfinished while its sender awaits
/// an answer. Each message carries the number of the sender's oldest unfinished message. The sender never resends messages older than that one, so the
/// receiver stops waiting for them. Guarded by the lock of <see cref="HandlerDispatcher"/>.
/// </summary>
internal sealed class ArrivalOrder
{
    private readonly bool[] _arrived = new bool[DeliveryWindow.Size]; // a ring of flags for the sequence numbers after _completeUpTo
    private readonly SortedDictionary<ulong, InboundMessage> _held = [];
    private object? _key;
    private ulong _completeUpTo; // each message up to this number has arrived, or never will

    public int HeldCount => _held.Count;

    /// <summary>Gets this sender's ordering key. Messages with the same key are handled one at a time, in order.</summary>
    /// <remarks>The key is the sender, boxed once to save an allocation per message.</remarks>
    public object KeyOf(NodeInstance sender) => _key ??= sender;

    /// <summary>Records the number of the sender's oldest unfinished message, and stops waiting for older messages.</summary>
    public void AdvanceOldest(ulong oldest)
    {
        AdvanceTo(oldest - 1);
        AdvanceOverArrived();
    }

    /// <summary>Whether the receiver has already stopped waiting for this message, so that it cannot be handled in order.</summary>
    public bool IsTooLate(ulong sequence) => sequence <= _completeUpTo;

    /// <summary>Records the arrival of a message, even if no handler gets it.</summary>
    public void RecordArrival(ulong sequence, ulong oldest)
    {
        AdvanceOldest(oldest);
        if (sequence > _completeUpTo)
        {
            // The ring has room for one window of numbers, and a correct sender stays within it. If a higher number arrives anyway, stop waiting for the
            // messages that fall out of the window.
            AdvanceTo(sequence - Math.Min(sequence, DeliveryWindow.Size));
            _arrived[sequence % DeliveryWindow.Size] = true;
            AdvanceOverArrived();
        }
    }

    /// <summary>Whether a message that has arrived can be handled now: no earlier message is missing or held.</summary>
    public bool IsNext(ulong sequence) => sequence <= _completeUpTo && _held.Count == 0;

    public void Hold(ulong sequence, in InboundMessage message) => _held[sequence] = message;

    /// <summary>Removes the next held message, if no earlier message is missing.</summary>
    public bool TryRelease(out InboundMessage message)
    {
        foreach (var (sequence, held) in _held)
        {
            message = held;
            return sequence <= _completeUpTo && _held.Remove(sequence);
        }

        message = default;
        return false;
    }

    /// <summary>Removes and returns the held messages that match a condition.</summary>
    public IEnumerable<InboundMessage> Take(Func<InboundMessage, bool> predicate)
    {
        var taken = _held.Where(pair => predicate(pair.Value)).ToArray();
        foreach (var (sequence, message) in taken)
        {
            _held.Remove(sequence);
            yield return message;
        }
    }

    /// <summary>Advances <see cref="_completeUpTo"/> over the consecutive messages that have already arrived.</summary>
    private void AdvanceOverArrived()
    {
        while (_arrived[(_completeUpTo + 1) % DeliveryWindow.Size])
        {
            AdvanceTo(_completeUpTo + 1);
        }
    }

    private void AdvanceTo(ulong upTo)
    {
        if (upTo <= _completeUpTo)
        {
            return;
        }

        if (upTo - _completeUpTo >= DeliveryWindow.Size)
        {
            Array.Clear(_arrived);
        }
        else
        {
            while (_completeUpTo != upTo)
            {
                _arrived[++_completeUpTo % DeliveryWindow.Size] = false;
            }
        }

        _completeUpTo = upTo;
    }
}
