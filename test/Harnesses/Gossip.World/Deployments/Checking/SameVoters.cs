namespace Gossip.World;

/// <summary>Checks that the lock store follows the voters of the table.</summary>
internal static class SameVoters
{
    /// <summary>Gets the difference between the voters of both registers. Returns null if the lock store has followed the table as far as it can.</summary>
    public static string? FindProblem(Deployment cluster, TableStatus table, TableStatus store) =>
        Describe(table) == Describe(store) || AwaitsFailedVoter(cluster, table, store)
            ? null
            : $"has the voters {Describe(table)} for the table, and {Describe(store)} for the lock store";

    /// <summary>Whether a new voter of the table has failed before it got its seat in the lock store, and no node can replace it.</summary>
    private static bool AwaitsFailedVoter(Deployment cluster, TableStatus table, TableStatus store)
    {
        var hasSpare = cluster.Wanted.Exists(member => !Has(table, member.Node.Id));
        var unseated = table.Voters.Where(voter => !Has(store, voter.Node)).ToList();
        var failed = unseated.FindAll(voter => voter.State == TableVoterState.Missing && !HasLostSeat(voter.Node));
        if (hasSpare || failed.Count == 0 || store.Voters.Any(voter => voter.State != TableVoterState.Missing && !Has(table, voter.Node)))
        {
            return false;
        }

        // The number of voters is odd, so one serving node may have to wait for a second one.
        return unseated.Except(failed).ToList() switch
        {
            [] => true,
            [{ State: TableVoterState.Serving }] => store.MissingVoters == 0,
            _ => false,
        };

        bool HasLostSeat(NodeId node) => cluster.Registers[store.Incarnation].UnseatedAt.TryGetValue(node, out var unseatedAt)
            && unseatedAt >= cluster.Registers[table.Incarnation].SeatedAt.GetValueOrDefault(node);
    }

    private static bool Has(TableStatus status, NodeId node) => status.Voters.Any(voter => voter.Node == node);

    private static string Describe(TableStatus status) =>
        string.Join(' ', status.Voters.Select(static voter => $"{voter.Node.ToString()[..8]}@{voter.Address?.Address}"));
}
