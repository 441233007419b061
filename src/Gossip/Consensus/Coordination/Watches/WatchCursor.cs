namespace Gossip.Coordination;

/// <summary>Finds the changes of the store that a watcher has not seen yet. It keeps its keys, to find the removed ones after a gap.</summary>
/// <param name="prefix">The prefix of the keys to watch.</param>
/// <param name="position">The version up to which the watcher has seen all changes; 0 for a new watch.</param>
internal sealed class WatchCursor(string prefix, long position)
{
    private long _position = position;

    /// <summary>The keys that the watcher knows. Null before the first answer.</summary>
    private HashSet<string>? _keys;
    private Guid _register;
    private bool _hasGap;

    public bool HidesLibraryEntries { get; init; }

    /// <summary>The question whose answer, with all its pages, <see cref="Read"/> takes next.</summary>
    public StoreQuery Question => new(ReadKind.Changes, prefix) { Number = _position, Register = _register, WantsKeys = _keys is null };

    /// <summary>Returns the unseen changes, each with the position from which a watch can resume after it.</summary>
    public IEnumerable<(StoredChange Change, long Position, bool HasGap)> Read(StoreQueryResult answer)
    {
        answer = HidesLibraryEntries ? WithoutLibraryEntries(answer) : answer;
        _hasGap |= answer.ReplacesChanges && _position > 0;
        StoredChange? previous = null;
        foreach (var change in answer.ReplacesChanges ? ListAll(answer) : answer.Changes)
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

        if (_hasGap && _keys is null)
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

    private StoreQueryResult WithoutLibraryEntries(StoreQueryResult answer)
    {
        var changes = answer.Changes.RemoveAll(change => change.Entry is { } entry ? LibraryEntries.Contains(entry) : IsRemovalOfLibrary(change.Key));
        return answer with { Entries = answer.Entries.RemoveAll(LibraryEntries.Contains), Changes = changes };

        // Under the cache's prefix, an entry was the application's if the watcher has seen it. One that has just resumed cannot know.
        bool IsRemovalOfLibrary(string key)
        {
            if (!key.StartsWith(ShareKinds.CachePrefix, StringComparison.Ordinal))
            {
                return LibraryEntries.IsReserved(key);
            }

            var mayHaveSeen = _keys is null || _keys.Contains(key);
            return !mayHaveSeen && !IsWrittenByApplication(key);
        }

        bool IsWrittenByApplication(string key) =>
            answer.Changes.Any(change => change.Key == key && change.Entry is { } written && !LibraryEntries.Contains(written));
    }

    private void Remember(StoreQueryResult answer)
    {
        _position = answer.Version;
        _register = answer.Register;
        if (_keys is null || answer.ReplacesChanges)
        {
            _keys = new(answer.Entries.Select(static entry => entry.Key), StringComparer.Ordinal);
            return;
        }

        foreach (var change in answer.Changes)
        {
            _ = change.Entry is null ? _keys.Remove(change.Key) : _keys.Add(change.Key);
        }
    }

    /// <summary>Returns the removals that the watcher is known to lack, and then all current entries, as changes of a single version.</summary>
    private IEnumerable<StoredChange> ListAll(StoreQueryResult answer)
    {
        var removedKeys = _keys?.Except(answer.Entries.Select(static entry => entry.Key), StringComparer.Ordinal) ?? [];
        var removals = removedKeys.Order(StringComparer.Ordinal).Select(key => new StoredChange(answer.Version, key, Entry: null));
        return removals.Concat(answer.Entries.Select(entry => new StoredChange(answer.Version, entry.Key, entry)));
    }
}
