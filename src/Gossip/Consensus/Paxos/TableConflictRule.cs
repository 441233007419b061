namespace Gossip.Paxos;

/// <summary>Decides which of two tables without data directories goes on when their members meet. Both sides come to the same result. Pure.</summary>
/// <remarks>
/// The older table goes on, because the younger one arose only from not finding it. The exception is a straggler, such as a machine that was frozen while the
/// cluster restarted. A side that knows too few members of the other side stays, and decides again when it learns more.
/// </remarks>
internal sealed class TableConflictRule(PaxosContext context)
{
    private (ulong Table, bool IsOlder) _rival;

    /// <summary>Records the table of a member, in the form of <see cref="HistoryId.Shorten"/>.</summary>
    public void OnRival(ulong table, bool isOlder) => _rival = (table, isOlder);

    public void OnSwitched() => _rival = default;

    public bool IsLostTo(HistoryId other, Configuration voters)
    {
        if (HistoryId.Shorten(other.Incarnation) != _rival.Table || context.UsesDisks)
        {
            return false;
        }

        var own = new Side(context.IsQuorate, CountMembers(context.HistoryId) + (context.Setup.OffersVote ? 1 : 0));
        var rival = new Side(QuorumLoss.IsQuorate(voters, other, self: default, context.Peers), CountMembers(other));
        return _rival.IsOlder ? !rival.IsStragglerBeside(own) : own.IsStragglerBeside(rival);
    }

    private int CountMembers(HistoryId table) => context.Peers.Values.Count(
        peer => peer is { IsPresent: true, Announcement: { IsObserver: false } announcement } && announcement.HistoryId.Incarnation == table.Incarnation);

    private readonly record struct Side(bool HasMajority, int Members)
    {
        public bool IsStragglerBeside(Side other) => !HasMajority && Members < other.Members;
    }
}
