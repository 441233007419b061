namespace Gossip.Coordination;

/// <summary>The running watches of a node, by what they watch. Thread-safe.</summary>
internal sealed class WatchSet
{
    private readonly Lock _gate = new();
    private readonly Dictionary<WatchedName, HashSet<WatchSignal>> _signals = [];
    private volatile WatchedNames _names = WatchedNames.None;
    private volatile int _count;

    /// <summary>The same object until a name is added or removed.</summary>
    public WatchedNames Names => _names;

    public int Count => _count;

    public WatchSignal Add(WatchedName name)
    {
        var signal = new WatchSignal();
        lock (_gate)
        {
            if (_signals.TryAdd(name, []))
            {
                _names = _names.Add(name);
            }

            _signals[name].Add(signal);
            _count++;
        }

        return signal;
    }

    public void Remove(WatchedName name, WatchSignal signal)
    {
        lock (_gate)
        {
            _count--;
            _signals[name].Remove(signal);
            if (_signals[name].Count == 0)
            {
                _signals.Remove(name);
                _names = _names.Remove(name);
            }
        }
    }

    public void WakeAll(WatchNotification notification)
    {
        lock (_gate)
        {
            Wake(_signals.Keys, notification);
        }
    }

    /// <summary>Wakes the watches that a summary concerns.</summary>
    public void Wake(ChangeSummary summary, WatchNotification notification)
    {
        lock (_gate)
        {
            var prefixes = summary.Keys.SelectMany(_names.PrefixesOf).Select(static prefix => new WatchedName(prefix, IsLock: false));
            var locks = summary.AreLocksKnown ? summary.Locks.Where(_signals.ContainsKey) : _signals.Keys.Where(static name => name.IsLock);
            Wake(prefixes.Concat(locks), notification);
        }
    }

    private void Wake(IEnumerable<WatchedName> names, WatchNotification notification)
    {
        foreach (var signal in names.Distinct().SelectMany(name => _signals[name]))
        {
            signal.Raise(notification);
        }
    }
}
