namespace Gossip.Messaging;

/// <summary>
/// Tracks which reliable messages from one sender have arrived, so that ordered handlers get them in order. Each message carries the number of the oldest
/// unfinished message, which is the oldest one for which the sender still awaits an answer. A missing message with a lower number will not be sent again, so it
/// is not waited for. Guarded by the lock of <see cref="HandlerDispatcher"/>.
/// </summary>
internal sealed class ArrivalOrder
{
    private readonly bool[] _arrived = new bool[DeliveryWindow.Size]; // a ring of flags for the sequence numbers after _completeUpTo
    private readonly SortedDictionary<ulong, InboundMessage> _held = [];
    private object? _key;
    private ulong _complete; // each message up to this number has arrived, or never will

    public int Held => _held.Count;

    /// <summary>Gets the sender as an ordering key. The key is created once.</summary>
    public object KeyOf(NodeInstance sender) => _key ??= sender;

    /// <summary>Records the number of the sender's oldest unfinished message, and stops waiting for older messages.</summary>
    public void Raise(ulong oldest)
    {
        Complete(oldest - 1);
        GoOn();
    }

    /// <summary>Whether a message arrives too late to be handled in order, because its sender had already abandoned it.</summary>
    public bool IsPast(ulong sequence) => sequence <= _complete;

    /// <summary>Records the arrival of a message, even if no handler gets it.</summary>
    public void Arrive(ulong sequence, ulong oldest)
    {
        Raise(oldest);
        if (sequence > _complete)
        {
            // A correct sender is never a whole window ahead of its oldest unfinished message. If a sender is, its oldest missing messages are skipped.
            Complete(sequence - Math.Min(sequence, DeliveryWindow.Size));
            _arrived[sequence % DeliveryWindow.Size] = true;
            GoOn();
        }
    }

    /// <summary>Whether a message that has arrived can be handled now: no earlier message is missing or held.</summary>
    public bool IsNext(ulong sequence) => sequence <= _complete && _held.Count == 0;

    public void Hold(ulong sequence, in InboundMessage message) => _held[sequence] = message;

    /// <summary>Removes the next held message, if no earlier message is missing.</summary>
    public bool TryRelease(out InboundMessage message)
    {
        foreach (var (sequence, held) in _held)
        {
            message = held;
            return sequence <= _complete && _held.Remove(sequence);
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

    /// <summary>Advances <see cref="_complete"/> over the consecutive messages that have already arrived.</summary>
    private void GoOn()
    {
        while (_arrived[(_complete + 1) % DeliveryWindow.Size])
        {
            Complete(_complete + 1);
        }
    }

    private void Complete(ulong upTo)
    {
        if (upTo <= _complete)
        {
            return;
        }

        if (upTo - _complete >= DeliveryWindow.Size)
        {
            Array.Clear(_arrived);
        }
        else
        {
            while (_complete != upTo)
            {
                _arrived[++_complete % DeliveryWindow.Size] = false;
            }
        }

        _complete = upTo;
    }
}
