using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// The messages and requests that have arrived from one sender. Detects duplicates, remembers outcomes, and holds back messages that overtook earlier ones. A
/// retry always falls inside the window, because a sender never gets a whole window ahead of a message that it may still retry. Guarded by <see cref="Gate"/>.
/// </summary>
internal sealed class LanelessInbox
{
    private const int Size = DeliveryWindows.Size;

    private readonly Dictionary<ulong, (ulong Sequence, SendOutcome Outcome, string? Error)> _outcomes = []; // a ring that grows on demand
    private ulong _completeUpTo; // each message up to this number has arrived, or never will

    public Lock Gate { get; } = new();

    public SequenceWindow Messages { get; } = new(Size);

    public SequenceWindow Requests { get; } = new(Size);

    /// <summary>The messages that wait for earlier ones, by sequence number.</summary>
    public SortedList<ulong, HeldMessage> Held { get; } = [];

    /// <summary>Whether no message up to this number is still expected.</summary>
    public bool IsComplete(ulong sequence) => sequence <= _completeUpTo;

    /// <summary>
    /// Stops expecting the messages that are marked in <see cref="Messages"/>, and those that the sender never resends. Each address names the sender's oldest
    /// unanswered message. A correct sender stays within the window. If a higher number arrives anyway, the messages that fall out of the window count as lost.
    /// </summary>
    public void Advance(in DeliveryAddress latest)
    {
        _completeUpTo = Math.Max(_completeUpTo, Math.Max(latest.Oldest - 1, latest.Sequence - Math.Min(latest.Sequence, Size)));
        while (_completeUpTo < ulong.MaxValue && Messages.IsMarked(_completeUpTo + 1))
        {
            _completeUpTo++;
        }
    }

    /// <summary>Records the outcome of a message, unless a later message has taken its place. Does not need <see cref="Gate"/>.</summary>
    public void Remember(ulong sequence, in Answer answer)
    {
        lock (_outcomes) // not the gate, under which payloads are decompressed: every handler that ends would wait for that
        {
            if (_outcomes.GetValueOrDefault(sequence % Size).Sequence <= sequence)
            {
                _outcomes[sequence % Size] = (sequence, answer.Outcome, answer.Error);
            }
        }
    }

    /// <summary>Gets the outcome of a message. Returns null while the message waits or its handler runs.</summary>
    public Answer? Recall(ulong sequence)
    {
        lock (_outcomes)
        {
            return _outcomes.TryGetValue(sequence % Size, out var known) && known.Sequence == sequence ? new Answer(known.Outcome, known.Error) : null;
        }
    }
}

/// <summary>A copy of a message that waits for earlier ones. Its timer fires when the sender stops waiting for the answer.</summary>
internal sealed record HeldMessage(MessageOrigin Origin, byte[] Envelope, ITimer Timer);
