namespace Gossip.Messaging;

/// <summary>
/// Assigns consecutive sequence numbers to the messages for one generation of another node. The target detects duplicates only within a window of recent
/// numbers (<see cref="DeliveryWindow"/>). A reliable message therefore waits if its number would push an unfinished message (one that still awaits its answer)
/// out of that window. Guarded by the lock of <see cref="PendingDeliveries"/>.
/// </summary>
internal sealed class OutgoingPeer(NodeInstance instance, ulong lastSequence)
{
    private readonly UnfinishedRing _messages = new();
    private readonly Dictionary<ulong, PendingDelivery> _requests = [];
    private readonly Queue<PendingDelivery> _waiting = new();
    private List<Transmission> _takenOutbox = [];
    private ulong _oldest = lastSequence + 1; // no older reliable message is unfinished
    private readonly ulong[] _lastSequences = [.. Enumerable.Repeat(lastSequence, (int)SequenceSpace.Broadcast)];

    public NodeInstance Instance { get; } = instance;

    /// <summary>The transmissions to send, in order.</summary>
    public List<Transmission> Outbox { get; private set; } = [];

    /// <summary>Whether a thread is sending, or is about to.</summary>
    public bool IsTransmitting { get; set; }

    /// <summary>The cached result for a best-effort message that was sent only to this target.</summary>
    public SendResult SentResult { get; } = new([new TargetResult(instance, SendOutcome.Sent, null)]);

    /// <summary>The cached result for a reliable message that was sent only to this target and was handled.</summary>
    public SendResult HandledResult { get; } = new([new TargetResult(instance, SendOutcome.Handled, null)]);

    public IEnumerable<PendingDelivery> Deliveries => _messages.All.Concat(_requests.Values).Concat(_waiting);

    /// <summary>The number of messages and requests that have a number and no answer.</summary>
    public int Unfinished => _messages.Count + _requests.Count;

    /// <summary>Whether no message to this target is unfinished or waiting.</summary>
    public bool IsIdle => Unfinished == 0 && _waiting.Count == 0 && Outbox.Count == 0 && !IsTransmitting;

    public ulong LastSequence => _lastSequences.Max();

    public ulong NextSequence(SequenceSpace space) => ++_lastSequences[(int)space];

    public PendingDelivery? Find(SequenceSpace space, ulong sequence) =>
        space == SequenceSpace.Reliable ? _messages.Find(sequence) : _requests.GetValueOrDefault(sequence);

    /// <summary>Takes all transmissions. The returned list is valid until the next call.</summary>
    public List<Transmission> TakeOutbox()
    {
        _takenOutbox.Clear();
        (_takenOutbox, Outbox) = (Outbox, _takenOutbox);
        return _takenOutbox;
    }

    /// <summary>
    /// Assigns a sequence number to a delivery. Returns false when the delivery must wait for an older message to finish. Requests never wait for each other,
    /// because a request may legitimately run for a long time.
    /// </summary>
    public bool TryStart(PendingDelivery delivery)
    {
        if (delivery.Space != SequenceSpace.Reliable || (_waiting.Count == 0 && HasWindowSpace()))
        {
            Start(delivery);
            return true;
        }

        _waiting.Enqueue(delivery);
        return false;
    }

    /// <summary>
    /// Gets the address of a delivery. For a reliable message, the address includes the distance to the oldest unfinished message. The target then knows that
    /// it need not wait for anything older.
    /// </summary>
    public DeliveryAddress AddressOf(PendingDelivery delivery)
    {
        if (delivery.Space != SequenceSpace.Reliable)
        {
            return delivery.Address;
        }

        while (_oldest < delivery.Sequence && _messages.Find(_oldest) is null)
        {
            _oldest++;
        }

        return new DeliveryAddress(Instance, delivery.Sequence, delivery.Sequence - Math.Min(_oldest, delivery.Sequence));
    }

    public void Remove(PendingDelivery delivery)
    {
        if (delivery.Space == SequenceSpace.Reliable)
        {
            _messages.Remove(delivery);
        }
        else
        {
            _requests.Remove(delivery.Sequence);
        }
    }

    /// <summary>Assigns a sequence number to the next waiting delivery, if the target's window has room.</summary>
    public bool TryStartWaiting(out PendingDelivery delivery)
    {
        while (_waiting.TryPeek(out delivery!))
        {
            if (delivery.HasEnded)
            {
                _waiting.Dequeue();
            }
            else if (HasWindowSpace())
            {
                Start(_waiting.Dequeue());
                return true;
            }
            else
            {
                return false;
            }
        }

        return false;
    }

    /// <summary>
    /// Whether the target's window has room for the next reliable message. The window holds 1024 numbers, so the message 1024 numbers earlier must have
    /// finished. Older messages need no check, because earlier calls checked them. For the first 1024 messages, the subtraction wraps around to an unused
    /// number.
    /// </summary>
    private bool HasWindowSpace() =>
        _messages.Find(_lastSequences[(int)SequenceSpace.Reliable] + 1 - DeliveryWindow.Size) is null;

    private void Start(PendingDelivery delivery)
    {
        delivery.Sequence = NextSequence(delivery.Space);
        if (delivery.Space == SequenceSpace.Reliable)
        {
            _messages.Add(delivery);
        }
        else
        {
            _requests.Add(delivery.Sequence, delivery);
        }
    }
}

/// <summary>
/// One transmission of a delivery. It keeps a reference to the body, because the delivery releases the body when it ends, possibly during the transmission.
/// </summary>
internal readonly record struct Transmission(PendingDelivery Delivery, DeliveryAddress Address, ReadOnlyMemory<byte> Body);
