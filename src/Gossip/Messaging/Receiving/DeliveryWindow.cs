namespace Gossip.Messaging;

/// <summary>The state of an arriving message's sequence number in a <see cref="DeliveryWindow"/>.</summary>
internal enum Admission
{
    /// <summary>The message is new. The window records it as running.</summary>
    New,

    /// <summary>The message is a duplicate, and no outcome is recorded for it yet.</summary>
    Running,

    /// <summary>The message is a duplicate, and its outcome is known.</summary>
    Finished,

    /// <summary>The message is older than the window, so it is unknown whether it was handled.</summary>
    TooOld,
}

/// <summary>
/// Detects duplicates, like an anti-replay window (RFC 4303 §3.4.3). Remembers the last 1024 sequence numbers of one sender in one
/// <see cref="SequenceSpace"/>, and the outcome of each message. A retry always falls inside the window, because a sender never gets 1024 numbers ahead of a
/// reliable message that it may still retry.
/// </summary>
internal sealed class DeliveryWindow
{
    public const int Size = 1024;

    private const byte Unseen = 0;
    private const byte InProgress = 1;
    private const byte FirstOutcome = 2;

    private readonly byte[] _states = new byte[Size];
    private Dictionary<ulong, string>? _errors; // few messages have one
    private ulong _highest;

    /// <summary>The order in which the messages arrive. Used for reliable messages only.</summary>
    public ArrivalOrder Order => field ??= new();

    public Admission Admit(ulong sequence, out SendOutcome outcome, out string? error)
    {
        outcome = default;
        error = null;
        if (sequence > _highest)
        {
            Advance(sequence);
        }
        else if (_highest - sequence >= Size)
        {
            return Admission.TooOld;
        }

        ref var state = ref _states[sequence % Size];
        switch (state)
        {
            case Unseen:
                state = InProgress;
                return Admission.New;
            case InProgress:
                return Admission.Running;
            default:
                outcome = (SendOutcome)(state - FirstOutcome);
                error = _errors?.GetValueOrDefault(sequence);
                return Admission.Finished;
        }
    }

    /// <summary>Records the outcome of a message that <see cref="Admit"/> accepted. Does nothing if its number has left the window in the meantime.</summary>
    public void Finish(ulong sequence, SendOutcome outcome, string? error)
    {
        if (sequence > _highest || _highest - sequence >= Size || _states[sequence % Size] != InProgress)
        {
            return;
        }

        _states[sequence % Size] = (byte)(FirstOutcome + (int)outcome);
        if (error is not null)
        {
            (_errors ??= [])[sequence] = error;
        }
    }

    private void Advance(ulong sequence)
    {
        if (sequence - _highest >= Size)
        {
            Array.Clear(_states);
            _errors = null;
        }
        else
        {
            while (_highest < sequence)
            {
                _highest++;
                _states[_highest % Size] = Unseen;
                _errors?.Remove(_highest - Size); // for the first 1024 messages, the subtraction wraps around to an unused key
            }
        }

        _highest = sequence;
    }
}
