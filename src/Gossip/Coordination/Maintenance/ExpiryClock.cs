namespace Gossip.Coordination;

/// <summary>Runs <see cref="CoordinationState.Clock"/>, by which entries expire, on the coordinator, and decides when to commit it. Pure.</summary>
internal sealed class ExpiryClock
{
    /// <summary>
    /// How often the clock is committed while there are entries with a time to live. A new coordinator that gets no note continues from the last commit.
    /// </summary>
    public static readonly TimeSpan CommitPeriod = TimeSpan.FromSeconds(1);

    /// <summary>The difference between this clock and the node's monotonic clock.</summary>
    private long _offset;
    private bool _isCommitRequested;

    public TimeSpan Read(long now) => TimeSpan.FromTicks(now + _offset);

    public void Set(long now, TimeSpan time) => _offset = time.Ticks - now;

    /// <summary>Moves the clock forward to the committed time, if it is behind.</summary>
    public void CatchUp(long now, TimeSpan committed) => _offset = Math.Max(_offset, committed.Ticks - now);

    public void RequestCommit() => _isCommitRequested = true;

    public void OnCommitProposed() => _isCommitRequested = false;

    public bool IsCommitDue(long now, CoordinationState state)
    {
        if (_isCommitRequested)
        {
            return true;
        }

        if (state.Store.Expiring.IsEmpty)
        {
            return false;
        }

        var time = Read(now);
        var hasEntryExpired = state.Store.Expiring[0].Number <= time.Ticks;
        return hasEntryExpired || time - state.Clock >= CommitPeriod;
    }
}
