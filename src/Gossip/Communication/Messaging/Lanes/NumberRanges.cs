using System.Runtime.InteropServices;

namespace Gossip.Messaging;

/// <summary>A set of message numbers, kept as ranges of consecutive numbers. Most numbers are added in order. Not thread-safe.</summary>
/// <param name="maxCount">The largest length of one range.</param>
internal sealed class NumberRanges(int maxCount)
{
    private readonly List<(ulong First, int Count)> _ranges = [];

    public bool IsEmpty => _ranges.Count == 0;

    public void Add(ulong number)
    {
        if (IsEmpty || !TryExtend(ref CollectionsMarshal.AsSpan(_ranges)[^1], (number, 1)))
        {
            _ranges.Add((number, 1));
        }
    }

    /// <summary>Sorts the ranges, and merges adjacent ones. The result is valid until the set changes.</summary>
    public ReadOnlySpan<(ulong First, int Count)> Merge()
    {
        var ranges = CollectionsMarshal.AsSpan(_ranges);
        ranges.Sort();
        var count = 0;
        foreach (var range in ranges)
        {
            if (count == 0 || !TryExtend(ref ranges[count - 1], range))
            {
                ranges[count++] = range;
            }
        }

        CollectionsMarshal.SetCount(_ranges, count);
        return ranges[..count];
    }

    public void Clear() => _ranges.Clear();

    private bool TryExtend(ref (ulong First, int Count) range, (ulong First, int Count) next)
    {
        if (range.First + (ulong)range.Count != next.First || range.Count + next.Count > maxCount)
        {
            return false;
        }

        range.Count += next.Count;
        return true;
    }
}
