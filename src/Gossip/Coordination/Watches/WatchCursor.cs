namespace Gossip.Coordination;

/// <summary>Finds the changes of the store that a watcher has not seen yet. It keeps the versions of its keys, to find the differences after a gap.</summary>
/// <param name="prefix">The prefix of the keys to watch.</param>
/// <param name="position">The version up to which the watcher has seen all changes; 0 for a new watch.</param>
internal sealed class WatchCursor(string prefix, long position)
{
    private long _position = position;

    /// <summary>The version of each key that the watcher knows. Null before the first answer.</summary>
    private Dictionary<string, long>? _versions;
    private Guid _register;
    private bool _hasGap;

    /// <summary>The question whose answer, with all its pages, <see cref="Read"/> takes next.</summary>
    public ReadQuestion Question => new(ReadKind.Changes, prefix) { Number = _position, Register = _register, WantsKeys = _versions is null };

    /// <summary>Returns the unseen changes, each with the position from which a watch can resume after it.</summary>
    public IEnumerable<(StoredChange Change, long Position, bool HasGap)> Read(ReadAnswer answer)
    {
        _hasGap |= answer.ReplacesChanges && _position > 0;
        StoredChange? previous = null;
        foreach (var change in answer.ReplacesChanges ? Compare(answer) : answer.Changes)
        {
            if (previous is not null)
            {
                // The changes of one version form a transaction. The position advances only with the last of them, so a watch that is resumed mid-transaction
                // sees them all again.
                if (previous.Version < change.Version)
                {
                    _position = previous.Version;
                }

                yield return (previous, _position, _hasGap);
                _hasGap = false;
            }

            previous = change;
        }

        if (_hasGap && _versions is null)
        {
            previous ??= new StoredChange(answer.Version, Key: "", Entry: null); // reports the gap, so the watcher can drop removed entries
        }

        Remember(answer);
        if (previous is not null)
        {
            yield return (previous, _position, _hasGap);
            _hasGap = false;
        }
    }

    private void Remember(ReadAnswer answer)
    {
        _position = answer.Version;
        _register = answer.Register;
        if (_versions is null || answer.ReplacesChanges)
        {
            _versions = new(StringComparer.Ordinal);
            foreach (var entry in answer.Entries)
            {
                _versions[entry.Key] = entry.Version;
            }

            return;
        }

        foreach (var change in answer.Changes)
        {
            _versions.Remove(change.Key);
            if (change.Entry is not null)
            {
                _versions.Add(change.Key, change.Version);
            }
        }
    }

    /// <summary>Compares the current entries with those that the watcher knows, and returns the differences as changes of a single version.</summary>
    private IEnumerable<StoredChange> Compare(ReadAnswer answer)
    {
        var removedKeys = _versions?.Keys.Except(answer.Entries.Select(static entry => entry.Key), StringComparer.Ordinal) ?? [];
        var removals = removedKeys.Order(StringComparer.Ordinal).Select(key => new StoredChange(answer.Version, key, Entry: null));
        var writes = answer.Entries
            .Where(entry => _versions?.GetValueOrDefault(entry.Key) != entry.Version)
            .Select(entry => new StoredChange(answer.Version, entry.Key, entry));
        return removals.Concat(writes);
    }
}
