namespace Gossip.Tool;

/// <summary>Checks that the table and the lock store each have a majority of their voters. Only a read proves that.</summary>
internal static class MajorityCheck
{
    /// <param name="call">The call.</param>
    /// <param name="node">The tool's node.</param>
    /// <param name="expectsTable">Whether the application's options have a table. Otherwise a cluster without one is fine.</param>
    public static async Task<IEnumerable<Finding>> RunAsync(VerbContext call, GossipNode node, bool expectsTable)
    {
        await SiloDiscoveryWaiter.UntilMembersAreKnownAsync(call, node);
        var hasTable = (await node.GetTableStatusAsync(call.Token)).IsFounded;
        if (!expectsTable && !hasTable && !await TableVerb.DoMembersExpectTableAsync(call, node))
        {
            return [new(TableVerb.Table, Severity.Note, "No member has a table. That is fine unless you use locks, the store or UseGossipClustering().")];
        }

        var errors = await TableVerb.ProbeAsync(call, node, isLocksOnly: false);
        await SiloDiscoveryWaiter.UntilMembersAreKnownAsync(call, node);
        var status = await node.GetTableStatusAsync(call.Token);
        Finding[] table =
        [
            Describe(TableVerb.Table, status, isRead: errors.Table is null), .. CountMachines(status), .. VoterCheck.Run(node.View, status),
            .. FindCrowdedZone(status),
        ];
        if (status.Coordination is not { } store)
        {
            return table;
        }

        var shown = TableVerb.HaveSameTrouble(status, store) ? store with { Diagnosis = TableVerb.SameCause } : store;
        return [.. table, Describe(TableVerb.LockStore, shown, isRead: errors.LockStore is null)];
    }

    public static IEnumerable<Finding> CountMachines(TableStatus status) => status.IsAvailable
        ? [new("machines", TableVerb.CountMachinesThatMayFail(status) > 0 ? Severity.Good : Severity.Note, TableVerb.DescribeMachines(status))]
        : [];

    /// <summary>An only voter cannot be spread.</summary>
    public static IEnumerable<Finding> FindCrowdedZone(TableStatus status) => status.Voters.GroupBy(static voter => voter.Zone, StringComparer.Ordinal)
        .Where(zone => zone.Key.Length > 0 && zone.Count() > Math.Max(1, status.Voters.Length / 2))
        .Select(zone => new Finding(
            "zones",
            Severity.Note,
            $"{zone.Count()} of {status.Voters.Length} voters are in the zone '{zone.Key}': "
            + $"{string.Join(", ", zone.Select(static voter => voter.Node.DisplayName))}. If that zone is lost, "
            + "the table and the store need a manual recovery. Run nodes in three zones, so that the voters spread out."));

    private static Finding Describe(string subject, TableStatus status, bool isRead)
    {
        if (isRead)
        {
            return status.Diagnosis.Length == 0
                ? new(subject, Severity.Good, $"All voters are available ({status.Voters.Length}).")
                : new(subject, Severity.Note, $"A majority is available, but not all voters: {status.Diagnosis}");
        }

        if (!status.IsFounded)
        {
            return new(subject, Severity.Problem, $"There is no majority. {status.Diagnosis}");
        }

        // The diagnosis advises a recovery if members report that the voters are missing. Silence towards this tool proves nothing.
        var summary = status.HasQuorum
            ? "A majority seems alive, but did not respond. See the voters' logs, and check that this machine reaches their AdvertiseAddress."
            : "There is no majority.";
        return new(subject, Severity.Problem, $"{summary} {status.Diagnosis}".TrimEnd());
    }
}
