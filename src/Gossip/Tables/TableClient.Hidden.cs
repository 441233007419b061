using Gossip.Agreement;

namespace Gossip.Tables;

/// <content>The row that names the register of locks and store.</content>
internal sealed partial class TableClient
{
    /// <summary>Reads the hidden row; null when there is none.</summary>
    public async Task<ReadOnlyMemory<byte>?> ReadHiddenAsync(CancellationToken cancellationToken)
    {
        DemandRunning();
        return Hidden(await _register.ReadAsync(_timeout, cancellationToken).ConfigureAwait(false))?.Value;
    }

    /// <summary>Adds the hidden row, unless there is one.</summary>
    /// <returns>The row that the table has then.</returns>
    public async Task<ReadOnlyMemory<byte>> AddHiddenAsync(ReadOnlyMemory<byte> row, CancellationToken cancellationToken)
    {
        var start = _time.GetTimestamp();
        while (true)
        {
            var value = await _register.ReadAsync(Remaining(start), cancellationToken).ConfigureAwait(false);
            if (Hidden(value) is { } found)
            {
                return found.Value;
            }

            var version = ((TableState)value.State).Version;
            if (await WriteAsync(new InsertRow(version, TableState.HiddenKey, row, IsTerminal: true, Floor), version, TableState.HiddenKey, row.Length, cancellationToken).ConfigureAwait(false) is not null)
            {
                return row;
            }
        }
    }

    private static StoredRow? Hidden(RegisterValue value) => ((TableState)value.State).Rows.GetValueOrDefault(TableState.HiddenKey);

    /// <summary>Removes all rows but the hidden one: without it, nodes would create a second register beside the one that exists.</summary>
    private async Task<TableResult> ClearAsync(CancellationToken cancellationToken)
    {
        var start = _time.GetTimestamp();
        while (true)
        {
            DemandRunning();
            var value = await _register.ReadAsync(Remaining(start), cancellationToken).ConfigureAwait(false);
            if (Hidden(value) is null)
            {
                return await ChangeAsync(new ClearTable(), Remaining(start), cancellationToken).ConfigureAwait(false);
            }

            var table = (TableState)value.State;
            var rows = new RemoveRows([.. table.Rows.Where(static row => row.Key != TableState.HiddenKey).Select(static row => (row.Key, row.Value.Stamp))]);
            var result = await ChangeAsync(rows, Remaining(start), cancellationToken).ConfigureAwait(false);
            if (result.Version.Stamp <= table.Version.Stamp + (result.Outcome == TableOutcome.Done ? 1 : 0))
            {
                return result; // no other change came in between, so no row is left
            }
        }
    }
}
