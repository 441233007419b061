using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>Maintains the bucket sums of a <see cref="ViewDigest"/> incrementally, for one member table.</summary>
/// <remarks>
/// A digest then costs a few additions per change instead of a scan of all members. Dead and left members are not part of the stored sums. They are added each
/// time a digest is computed, because a digest includes them only up to a certain age.
/// </remarks>
internal sealed class ViewDigestSums
{
    private readonly ulong[] _sums = new ulong[ViewDigest.MaxBuckets];
    private readonly List<Member> _changed = [];
    private readonly List<Member> _gone = [];

    /// <summary>Records that the hash of a member may have changed.</summary>
    public void OnChange(Member member)
    {
        if (!member.Digest.IsOutdated)
        {
            member.Digest.IsOutdated = true;
            _changed.Add(member);
        }
    }

    public void Compute(MemberTable table, ProtocolTiming timing, Instant now, Span<ulong> buckets)
    {
        Update(table);
        buckets.Clear();
        for (var i = 0; i < _sums.Length; i++)
        {
            buckets[i & (buckets.Length - 1)] += _sums[i]; // the low bits of the node id select the bucket, so a coarse bucket is a sum of fine ones
        }

        for (var i = _gone.Count - 1; i >= 0; i--)
        {
            var member = _gone[i];
            if (!member.IsGone || !table.Contains(member))
            {
                member.Digest.IsInGoneList = false;
                _gone[i] = _gone[^1];
                _gone.RemoveAt(_gone.Count - 1);
            }
            else if (ViewDigest.IsIncluded(member, timing, now))
            {
                buckets[ViewDigest.BucketOf(member.Id, buckets.Length)] += ViewDigest.Hash(member);
            }
        }
    }

    private void Update(MemberTable table)
    {
        foreach (var member in _changed)
        {
            ref var digest = ref member.Digest;
            var isInTable = table.Contains(member);
            var hash = isInTable && !member.IsGone && !member.IsClient ? ViewDigest.Hash(member) : 0;
            _sums[ViewDigest.BucketOf(member.Id, _sums.Length)] += hash - digest.SummedHash;
            digest.SummedHash = hash;
            digest.IsOutdated = false;
            if (isInTable && member.IsGone && !digest.IsInGoneList)
            {
                digest.IsInGoneList = true;
                _gone.Add(member);
            }
        }

        _changed.Clear();
    }
}

/// <summary>The state that <see cref="ViewDigestSums"/> keeps for each member.</summary>
internal struct MemberDigest
{
    /// <summary>The hash that the member currently contributes to the sum of its bucket.</summary>
    public ulong SummedHash;

    /// <summary>Whether the member changed since <c>SummedHash</c> was computed.</summary>
    public bool IsOutdated;

    /// <summary>Whether the member is in the list of dead and left members.</summary>
    public bool IsInGoneList;
}
