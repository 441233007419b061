namespace Gossip.Tables;

/// <summary>
/// The trail: a linked list of the keys of recently changed rows. A reader that has an older version of the same table needs to compare only these rows.
/// Comparing all rows would take 2 ms in a table of 10 000. Immutable.
/// </summary>
/// <remarks>The trail is not part of the value that the voters agree on, so a decoded table starts with an empty trail.</remarks>
internal sealed class ChangedKeyList
{
    /// <summary>
    /// The maximum number of keys in a trail, which limits its memory. A trail that would grow longer is reset, and readers then compare all rows once.
    /// </summary>
    public const int MaxLength = 256;

    private readonly ChangedKeyList? _previous;
    private readonly string _key;
    private readonly long _stamp;
    private readonly long _startStamp;
    private readonly int _length;

    private ChangedKeyList(ChangedKeyList? previous, string key, long stamp, long startStamp, int length)
    {
        _previous = previous;
        _key = key;
        _stamp = stamp;
        _startStamp = startStamp;
        _length = length;
    }

    /// <summary>Creates the trail of a table whose earlier commits are unknown.</summary>
    public static ChangedKeyList CreateEmpty(long stamp) => new(previous: null, "", stamp, stamp, length: 0);

    /// <summary>Returns the trail extended by one commit.</summary>
    public ChangedKeyList Add(IReadOnlyCollection<string> keys, long stamp)
    {
        if (_length + keys.Count > MaxLength)
        {
            return CreateEmpty(stamp);
        }

        var changedKeys = this;
        foreach (var key in keys)
        {
            changedKeys = new ChangedKeyList(changedKeys, key, stamp, _startStamp, changedKeys._length + 1);
        }

        return changedKeys;
    }

    /// <summary>Gets the keys of the rows that may differ from an older version of the same table.</summary>
    /// <param name="stamp">The stamp (commit counter) of the older version.</param>
    /// <returns>The keys, each once and in ordinal order, or null when the trail does not go back that far.</returns>
    public SortedSet<string>? GetKeysSince(long stamp)
    {
        if (stamp < _startStamp)
        {
            return null;
        }

        var keys = new SortedSet<string>(StringComparer.Ordinal);
        for (var changedKeys = this; changedKeys is { _length: > 0 } && changedKeys._stamp > stamp; changedKeys = changedKeys._previous)
        {
            keys.Add(changedKeys._key);
        }

        return keys;
    }
}
