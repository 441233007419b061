using System.Diagnostics.CodeAnalysis;

namespace Gossip.Messaging;

/// <summary>
/// The unfinished calls of a lane by their numbers. Nearly all numbers lie close together, so they serve as indexes into a ring buffer. A call that is much
/// older than the others moves to a dictionary.
/// </summary>
internal sealed class CallRing
{
    private const int InitialSize = 16;

    private readonly Dictionary<ulong, PendingCall> _old = [];
    private PendingCall?[] _slots = new PendingCall?[InitialSize];

    public int Count { get; private set; }

    public IEnumerable<PendingCall> All => _slots.OfType<PendingCall>().Concat(_old.Values);

    public void Add(PendingCall call)
    {
        while (_slots[Index(call.Number)] is { } other)
        {
            if (Count < _slots.Length / 2)
            {
                _old.Add(other.Number, other);
                break;
            }

            Grow();
        }

        _slots[Index(call.Number)] = call;
        Count++;
    }

    public bool TryRemove(ulong number, [NotNullWhen(true)] out PendingCall? call)
    {
        ref var slot = ref _slots[Index(number)];
        if (slot?.Number == number)
        {
            call = slot;
            slot = null;
        }
        else if (_old.Count == 0 || !_old.Remove(number, out call))
        {
            call = null;
            return false;
        }

        Count--;
        return true;
    }

    /// <summary>Removes and returns all calls.</summary>
    public PendingCall[] Clear()
    {
        PendingCall[] all = [.. All];
        Array.Clear(_slots);
        _old.Clear();
        Count = 0;
        return all;
    }

    private int Index(ulong number) => (int)(number & (ulong)(_slots.Length - 1));

    /// <summary>Doubles the array. Calls in different slots stay in different slots.</summary>
    private void Grow()
    {
        var former = _slots;
        _slots = new PendingCall?[2 * former.Length];
        foreach (var call in former.OfType<PendingCall>())
        {
            _slots[Index(call.Number)] = call;
        }
    }
}
