namespace Gossip.Tool;

/// <summary>Checks that the table, and the register of the locks and the store, each have a majority of their voters. Only a read proves that.</summary>
internal static class MajorityCheck
{
    private const string Table = "table";
    private const string RecoverCommand = "gossip table recover";

    /// <param name="node">The tool's node.</param>
    /// <param name="expectsTable">Whether the application's options have a table. Otherwise a cluster without one is fine.</param>
    /// <param name="cancellationToken">Cancels the reads.</param>
    public static async Task<IEnumerable<Finding>> RunAsync(GossipNode node, bool expectsTable, CancellationToken cancellationToken)
    {
        if (!node.View.Members.Any(static member => !member.IsLocal))
        {
            return [];
        }

        if (!expectsTable && !(await node.GetTableStatusAsync(cancellationToken)).IsFounded)
        {
            return [new(Table, Verdict.Note, "No member has a table. That is fine unless the cluster needs locks, the store or Orleans.")];
        }

        var isRead = await Task.WhenAll(
            SucceedsAsync(async () => await node.Table.ReadAllAsync(cancellationToken)),
            SucceedsAsync(async () => await node.Locks.FindAsync(nameof(MajorityCheck), cancellationToken)));
        var status = await node.GetTableStatusAsync(cancellationToken);
        var table = Describe(Table, status, isRead[0]);
        return status.Coordination is { } locks ? [table, Describe("locks and store", locks, isRead[1])] : [table];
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
        var diagnosis = status.Diagnosis.Length > 0 ? status.Diagnosis : "The voters are alive, but did not answer in time. See their logs.";
        return new(subject, Verdict.Problem, $"There is no majority. {diagnosis}{advice}");
    }

    private static async Task<bool> SucceedsAsync(Func<Task> read)
    {
        try
        {
            await read();
            return true;
        }
        catch (Exception e) when (e is TableUnavailableException or TableSupersededException or CoordinationUnavailableException)
        {
            return false;
        }
    }
}
