namespace Gossip.Swim;

/// <summary>The present members (alive, suspected or leaving), arranged in a ring by node id. Nodes with the same view compute the same ring.</summary>
/// <remarks>
/// Choosing receivers at random can leave a member out. If each of 60 nodes sends a rumour to 8 others, about one rumour in 60 misses a member. Each node
/// therefore also sends broadcasts to its two neighbours on the ring. A member then misses a broadcast only if the packets from both neighbours are lost
/// too (Voulgaris and van Steen 2007, "Hybrid dissemination").
/// </remarks>
internal static class MemberRing
{
    /// <summary>Gets this node's two neighbours. In a cluster of two, both are the same member. If the node is alone, both are null.</summary>
    public static (Member? Before, Member? After) Neighbours(MemberTable table)
    {
        Member? before = null, after = null;
        foreach (var member in table.All)
        {
            if (!member.IsPresent || member.Slot == MemberTable.LocalSlot)
            {
                continue;
            }

            if (after is null || Precedes(member, after))
            {
                after = member;
            }

            if (before is null || Precedes(before, member))
            {
                before = member;
            }
        }

        return (before, after);

        // The order starts just above this node's id, and wraps around to the lowest id.
        bool Precedes(Member one, Member other)
        {
            var wrapped = HasLowerId(one, table.Local);
            var otherWrapped = HasLowerId(other, table.Local);
            return wrapped == otherWrapped ? HasLowerId(one, other) : otherWrapped;
        }
    }

    private static bool HasLowerId(Member one, Member other) => one.Id.CompareTo(other.Id) < 0;
}
