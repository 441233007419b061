namespace Gossip.Caching;

/// <summary>
/// Notes the first keys that this node writes in a new seat or after a tie, when another cache may go on unseen. If this one yields to it later, the
/// node removes those keys there, so that a sign-out lasts. Thread-safe.
/// </summary>
internal sealed class SplitJournal
{
    /// <summary>Bytes for about 16 000 keys of sessions, and what a key takes besides its characters.</summary>
    private const int Capacity = 2 << 20, Overhead = 56;

    private readonly Lock _gate = new();
    private HashSet<string> _keys = new(StringComparer.Ordinal);
    private (HashSet<string> Keys, bool IsWhole)? _due;
    private volatile int _room;

    public void Restart(bool hasYielded)
    {
        lock (_gate)
        {
            (_due, _keys, _room) = (hasYielded ? (_keys, _room > 0) : _due, new(StringComparer.Ordinal), Capacity);
        }
    }

    public void OnWrite(string key)
    {
        if (_room > 0)
        {
            lock (_gate)
            {
                _room -= _room > 0 && _keys.Add(key) ? Overhead + (key.Length * sizeof(char)) : 0;
            }
        }
    }

    /// <summary>Takes the keys to remove, if this cache has yielded.</summary>
    public (HashSet<string> Keys, bool IsWhole)? TakeDue()
    {
        lock (_gate)
        {
            (var due, _due) = (_due, null);
            return due;
        }
    }
}
