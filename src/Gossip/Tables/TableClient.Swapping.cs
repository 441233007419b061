namespace Gossip.Tables;

/// <content>Compare-and-swap writes that return the current row.</content>
internal sealed partial class TableClient
{
    public async Task<TableSwap> SwapRowAsync(string key, ReadOnlyMemory<byte> value, TableSnapshot seen, bool isTerminal, CancellationToken cancellationToken)
    {
        TableChecks.ValidateKey(key);
        TableChecks.ValidateRow(value);
        ArgumentNullException.ThrowIfNull(seen);
        value = value.ToArray(); // copied because the result refers to it, and the caller may reuse its buffer
        TableChange change = seen.Find(key) is { } row
            ? new UpdateRow(seen.Version, key, row.Stamp, value, isTerminal)
            : new InsertRow(seen.Version, key, value, isTerminal, Floor);

        // On success, return the row that this caller wrote, not the latest row that this node knows. The latest row may be another caller's, and the next swap
        // would then overwrite a value that this caller never saw.
        return await WriteAsync(change, seen.Version, key, value.Length, cancellationToken).ConfigureAwait(false) is { } version
            ? new TableSwap(succeeded: true, _snapshots.GetSnapshot(version, key, new StoredRow(value, version.Stamp, isTerminal), _facts.View))
            : new TableSwap(succeeded: false, (await GetNewerSnapshotAsync(seen.Version, cancellationToken).ConfigureAwait(false)).FilterByKey(key));
    }

    /// <summary>
    /// Gets a snapshot that is newer than the version that the caller saw. The reply to the failed write has usually delivered one, so no read is needed.
    /// </summary>
    private async ValueTask<TableSnapshot> GetNewerSnapshotAsync(TableVersion seen, CancellationToken cancellationToken) =>
        _register.Known is { State: TableState table } known && table.Version.Stamp > seen.Stamp
            ? _snapshots.GetSnapshot(known, _facts.View)
            : await ReadAsync(Timeout, cancellationToken).ConfigureAwait(false);
}
