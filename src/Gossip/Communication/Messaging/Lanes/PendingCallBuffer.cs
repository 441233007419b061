using System.Diagnostics.CodeAnalysis;

namespace Gossip.Messaging;

/// <summary>
/// The unfinished calls (messages and requests that await an outcome) to one node, by sequence number. Nearly all numbers lie close together, so they serve
/// as indexes into a ring buffer. A call that is much older than the others moves to a dictionary.
/// </summary>
internal sealed class PendingCallBuffer
{
    /// <summary>
    /// The largest number of consecutive messages that can share one call, as messages sent with <c>TryPost</c> do. It bounds the backward search for the
    /// call that contains a message.
    /// </summary>
    public const int MaxLength = 63; // odd, so that full-length calls spread over all slots of the power-of-two ring

    private const int InitialSize = 16;

    private readonly Dictionary<ulong, PendingCall> _overflow = [];
    private Slot[] _slots = new Slot[InitialSize];

    public int Count { get; private set; }

    public bool HasGrown => _slots.Length > InitialSize;

    public IEnumerable<PendingCall> All => _slots.Select(static slot => slot.Call).OfType<PendingCall>().Concat(_overflow.Values);

    public void Add(PendingCall call)
    {
        while (_slots[Index(call.Number)].Call is { } other)
        {
            if (Count < _slots.Length / 2)
            {
                _overflow.Add(other.Number, other);
                break;
            }

            Grow();
        }

        _slots[Index(call.Number)].Call = call;
        Count++;
    }

    /// <summary>Finds the call whose first message has this number.</summary>
    public PendingCall? Find(ulong number)
    {
        if (_slots[Index(number)].Call is { } call && call.Number == number)
        {
            return call;
        }

        return _overflow.Count > 0 && _overflow.TryGetValue(number, out var old) ? old : null;
    }

    /// <summary>Records an answer to consecutive messages, and moves the calls that it completes to <paramref name="ended"/>.</summary>
    /// <returns>The number of messages for which this was the first answer.</returns>
    public int RecordAnswer(ulong first, int count, List<PendingCall> ended)
    {
        var answered = 0;
        for (var offset = OffsetOfCall(first); offset < count;)
        {
            if (Find(first + (ulong)offset) is not { } call)
            {
                offset++;
                continue;
            }

            var covered = Math.Clamp(Math.Min(offset + call.Length, count) - Math.Max(offset, 0), 0, call.Unanswered);
            offset += call.Length;
            answered += covered;
            call.Unanswered -= covered;
            if (call.Unanswered == 0 && TryRemove(call.Number, out _))
            {
                ended.Add(call);
            }
        }

        return answered;
    }

    public bool TryRemove(ulong number, [NotNullWhen(true)] out PendingCall? call)
    {
        ref var slot = ref _slots[Index(number)].Call;
        if (slot?.Number == number)
        {
            call = slot;
            slot = null;
        }
        else if (_overflow.Count == 0 || !_overflow.Remove(number, out call))
        {
            call = null;
            return false;
        }

        Count--;
        return true;
    }

    /// <summary>
    /// Searches backwards for the nearest call that could contain <paramref name="number"/>. Returns the offset of that call's first message, which is 0 or
    /// negative.
    /// </summary>
    private int OffsetOfCall(ulong number)
    {
        for (var back = 0; back < MaxLength; back++)
        {
            if (Find(number - (ulong)back) is not null)
            {
                return -back;
            }
        }

        return 0;
    }

    private int Index(ulong number) => (int)(number & (ulong)(_slots.Length - 1));

    /// <summary>Doubles the array. Calls in different slots stay in different slots.</summary>
    private void Grow()
    {
        var former = _slots;
        _slots = new Slot[2 * former.Length];
        foreach (var call in former.Select(static slot => slot.Call).OfType<PendingCall>())
        {
            _slots[Index(call.Number)].Call = call;
        }
    }

    /// <summary>Wraps the reference in a struct, which avoids the covariance check on each write to an array of a reference type.</summary>
    private struct Slot
    {
        public PendingCall? Call;
    }
}
