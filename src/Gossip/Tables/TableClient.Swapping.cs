namespace Gossip.Tables;

/// <content>Writes whose answer contains the present row.</content>
internal sealed partial class TableClient
{
    public async Task<TableSwap> SwapRowAsync(string key, ReadOnlyMemory<byte> value, TableSnapshot seen, bool isTerminal, CancellationToken cancellationToken)
    {
        TableChecks.DemandKey(key);
        TableChecks.DemandRow(value);
        ArgumentNullException.ThrowIfNull(seen);
        value = value.ToArray(); // the answer contains it, and the caller may reuse its buffer
        TableChange change = seen.Find(key) is { } row
            ? new UpdateRow(seen.Version, key, row.Stamp, value, isTerminal)
            : new InsertRow(seen.Version, key, value, isTerminal, Floor);

        // A success returns the caller's own row, not the latest row that this node knows. Another caller may have written that one, and the next swap
        // would overwrite a value that this caller never saw.
        return await WriteAsync(change, seen.Version, key, value.Length, cancellationToken).ConfigureAwait(false) is { } version
            ? new TableSwap(succeeded: true, _snapshots.Of(version, key, new StoredRow(value, version.Stamp, isTerminal), _facts.View))
            : new TableSwap(succeeded: false, (await FindLaterAsync(seen.Version, cancellationToken).ConfigureAwait(false)).Only(key));
    }

    /// <summary>Gets a later table than the one that a caller saw. The answer to its write has usually brought it.</summary>
    private async ValueTask<TableSnapshot> FindLaterAsync(TableVersion seen, CancellationToken cancellationToken) =>
        _register.Known is { State: TableState table } known && table.Version.Stamp > seen.Stamp
            ? _snapshots.Of(known, _facts.View)
            : await ReadAsync(_timeout, cancellationToken).ConfigureAwait(false);
}
