using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// Limits how many messages are handled at the same time, like a semaphore. Further messages wait at the gate in FIFO order. Guarded by the lock of
/// <see cref="HandlerDispatcher"/>.
/// </summary>
internal sealed class HandlerGate(int limit)
{
    /// <summary>
    /// The largest number of waiting messages that a worker (<see cref="HandlerSlot"/>) takes in one batch. The worker takes the dispatcher's lock only once
    /// per batch, which makes the cost of locking negligible.
    /// </summary>
    public const int MaxBatchCount = 32;

    /// <summary>The payload size in bytes at which a batch ends, even if it has fewer than <see cref="MaxBatchCount"/> messages.</summary>
    private const int MaxBatchBytes = 64 * 1024;

    private const int MaxKeptCapacity = 256;

    private readonly WaitingMessages _waiting = new();
    private int _inside;

    public bool IsIdle => _inside == 0;

    /// <summary>Whether the gate holds so little memory that it is worth keeping while it is idle.</summary>
    public bool IsSmall => _waiting.Capacity <= MaxKeptCapacity;

    /// <summary>Returns false if the gate is full. The message then waits in the gate's queue.</summary>
    public bool TryEnter(in InboundMessage message)
    {
        if (_inside < limit)
        {
            _inside++;
            return true;
        }

        _waiting.Add(message);
        return false;
    }

    /// <summary>Lets a handled message leave the gate. Returns true if that lets a waiting message, <paramref name="next"/>, enter.</summary>
    public bool Leave(out InboundMessage next)
    {
        if (_waiting.TryTake(out next))
        {
            return true;
        }

        _inside--;
        return false;
    }

    /// <summary>
    /// Takes a batch of waiting messages, and returns their number. Call this instead of <see cref="Leave"/>. The batch counts as one message inside the
    /// gate, so its messages must be handled one at a time.
    /// </summary>
    public int TakeBatch(Span<InboundMessage> batch)
    {
        var count = 0;
        for (var bytes = 0L; count < batch.Length && bytes < MaxBatchBytes && _waiting.TryTake(out var next); count++)
        {
            batch[count] = next;
            bytes += next.Context.HeldBytes;
        }

        return count;
    }

    /// <inheritdoc cref="WaitingMessages.TakeLate"/>
    public void TakeLate(Instant now, List<InboundMessage> late) => _waiting.TakeLate(now, late);

    /// <summary>Removes and returns the waiting messages.</summary>
    public InboundMessage[] Clear() => _waiting.TakeAll();
}
