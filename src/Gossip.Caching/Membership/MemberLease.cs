namespace Gossip.Caching;

/// <summary>The time for which this member may serve its entries, because a majority has promised not to remove it.</summary>
internal sealed class MemberLease
{
    /// <summary>Zero without a lease. <see cref="TimeSpan.MaxValue"/> for the only member of a table.</summary>
    public TimeSpan End { get; private set; }

    public bool IsValid(TimeSpan now) => now < End;

    public void ExtendTo(TimeSpan end)
    {
        if (end > End)
        {
            End = end;
        }
    }

    /// <summary>Gives a member that was alone an ordinary lease, because other members could now remove it.</summary>
    public void MakeFinite(TimeSpan now)
    {
        if (End == TimeSpan.MaxValue)
        {
            End = now + CacheTiming.Lease;
        }
    }

    public void Release() => End = TimeSpan.Zero;
}
