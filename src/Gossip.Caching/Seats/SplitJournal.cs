namespace Gossip.Caching;

/// <summary>
/// Notes the keys that this node writes after a tie, when the other half may go on too. If this half yields later, it removes those keys from the other
/// one, so that a sign-out lasts. Thread-safe.
/// </summary>
internal sealed class SplitJournal
{
    /// <summary>The characters of all keys: about 28 000 sessions.</summary>
    private const int Capacity = 1 << 20;

    private readonly Lock _gate = new();
    private HashSet<string> _keys = new(StringComparer.Ordinal);
    private (HashSet<string> Keys, bool IsWhole)? _due;
    private volatile int _room;

    public void OnTable(PartitionTable? before, PartitionTable? next, bool isSeatKept, SeatEnd? end)
    {
        lock (_gate)
        {
            if (!isSeatKept)
            {
                _due = end != SeatEnd.HandedOver && _keys.Count > 0 && next?.Seats.Any(seat => before!.Has(seat.Id)) == false ? (_keys, _room > 0) : _due;
                (_keys, _room) = (new(StringComparer.Ordinal), 0);
            }
            else if (next?.Ties > before?.Ties)
            {
                (_keys, _room) = (new(StringComparer.Ordinal), Capacity);
            }
        }
    }

    public void OnWrite(string key)
    {
        if (_room > 0)
        {
            lock (_gate)
            {
                _room -= _room > 0 && _keys.Add(key) ? key.Length : 0;
            }
        }
    }

    /// <summary>Takes the keys to remove, if this half has yielded.</summary>
    public (HashSet<string> Keys, bool IsWhole)? TakeDue()
    {
        lock (_gate)
        {
            (var due, _due) = (_due, null);
            return due;
        }
    }
}
