namespace Gossip.Caching;

/// <summary>Keeps each machine below half of the votes, so that the cache outlives any one of three or more machines. Pure.</summary>
internal static class MachineVoteLimit
{
    private const int MinMachines = 3;

    /// <summary>Chooses the youngest members of a crowded machine. Chooses none while the machine of a member is unknown.</summary>
    /// <param name="table">The present members and the new ones.</param>
    /// <param name="staying">Those that the next table lists.</param>
    /// <param name="machineOf">Gets a member's <see cref="NodeStatus.Machine"/>.</param>
    public static ulong ChooseNonVoters(PartitionTable table, ulong staying, Func<CacheMember, ulong> machineOf)
    {
        var machines = table.In(staying).GroupBy(machineOf).ToList();
        if (machines.Count < MinMachines || table.Members.Any(member => machineOf(member) == 0))
        {
            return 0;
        }

        var crowded = machines.MaxBy(static machine => machine.Count())!;
        var votesElsewhere = PartitionTable.CountOf(staying) - crowded.Count();
        return crowded.Skip(votesElsewhere - 1).Aggregate(0UL, static (set, member) => set | member.Bit);
    }
}
