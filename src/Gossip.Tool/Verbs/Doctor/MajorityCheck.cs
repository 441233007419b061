namespace Gossip.Tool;

/// <summary>Checks that the table and the lock store each have a majority of their voters. Only a read proves that.</summary>
internal static class MajorityCheck
{
    private const string RecoverCommand = "gossip table recover";

    /// <param name="call">The call.</param>
    /// <param name="node">The tool's node.</param>
    /// <param name="expectsTable">Whether the application's options have a table. Otherwise a cluster without one is fine.</param>
    public static async Task<IEnumerable<Finding>> RunAsync(Call call, GossipNode node, bool expectsTable)
    {
        if (!MemberHelpers.SeesOthers(node))
        {
            return [];
        }

        if (!expectsTable && !(await node.GetTableStatusAsync(call.Token)).IsFounded)
        {
            return [new(TableVerb.Table, Verdict.Note, "No member has a table. That is fine unless the cluster needs locks, the store or Orleans.")];
        }

        var errors = await TableVerb.ProbeAsync(call, node, isLocksOnly: false);
        var status = await node.GetTableStatusAsync(call.Token);
        var table = Describe(TableVerb.Table, status, isRead: errors.Table is null);
        return status.Coordination is { } lockStore ? [table, Describe(TableVerb.LockStore, lockStore, isRead: errors.LockStore is null)] : [table];
    }

    private static Finding Describe(string subject, TableStatus status, bool isRead)
    {
        if (isRead)
        {
            return status.Diagnosis.Length == 0
                ? new(subject, Verdict.Good, $"All voters are available ({status.Voters.Length}).")
                : new(subject, Verdict.Note, $"A majority is available, but not all voters: {status.Diagnosis}");
        }

        if (!status.IsFounded)
        {
            return new(
                subject,
                Verdict.Problem,
                "There is no majority, because the members have not created it yet. Start the nodes that their logs wait for, "
                + "and compare Seeds, Table.InitialNodes and Table.Founding on all nodes.");
        }

        var advice = status.Diagnosis.Contains(RecoverCommand, StringComparison.Ordinal)
            ? ""
            : $" If a majority of the voters is lost for good, run `{RecoverCommand}`.";
        var summary = status.HasQuorum ? "A majority seems alive, but did not answer. See the voters' logs." : "There is no majority.";
        return new(subject, Verdict.Problem, $"{summary} {status.Diagnosis}".TrimEnd() + advice);
    }
}
