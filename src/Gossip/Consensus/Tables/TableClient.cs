using System.Runtime.CompilerServices;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Tables;

/// <summary>
/// One node's access to the cluster's table. Reads and writes go through the register, the value that the voters agree on. Heartbeats and announcements of new
/// versions go through gossip.
/// </summary>
internal sealed class TableClient : ITableClient
{
    private const string OperationName = "A call to the table";
    private static readonly TimeSpan MinTimeout = TimeSpan.FromMilliseconds(1);
    private readonly IRegister _register;
    private readonly INodeContext _node;
    private readonly TableVersionFloor _floor;
    private readonly TimeProvider _time;
    private readonly CancellationToken _stopped;
    private readonly SnapshotCache _snapshots = new();
    private readonly ObservableValue<long> _versions = new(-1); // the highest version number that this node knows
    private readonly HeartbeatPublisher _heartbeats;
    private readonly WriteQueue _writes = new();

    public TableClient(IRegister register, INodeContext node, TableOptions options)
    {
        _register = register;
        _node = node;
        _time = node.TimeProvider;
        _stopped = node.Stopped;
        Timeout = options.OperationTimeout;
        _floor = options.VersionFloor;
        _heartbeats = new HeartbeatPublisher(node);
        _stopped.UnsafeRegister(static feed => ((ObservableValue<long>)feed!).Complete(), _versions);
    }

    /// <summary>The timeout of each call. Tests shorten it for the calls that must time out.</summary>
    public TimeSpan Timeout { get; set; }

    private int Floor => _floor == TableVersionFloor.Clock ? ClockVersionFloor.At(_time.GetUtcNow()) : 0;

    /// <inheritdoc cref="TableReservedCapacity.FindWarning"/>
    public string? SizeWarning => TableReservedCapacity.FindWarning(Known);

    private TableState? Known => _register.Known?.State as TableState;

    public async Task<bool> InsertRowAsync(string key, ReadOnlyMemory<byte> value, TableVersion version, bool isTerminal, CancellationToken cancellationToken)
    {
        TableChecks.ValidateKey(key);
        TableChecks.ValidateRow(value);
        if (version.Stamp == TableEtag.InvalidStamp)
        {
            return await ReportConflictAsync(cancellationToken).ConfigureAwait(false);
        }

        var change = new InsertRow(version, key, value, isTerminal, Floor);
        return await WriteAsync(change, version, key, value, cancellationToken).ConfigureAwait(false) is not null;
    }

    private async Task<TableResult> ChangeAsync(TableChange change, ReadOnlyMemory<byte> body, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ThrowIfStopped();
        var answer = await _register.ChangeAsync(body, timeout, cancellationToken).ConfigureAwait(false);
        if (!TableFormat.TryReadResult(answer.Span, out var result) || result.Outcome == TableOutcome.Unknown)
        {
            throw new TableOperationUnknownException(change.GetType().Name);
        }

        _versions.Advance(result.Version.Number);
        return result;
    }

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
        if (await WriteAsync(change, seen.Version, key, value, cancellationToken).ConfigureAwait(false) is { } version)
        {
            var written = new StoredRow(value, version.Stamp, isTerminal);
            return new TableSwap(succeeded: true, _snapshots.GetSnapshot(version, key, written, _node.View));
        }

