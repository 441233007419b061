using Gossip.Agreement;
using Gossip.Registers;
using Gossip.Runtime;
using Gossip.Tables;

namespace Gossip.Coordination;

/// <summary>
/// Restores the hidden table row that identifies the lock store and its voters. A node of library version 0.1 deletes that row when it clears the table.
/// Without that row, a node that has not yet learned of the voters by gossip would create a second lock store. Only the voters of the lock store restore the
/// row.
/// </summary>
internal static class CoordinationRowKeeper
{
    /// <summary>The pause after each check, so that a burst of table changes causes only a few reads.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Checks the row after each change of the table, until the node stops.</summary>
    public static async Task RunAsync(AgreementHost register, TableClient table, INodeContext node)
    {
        var stopped = node.Stopped;
        await foreach (var version in table.WatchAsync(stopped).ConfigureAwait(false))
        {
            bool isChecked;
            do
            {
                isChecked = await TryCheckAsync(register, table, stopped).ConfigureAwait(false);
                await Task.Delay(Pause, node.TimeProvider, stopped).ConfigureAwait(false);
            }
            while (!isChecked);
        }
    }

    private static async ValueTask<bool> TryCheckAsync(AgreementHost register, TableClient table, CancellationToken stopped)
    {
        try
        {
            var origin = await register.Pump.InvokeAsync(
                static (engine, _) => engine.IsVoter && !engine.HistoryId.IsNone ? new RegisterOrigin(engine.HistoryId, engine.Configuration!) : null,
                stopped).ConfigureAwait(false);
            if (origin is not null)
            {
                await table.GetOrAddHiddenRowAsync(CoordinationRow.Write(origin), stopped).ConfigureAwait(false);
            }

            return true;
        }
        catch (GossipException)
        {
            return false; // the table has no majority at present
        }
    }
}
