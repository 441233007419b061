namespace Gossip.Coordination;

/// <summary>Finds the changes of the store that a watcher has not seen yet.</summary>
/// <param name="prefix">The beginning of the keys.</param>
/// <param name="position">The version up to which it has seen all changes; 0 for none.</param>
internal sealed class StoreReader(string prefix, long position)
{
    private long _position = position;
    private CoordinationState? _last;
    private bool _hasGap;

    /// <summary>The changes up to a state, each with the position after it.</summary>
    public IEnumerable<(StoredChange Change, long Position, bool HasGap)> Read(CoordinationState state)
    {
        var changes = (_position == 0 || _position > state.Version ? null : state.ChangesSince(_position))?.Where(change => change.Key.StartsWith(prefix, StringComparison.Ordinal));
        _hasGap |= changes is null && _position > 0;
        StoredChange? previous = null;
        foreach (var change in changes ?? Compare(state))
        {
            if (previous is not null)
            {
                // Changes of one version belong together. A watch that ends between them sees all of them again.
                _position = previous.Version < change.Version ? previous.Version : _position;
                yield return (previous, _position, _hasGap);
                _hasGap = false;
            }

            previous = change;
        }

        if (_hasGap && _last is null)
        {
            previous ??= new StoredChange(state.Version, Key: "", Entry: null); // without it, the watcher would keep entries that were removed
        }

        (_position, _last) = (state.Version, state);
        if (previous is not null)
        {
            yield return (previous, _position, _hasGap);
            _hasGap = false;
        }
    }

    /// <summary>The difference to the last state, as changes of one version.</summary>
    private IEnumerable<StoredChange> Compare(CoordinationState state) =>
        (_last?.List(prefix) ?? []).Where(entry => state.Find(entry.Key) is null).Select(entry => new StoredChange(state.Version, entry.Key, Entry: null))
            .Concat(state.List(prefix).Where(entry => _last?.Find(entry.Key)?.Version != entry.Version).Select(entry => new StoredChange(state.Version, entry.Key, entry)));
}
