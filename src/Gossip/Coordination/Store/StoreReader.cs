namespace Gossip.Coordination;

/// <summary>Finds the changes of the store that a watcher has not seen yet.</summary>
/// <param name="prefix">The prefix of the keys to watch.</param>
/// <param name="position">The version up to which the watcher has seen all changes; 0 for a new watch.</param>
internal sealed class StoreReader(string prefix, long position)
{
    private long _position = position;
    private CoordinationState? _last;
    private bool _hasGap;

    /// <summary>Returns the unseen changes up to the given state, each with the position from which a watch can resume after it.</summary>
    public IEnumerable<(StoredChange Change, long Position, bool HasGap)> Read(CoordinationState state)
    {
        var isOtherRegister = _last is not null && _last.Register != state.Register;
        var changes = (_position == 0 || _position > state.Version || isOtherRegister ? null : state.ChangesSince(_position))?.Where(change =>
            change.Key.StartsWith(prefix, StringComparison.Ordinal));
        _hasGap |= changes is null && _position > 0;
        StoredChange? previous = null;
        foreach (var change in changes ?? Compare(state))
        {
            if (previous is not null)
            {
                // The changes of one version form a transaction. The position advances only with the last of them, so a watch that is resumed mid-transaction
                // sees them all again.
                _position = previous.Version < change.Version ? previous.Version : _position;
                yield return (previous, _position, _hasGap);
                _hasGap = false;
            }

            previous = change;
        }

        if (_hasGap && _last is null)
        {
            previous ??= new StoredChange(state.Version, Key: "", Entry: null); // reports the gap, so the watcher can drop removed entries
        }

        (_position, _last) = (state.Version, state);
        if (previous is not null)
        {
            yield return (previous, _position, _hasGap);
            _hasGap = false;
        }
    }

    /// <summary>Compares a state with the one that was read last, and returns the differences as changes of a single version.</summary>
    private IEnumerable<StoredChange> Compare(CoordinationState state) =>
        (_last?.List(prefix) ?? []).Where(entry => state.Find(entry.Key) is null).Select(entry => new StoredChange(state.Version, entry.Key, Entry: null))
            .Concat(
                state.List(prefix)
                    .Where(entry => _last?.Find(entry.Key)?.Version != entry.Version)
                    .Select(entry => new StoredChange(state.Version, entry.Key, entry)));
}
