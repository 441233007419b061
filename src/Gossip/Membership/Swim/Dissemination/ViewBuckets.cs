using System.Buffers;
using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// Groups members by their <see cref="ViewDigest"/> bucket, in a single scan of the member table. A member is identified by its slot (index) in the table.
/// </summary>
/// <remarks>A separate scan for each bucket would take a million steps in a cluster of ten thousand members. The array is pooled.</remarks>
internal readonly struct ViewBuckets : IDisposable
{
    /// <summary>Marks the end of a bucket.</summary>
    public const int End = -1;

    private readonly int _count;
    private readonly int[] _links; // linked lists: [bucket] is the bucket's first slot, and [_count + slot] is the next slot in the same bucket

    /// <summary>Collects the members of the <paramref name="wanted"/> buckets.</summary>
    public ViewBuckets(MemberTable table, ReadOnlySpan<bool> wanted, ProtocolTiming timing, Instant now)
    {
        _count = wanted.Length;
        _links = ArrayPool<int>.Shared.Rent(_count + table.SlotCount);
        _links.AsSpan(0, _count).Fill(End);
        for (var slot = table.SlotCount - 1; slot >= 0; slot--) // backwards, so that each bucket's list is in slot order
        {
            if (table[slot] is not { } member)
            {
                continue;
            }

            var bucket = ViewDigest.BucketOf(member.Id, _count);
            if (wanted[bucket] && ViewDigest.IsIncluded(member, timing, now))
            {
                _links[_count + slot] = _links[bucket];
                _links[bucket] = slot;
            }
        }
    }

    /// <summary>Gets the slot of the first member in a bucket, or <see cref="End"/>.</summary>
    public int First(int bucket) => _links[bucket];

    /// <summary>Gets the slot of the next member in the same bucket, or <see cref="End"/>.</summary>
    public int Next(int slot) => _links[_count + slot];

    public void Dispose() => ArrayPool<int>.Shared.Return(_links);
}
