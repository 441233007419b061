using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>Runs <see cref="CoordinationState.Clock"/>, by which entries expire, on the coordinator, and decides when to commit it. Pure.</summary>
internal sealed class ExpiryClock
{
    /// <summary>
    /// How often the clock is committed while there are entries with a time to live. A new coordinator that gets no timer snapshot continues from the last
    /// commit.
    /// </summary>
    public static readonly TimeSpan CommitPeriod = TimeSpan.FromSeconds(1);

    /// <summary>The node's time at which this clock read zero.</summary>
    private Instant _startedAt;
    private bool _isCommitRequested;

    public TimeSpan Read(Instant now) => now - _startedAt;

    public void Set(Instant now, TimeSpan time) => _startedAt = now - time;

    /// <summary>Moves the clock forward to the committed time, if it is behind.</summary>
    public void CatchUp(Instant now, TimeSpan committed) => _startedAt = Instant.Min(_startedAt, now - committed);

    public void RequestCommit() => _isCommitRequested = true;

    public void OnCommitProposed() => _isCommitRequested = false;

    public bool IsCommitDue(Instant now, CoordinationState state)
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