        var newer = await GetNewerSnapshotAsync(seen.Version, cancellationToken).ConfigureAwait(false);
        return new TableSwap(succeeded: false, newer.FilterByKey(key));
    }

    /// <summary>Adds the hidden row, unless there is one.</summary>
    /// <returns>The hidden row that is in the table afterwards: the existing one, or the one just added.</returns>
    public async Task<ReadOnlyMemory<byte>> GetOrAddHiddenRowAsync(ReadOnlyMemory<byte> row, CancellationToken cancellationToken)
    {
        var stopwatch = ValueStopwatch.StartNew(_time);
        while (true)
        {
            var value = await _register.ReadAsync(GetRemainingTime(stopwatch), cancellationToken).ConfigureAwait(false);
            if (FindHiddenRow(value) is { } found)
            {
                return found.Value;
            }

            var version = ((TableState)value.State).Version;
            var insert = new InsertRow(version, TableState.HiddenKey, row, IsTerminal: true, Floor);
            if (await WriteAsync(insert, version, TableState.HiddenKey, row, cancellationToken).ConfigureAwait(false) is not null)
            {
                return row;
            }
        }
    }

    public Task<TableSnapshot> ReadAllAsync(CancellationToken cancellationToken) => ReadAsync(Timeout, cancellationToken);

    public async Task<TableSnapshot> ReadRowAsync(string key, CancellationToken cancellationToken)
    {
        TableChecks.ValidateKey(key);
        return (await ReadAsync(Timeout, cancellationToken).ConfigureAwait(false)).FilterByKey(key);
    }

    public async Task<bool> UpdateRowAsync(
        string key, ReadOnlyMemory<byte> value, string rowEtag, TableVersion version, bool isTerminal, CancellationToken cancellationToken)
    {
        TableChecks.ValidateKey(key);
        TableChecks.ValidateRow(value);
        var stamp = TableEtag.Parse(rowEtag);
        if (version.Stamp == TableEtag.InvalidStamp || stamp == TableEtag.InvalidStamp)
        {
            return await ReportConflictAsync(cancellationToken).ConfigureAwait(false);
        }

        return await WriteAsync(new UpdateRow(version, key, stamp, value, isTerminal), version, key, value, cancellationToken)
            .ConfigureAwait(false) is not null;
    }

    public Task HeartbeatAsync(string key, DateTimeOffset time, CancellationToken cancellationToken)
    {
        TableChecks.ValidateKey(key);
        ThrowIfStopped();
        if (!_node.SpreadsMetadata)
        {
            throw new NotSupportedException(
                "This node is a client, and clients publish nothing by gossip, so no member would receive the heartbeat. Call HeartbeatAsync on a member.");
        }

        _snapshots.RecordHeartbeat(HeartbeatName.FromKey(key), time);
        return _heartbeats.PublishAsync(key, time, cancellationToken);
    }

    public async Task<bool> CleanupDefunctAsync(
        DateTimeOffset before, Func<TableRow, DateTimeOffset?>? lastSign, TableCleanupScope scope, CancellationToken cancellationToken)
    {
        var rule = new CleanupRule(before, lastSign, scope);
        var stopwatch = ValueStopwatch.StartNew(_time);
        while (true)
        {
            var table = await ReadAsync(GetRemainingTime(stopwatch), cancellationToken).ConfigureAwait(false);
            var rows = rule.SelectRows(table);
            if (rows.IsEmpty)
            {
                return false;
            }

            // Rows that changed since the read are not removed. If that leaves nothing to remove, the loop reads and evaluates the rows again.
            var result = await ChangeAsync(new RemoveRows(rows), GetRemainingTime(stopwatch), cancellationToken).ConfigureAwait(false);
            if (result.Outcome == TableOutcome.Done)
            {
                return true;
            }
        }
    }

    public async Task DeleteAllAsync(CancellationToken cancellationToken)
    {
        var heartbeatSequence = _heartbeats.Sequence;
        var rest = await ClearAsync(cancellationToken).ConfigureAwait(false);
        await _heartbeats.RemoveOrphansAsync(rest, heartbeatSequence, cancellationToken).ConfigureAwait(false);
    }

    public async IAsyncEnumerable<int> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var seen = -1;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var isFeedOpen = _versions.Read(out _, out var next);
            var areViewsOpen = _node.Views.Read(out var view, out var nextView);
            _versions.Advance(_snapshots.Observe(view));
            _versions.Advance(_register.Known is { State: TableState table } ? table.Version.Number : -1);
            if (_versions.Current > seen)
            {
                seen = (int)_versions.Current;
                yield return seen;
            }
            else if (!isFeedOpen)
            {
                yield break;
            }
            else
            {
                // During shutdown, the views can end before the versions do. Then wait only for the latter, so that the loop does not spin.
                await (areViewsOpen ? Task.WhenAny(next, nextView) : next).WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public async Task<IAsyncDisposable> TakeTurnAsync(CancellationToken cancellationToken)
    {
        ThrowIfStopped();
        return await _register.TakeTurnAsync(Timeout, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the hidden row, which users do not see. It identifies the register of the locks and the store. Null when there is none.</summary>
    public async Task<ReadOnlyMemory<byte>?> ReadHiddenRowAsync(CancellationToken cancellationToken)
    {
        ThrowIfStopped();
        return FindHiddenRow(await _register.ReadAsync(Timeout, cancellationToken).ConfigureAwait(false))?.Value;
    }

    private async Task<TableSnapshot> ReadAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        ThrowIfStopped();
        var heartbeatSequence = _heartbeats.Sequence;
        var value = await _register.ReadAsync(timeout, cancellationToken).ConfigureAwait(false);
        var table = _snapshots.GetSnapshot(value, _node.View);
        _versions.Advance(table.Version.Number);
        _writes.RecordVersion(value.HistoryId.Incarnation, ((TableState)value.State).Version.Stamp);
        await _heartbeats.RemoveOrphansAsync(table, heartbeatSequence, cancellationToken).ConfigureAwait(false);
        return table;
    }

    /// <summary>
    /// Fails a write whose etag this library did not create. Such an etag never matches. The method still reads the table, so that the call throws like any
    /// other write if no majority is available.
    /// </summary>
    private async Task<bool> ReportConflictAsync(CancellationToken cancellationToken)
    {
        _ = await ReadAsync(Timeout, cancellationToken).ConfigureAwait(false);
        return false;
    }

    /// <summary>Writes a row.</summary>
    /// <returns>The version that the write created, or null when another write came first.</returns>
    private async Task<TableVersion?> WriteAsync(
        TableChange change, TableVersion expected, string key, ReadOnlyMemory<byte> value, CancellationToken cancellationToken)
    {
        ThrowIfStopped();
        var stopwatch = ValueStopwatch.StartNew(_time);
        var body = TableFormat.Encode(change);
        if (!LibraryRows.Contains(key, value.Span) && !TableReservedCapacity.IsHarmless(Known ?? TableState.Empty, expected))
        {
            var table = Known is { } known && known.Version == expected
                ? known
                : (TableState)(await _register.ReadAsync(Timeout, cancellationToken).ConfigureAwait(false)).State;
            if (table.Version != expected)
            {
                return null;
            }

            TableReservedCapacity.EnsureAvailable(table, key, value);
        }

        if (!await EnterWriteQueueAsync(expected.Stamp, cancellationToken).ConfigureAwait(false))
        {
            return null;
        }

        var currentStamp = -1L;
        bool shouldYield;
        TableResult result;
        try
        {
            // A long wait in the write queue can use up the timeout. Send the request anyway: if it times out, its error names the members that do not answer.
            var remaining = Timeout - stopwatch.Elapsed;
            result = await ChangeAsync(change, body, remaining > MinTimeout ? remaining : MinTimeout, cancellationToken).ConfigureAwait(false);
            currentStamp = result.Version.Stamp;
        }
        finally
        {
            shouldYield = _writes.Leave(expected.Stamp, currentStamp);
        }

        if (shouldYield && Strand.OfCall is null)
        {
            await Task.Yield();
        }

        return result.Outcome switch
        {
            TableOutcome.Done => result.Version,
            TableOutcome.Conflict => null,
            TableOutcome.Terminal => throw new TableRowTerminalException(key),
            TableOutcome.Full => throw CreateTableFullException(key, value.Length),
            TableOutcome.VersionExhausted =>
                throw new TableLimitException(
                    "The version of the table",
                    1L + int.MaxValue,
                    int.MaxValue,
                    "Start a new cluster with TableOptions.VersionFloor = None. It begins with an empty table and store, so export the store first."),
            _ => throw new TableOperationUnknownException(change.GetType().Name),
        };
    }

    private async ValueTask<bool> EnterWriteQueueAsync(long stamp, CancellationToken cancellationToken)
    {
        try
        {
            return await _writes.EnterAsync(stamp, Timeout, _time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new TableUnavailableException(
                $"The table was not available within {Timeout}: this write was queued behind this node's earlier writes, "
                + "which are still unanswered. Their errors name the members that are not responding.", mayHaveHappened: false);
        }
    }

    /// <summary>Encodes the change before the first await, so that the caller may reuse its buffer.</summary>
    private Task<TableResult> ChangeAsync(TableChange change, TimeSpan timeout, CancellationToken cancellationToken) =>
        ChangeAsync(change, TableFormat.Encode(change), timeout, cancellationToken);

    /// <summary>Creates the error for a full table. Only the voters know the exact size, so the error contains the size that this node last saw.</summary>
    private TableLimitException CreateTableFullException(string key, int length)
    {
        var rowSize = System.Text.Encoding.UTF8.GetByteCount(key) + length + TableLimits.RowOverhead;
        var knownTableSize = Known?.SizeInBytes ?? 0;
        return new TableLimitException(
            "The table's size in bytes",
            Math.Max(knownTableSize + rowSize, TableLimits.MaxBytes + 1),
            TableLimits.MaxBytes,
            "Remove defunct rows with CleanupDefunctAsync, or store less in each row.");
    }

    private TimeSpan GetRemainingTime(ValueStopwatch stopwatch)
    {
        var remaining = Timeout - stopwatch.Elapsed;
        return remaining > TimeSpan.Zero
            ? remaining
            : throw new TableUnavailableException(
                $"The call did not finish within {Timeout}, because each attempt conflicted with other writes. Try again later.", mayHaveHappened: false);
    }

    private void ThrowIfStopped()
    {
        if (_stopped.IsCancellationRequested)
        {
            throw new GossipStateException(OperationName, GossipNodeState.Stopped);
        }
    }

    /// <summary>
    /// Gets a snapshot that is newer than the version that the caller saw. The reply to the failed write has usually delivered one, so no read is needed.
    /// </summary>
    private async ValueTask<TableSnapshot> GetNewerSnapshotAsync(TableVersion seen, CancellationToken cancellationToken) =>
        _register.Known is { State: TableState table } known && table.Version.Stamp > seen.Stamp
            ? _snapshots.GetSnapshot(known, _node.View)
            : await ReadAsync(Timeout, cancellationToken).ConfigureAwait(false);

    private static StoredRow? FindHiddenRow(RegisterValue value) => ((TableState)value.State).Rows.GetValueOrDefault(TableState.HiddenKey);

    /// <summary>Removes all rows except the <see cref="LibraryRows"/>, and returns the table with those.</summary>
    private async Task<TableSnapshot> ClearAsync(CancellationToken cancellationToken)
    {
        var stopwatch = ValueStopwatch.StartNew(_time);
        var hasRemoved = false;
        try
        {
            while (true)
            {
                var table = await ReadAsync(GetRemainingTime(stopwatch), cancellationToken).ConfigureAwait(false);
                var rows = table.Rows.Where(static row => !LibraryRows.Contains(row.Key, row.Value.Span)).Select(static row => (row.Key, row.Stamp)).ToList();
                if (rows.Count == 0)
                {
                    return table;
                }

                var result = await ChangeAsync(new RemoveRows([.. rows]), GetRemainingTime(stopwatch), cancellationToken).ConfigureAwait(false);
                hasRemoved |= result.Outcome == TableOutcome.Done;
            }
        }
        catch (TableUnavailableException e) when (hasRemoved && !e.MayHaveHappened)
        {
            throw new TableUnavailableException($"Some rows were removed, but rows that were written meanwhile may remain. {e.Message}", mayHaveHappened: true);
        }
    }
}
