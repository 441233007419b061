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
        return FindHiddenRow(await _register.ReadAsync(_timeout, cancellationToken).ConfigureAwait(false))?.Value;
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

    /// <summary>Removes all rows except the hidden one. Without that row, nodes would create a second register for the locks and the key-value store.</summary>
    private async Task<TableResult> ClearAsync(CancellationToken cancellationToken)
    {
        var start = _time.GetTimestamp();
        while (true)
        {
            ThrowIfStopped();
            var value = await _register.ReadAsync(GetRemainingTime(start), cancellationToken).ConfigureAwait(false);
            if (FindHiddenRow(value) is null)
            {
                return await ChangeAsync(new ClearTable(), GetRemainingTime(start), cancellationToken).ConfigureAwait(false);
            }

            var table = (TableState)value.State;
            var removal = new RemoveRows([.. table.Rows.Where(static row => row.Key != TableState.HiddenKey).Select(static row => (row.Key, row.Value.Stamp))]);
            var result = await ChangeAsync(removal, GetRemainingTime(start), cancellationToken).ConfigureAwait(false);
            if (result.Version.Stamp <= table.Version.Stamp + (result.Outcome == TableOutcome.Done ? 1 : 0))
            {
                return result; // no other change came in between, so only the hidden row is left
            }
        }
    }
}
