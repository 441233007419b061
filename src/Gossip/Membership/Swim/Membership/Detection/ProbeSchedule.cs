namespace Gossip.Swim;

/// <summary>
/// Chooses the next member to probe, in round-robin order (SWIM §4.3). The list is shuffled after each round, and new members are inserted at a random
/// position. In a cluster of n members, each is therefore probed within 2n − 1 probe intervals.
/// </summary>
internal sealed class ProbeSchedule(EngineContext context)
{
    private readonly List<Member> _ring = [];
    private int _next;

    public void Add(Member member)
    {
        if (!member.Scheduled)
        {
            if (_ring.Count > 2 * context.Table.Count)
            {
                // Members that joined and left within one round are still in the list. Remove them so that it does not keep growing.
                _ring.RemoveAll(IsStale);
                _next = 0;
            }

            member.Scheduled = true;
            _ring.Insert(context.Random.Next(_ring.Count + 1), member);
        }
    }

    /// <summary>Gets the next member to probe, or null when there is none.</summary>
    public Member? Next()
    {
        for (var tries = _ring.Count; tries > 0; tries--)
        {
            if (_next >= _ring.Count)
            {
                _next = 0;
                Shuffle();
            }

            var member = _ring[_next];
            if (IsStale(member))
            {
                _ring[_next] = _ring[^1];
                _ring.RemoveAt(_ring.Count - 1);
                continue;
            }

            _next++;
            return member;
        }

        return null;
    }

    /// <summary>Whether a member must be removed from the list. If so, marks it as not scheduled, so that it can be added again when it comes back.</summary>
    private bool IsStale(Member member)
    {
        var stale = !member.IsPresent || !context.Table.Contains(member);
        if (stale)
        {
            member.Scheduled = false;
        }

        return stale;
    }

    private void Shuffle()
    {
        for (var i = _ring.Count - 1; i > 0; i--)
        {
            var j = context.Random.Next(i + 1);
            (_ring[i], _ring[j]) = (_ring[j], _ring[i]);
        }
    }
}
