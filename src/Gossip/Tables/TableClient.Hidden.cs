using Gossip.Agreement;

namespace Gossip.Tables;

/// <content>
/// Manages the hidden row, which users do not see. It identifies the separate register (agreed value) that holds the locks and the key-value store.
/// </content>
internal sealed partial class TableClient
{
    /// <summary>Reads the hidden row; null when there is none.</summary>
    public async Task<ReadOnlyMemory<byte>?> ReadHiddenRowAsync(CancellationToken cancellationToken)
    {
        ThrowIfStopped();
        return FindHiddenRow(await _register.ReadAsync(Timeout, cancellationToken).ConfigureAwait(false))?.Value;
    }

    /// <summary>Adds the hidden row, unless there is one.</summary>
    /// <returns>The hidden row that is in the table afterwards: the existing one, or the one just added.</returns>
    public async Task<ReadOnlyMemory<byte>> GetOrAddHiddenRowAsync(ReadOnlyMemory<byte> row, CancellationToken cancellationToken)
    {
        var start = _time.GetTimestamp();
        while (true)
        {
            var value = await _register.ReadAsync(GetRemainingTime(start), cancellationToken).ConfigureAwait(false);
            if (FindHiddenRow(value) is { } found)
            {
                return found.Value;
            }

            var version = ((TableState)value.State).Version;
            if (await WriteAsync(
                new InsertRow(version, TableState.HiddenKey, row, IsTerminal: true, Floor),
                version,
                TableState.HiddenKey,
                row.Length,
                cancellationToken).ConfigureAwait(false) is not null)
            {
                return row;
            }
        }
    }

    private static StoredRow? FindHiddenRow(RegisterValue value) => ((TableState)value.State).Rows.GetValueOrDefault(TableState.HiddenKey);

    /// <summary>
    /// Removes all rows except the hidden one. Without that row, nodes would create a second register for the locks and the key-value store. The rows are
    /// named one by one, because <see cref="ClearTable"/> would also remove a hidden row that was added after the read.
    /// </summary>
    private async Task<TableResult> ClearAsync(CancellationToken cancellationToken)
    {
        var start = _time.GetTimestamp();
        var hasRemoved = false;
        try
        {
            while (true)
            {
                ThrowIfStopped();
                var table = (TableState)(await _register.ReadAsync(GetRemainingTime(start), cancellationToken).ConfigureAwait(false)).State;
                var rows = table.Rows.Where(static row => row.Key != TableState.HiddenKey).Select(static row => (row.Key, row.Value.Stamp));
                var result = await ChangeAsync(new RemoveRows([.. rows]), GetRemainingTime(start), cancellationToken).ConfigureAwait(false);
                hasRemoved |= result.Outcome == TableOutcome.Done;
                if (result.Version.Stamp <= table.Version.Stamp + (result.Outcome == TableOutcome.Done ? 1 : 0))
                {
                    return result; // no other change came in between, so only the hidden row is left
                }
            }
        }
        catch (TableUnavailableException e) when (hasRemoved && !e.MayHaveHappened)
        {
            throw new TableUnavailableException($"Some rows were removed, but rows that were written meanwhile may remain. {e.Message}", mayHaveHappened: true);
        }
    }
}
