namespace Gossip.Coordination;

/// <summary>
/// Remembers the keys of the changes that a <see cref="ChangeLog"/> has dropped, so that a watch of other keys has no gap. Thread-safe.
/// </summary>
/// <remarks>
/// It is local to a process, and all logs that descend from one log share it. So it may know changes that a log still has, or that were never chosen. That,
/// like the merging of keys into ranges, can cause a needless gap, but never hides one.
/// </remarks>
/// <param name="startVersion">The version after which all dropped changes are known.</param>
internal sealed class DroppedChanges(long startVersion)
{
    /// <summary>The greatest number of keys and ranges of keys.</summary>
    public const int MaxRanges = 512;

    /// <summary>The number of neighbours that are merged to make room. Those with the longest common prefix most likely belong together.</summary>
    private const int MergedAtOnce = 64;

    private readonly List<KeyRange> _ranges = [];
    private readonly Lock _gate = new();

    public void Add(string key, long version)
    {
        lock (_gate)
        {
            var index = FirstNotBefore(key);
            if (index == _ranges.Count || string.CompareOrdinal(_ranges[index].First, key) > 0)
            {
                _ranges.Insert(index, new KeyRange(key, key, version, Earlier: 0));
                MergeIfFull();
            }
            else if (_ranges[index] is var range && range.Latest != version)
            {
                var latest = Math.Max(range.Latest, version);
                var earlier = range.First == range.Last ? Math.Max(range.Earlier, Math.Min(range.Latest, version)) : latest;
                _ranges[index] = range with { Latest = latest, Earlier = earlier };
            }
        }
    }

    /// <summary>Gets the keys with a prefix that changed exactly once after a version. Returns null if there may be other changes with that prefix.</summary>
    public List<(string Key, long Version)>? Since(long version, string prefix)
    {
        if (version < startVersion)
        {
            return null;
        }

        List<(string, long)> changed = [];
        lock (_gate)
        {
            for (var i = FirstNotBefore(prefix); i < _ranges.Count && string.CompareOrdinal(_ranges[i].First, 0, prefix, 0, prefix.Length) <= 0; i++)
            {
                if (_ranges[i].Earlier > version)
                {
                    return null;
                }

                if (_ranges[i].Latest > version)
                {
                    changed.Add((_ranges[i].First, _ranges[i].Latest));
                }
            }
        }

        return changed;
    }

    /// <summary>Gets spans that cover all keys whose changes after a version were dropped. Returns null if some are not known.</summary>
    public List<KeySpan>? KeysSince(long version)
    {
        if (version < startVersion)
        {
            return null;
        }

        lock (_gate)
        {
            var changed = _ranges.Where(range => range.Latest > version);
            return [.. changed.Select(static range => range.First == range.Last ? new KeySpan(range.First) : new KeySpan(range.First, range.Last))];
        }
    }

    private int FirstNotBefore(string key)
    {
        var low = 0;
        var high = _ranges.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (string.CompareOrdinal(_ranges[middle].Last, key) < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    private void MergeIfFull()
    {
        if (_ranges.Count <= MaxRanges)
        {
            return;
        }

        var start = Enumerable.Range(0, _ranges.Count - MergedAtOnce + 1)
            .MaxBy(i => _ranges[i].First.AsSpan().CommonPrefixLength(_ranges[i + MergedAtOnce - 1].Last));
        var latest = _ranges.Skip(start).Take(MergedAtOnce).Max(static range => range.Latest);
        _ranges[start] = new KeyRange(_ranges[start].First, _ranges[start + MergedAtOnce - 1].Last, latest, latest);
        _ranges.RemoveRange(start + 1, MergedAtOnce - 1);
    }

    /// <summary>A single key, with the versions of its last two dropped changes. For a merged range, both versions are that of its last change.</summary>
    private readonly record struct KeyRange(string First, string Last, long Latest, long Earlier);
}
