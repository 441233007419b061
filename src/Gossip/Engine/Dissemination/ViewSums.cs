namespace Gossip.Engine;

/// <summary>The sums of a <see cref="ViewDigest"/>, kept up to date for one table.</summary>
/// <remarks>
/// A digest of a large cluster then costs a few additions for each change, not a walk through all members. Dead and left members are
/// added for each digest, because time decides whether it covers them.
/// </remarks>
internal sealed class ViewSums
{
    private readonly ulong[] _sums = new ulong[ViewDigest.MaxBuckets];
    private readonly List<Member> _changed = [];
    private readonly List<Member> _gone = [];

    /// <summary>Notes that the hash of a member may have changed.</summary>
    public void OnChange(Member member)
    {
        if (!member.Digest.IsOutdated)
        {
            member.Digest.IsOutdated = true;
            _changed.Add(member);
        }
    }

    public void Compute(MemberTable table, ProtocolTiming timing, long now, Span<ulong> buckets)
    {
        Update(table);
        buckets.Clear();
        for (var i = 0; i < _sums.Length; i++)
        {
            buckets[i & (buckets.Length - 1)] += _sums[i]; // the low bits of the identity choose the bucket, so coarse buckets are sums of fine ones
        }

        for (var i = _gone.Count - 1; i >= 0; i--)
        {
            var member = _gone[i];
            if (!member.IsGone || table[member.Slot] != member)
            {
                member.Digest.IsListed = false;
                _gone[i] = _gone[^1];
                _gone.RemoveAt(_gone.Count - 1);
            }
            else if (ViewDigest.IsCovered(member, timing, now))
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
            var isThere = table[member.Slot] == member;
            var hash = isThere && !member.IsGone && !member.IsClient ? ViewDigest.Hash(member) : 0;
            _sums[ViewDigest.BucketOf(member.Id, _sums.Length)] += hash - digest.Summed;
            digest.Summed = hash;
            digest.IsOutdated = false;
            if (isThere && member.IsGone && !digest.IsListed)
            {
                digest.IsListed = true;
                _gone.Add(member);
            }
        }

        _changed.Clear();
    }
}

/// <summary>What <see cref="ViewSums"/> stores about a member.</summary>
internal struct MemberDigest
{
    /// <summary>The hash that the member currently contributes to the sum of its bucket.</summary>
    public ulong Summed;

    /// <summary>Whether the member changed since <c>Summed</c> was computed.</summary>
    public bool IsOutdated;

    /// <summary>Whether the list of dead and left members contains it.</summary>
    public bool IsListed;
}
