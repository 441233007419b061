using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Implements Orleans' membership table on top of the gossip cluster's replicated table. A write returns false only if it conflicts with
/// another write, and throws if its outcome is unknown. A read throws if the table is unavailable, rather than returning stale or no rows. These rules are
/// relaxed only for a silo that is shutting down: see <see cref="ShutdownFallback"/>.
/// </summary>
internal sealed partial class GossipMembershipTable(
    SiloNode silo,
    AddressMonitor addresses,
    IOptions<GossipClusteringOptions> options,
    IOptions<ClusterOptions> cluster,
    IOptions<ClusterMembershipOptions> membership,
    SafeLogger<GossipMembershipTable> logger) : IMembershipTable
{
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(10);

    private readonly JoinQueue _turn = new();
    private readonly TableSupersession _supersession = silo.Supersession;
    private readonly ShutdownFallback _shutdownFallback = new(silo, membership.Value, logger);
    private volatile TableSnapshot _lastRead = TableSnapshot.Empty;
    private string? _loggedReason;

    private ITableClient Table => silo.Node.Table;

    public Task InitializeMembershipTable(bool tryInitTableVersion) => InitializeMembershipTableAsync(tryInitTableVersion, CancellationToken.None);

    public Task<MembershipTableData> ReadAll() => ReadAllAsync(CancellationToken.None);

    public Task<MembershipTableData> ReadRow(SiloAddress key) => ReadRowAsync(key, CancellationToken.None);

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => InsertRowAsync(entry, tableVersion, CancellationToken.None);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion, CancellationToken.None);

    public Task UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry, CancellationToken.None);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => CleanupDefunctSiloEntriesAsync(beforeDate, CancellationToken.None);

    public Task DeleteMembershipTableEntries(string clusterId) => DeleteMembershipTableEntriesAsync(clusterId, CancellationToken.None);

    public async Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, silo.Stopping);
        deadline.CancelAfter(options.Value.InitializationTimeout);
        TableUnavailableException? lastError = null;
        try
        {
            silo.IsWaitingForTable = true;
            await silo.StartAsync(deadline.Token).ConfigureAwait(false);
            using (new StartupWaitLogger(logger, "the membership table", () => DescribeAttempt(lastError)))
            {
                while (!await TryOpenAsync(error => lastError = error, deadline.Token).ConfigureAwait(false))
                {
                    deadline.Token.ThrowIfCancellationRequested();
                }
            }

            await silo.WaitUntilAddressIsFreeAsync(deadline.Token).ConfigureAwait(false);
            if (silo.Silo is { } self)
            {
                await PredecessorEvictor.MarkDeadAsync(self, Table, this, deadline.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new GossipClusteringException(DescribeInitializationFailure(lastError), StartupWaitLogger.AsCause(lastError) ?? e);
        }
        finally
        {
            silo.IsWaitingForTable = false;
        }
    }

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken)
    {
        await silo.StartAsync(cancellationToken).ConfigureAwait(false);
        if (silo.Silo is not null)
        {
            await _turn.TakeAsync(Table, silo.Node.View, cancellationToken).ConfigureAwait(false);
        }

        var (table, isCached) = await _shutdownFallback.ReadAsync(
            token => _supersession.StopHostIfSupersededAsync(() => Table.ReadAllAsync(token)), cancellationToken).ConfigureAwait(false);
        _lastRead = table;

        // A cached table is returned only during shutdown, when Orleans' next write will be skipped. Orleans still adds one to the version for that write.
        // Report the version one lower, so that Orleans arrives at a version that exists.
        return ToOrleans(table, versionDecrement: isCached ? 1 : 0);
    }

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        await silo.StartAsync(cancellationToken).ConfigureAwait(false);
        var table = await _supersession.StopHostIfSupersededAsync(() => Table.ReadRowAsync(SiloRow.KeyOf(key), cancellationToken)).ConfigureAwait(false);
        _lastRead = table;
        return ToOrleans(table);
    }

    public async Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(entry);
        ArgumentNullException.ThrowIfNull(tableVersion);
        var key = SiloRow.KeyOf(entry.SiloAddress);
        var row = SiloRow.Write(entry);
        var isDead = entry.Status == SiloStatus.Dead;
        await silo.StartAsync(cancellationToken).ConfigureAwait(false);
        var succeeded = await _supersession.StopHostIfSupersededAsync(
            () => Table.InsertRowAsync(key, row, ToExpectedVersion(tableVersion), isDead, cancellationToken)).ConfigureAwait(false);
        await EndTurnAsync(entry, succeeded).ConfigureAwait(false);
        return succeeded;
    }

    public async Task<bool> UpdateRowAsync(MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(entry);
        ArgumentNullException.ThrowIfNull(etag);
        ArgumentNullException.ThrowIfNull(tableVersion);
        var key = SiloRow.KeyOf(entry.SiloAddress);
        var row = SiloRow.Write(entry);
        var isDead = entry.Status == SiloStatus.Dead;
        await silo.StartAsync(cancellationToken).ConfigureAwait(false);
        var succeeded = await _shutdownFallback.WriteAsync(
            entry,
            token => _supersession.StopHostIfSupersededAsync(() => UpdateEvenIfTerminalAsync(key, row, etag, ToExpectedVersion(tableVersion), isDead, token)),
            cancellationToken).ConfigureAwait(false);
        await EndTurnAsync(entry, succeeded).ConfigureAwait(false);
        return succeeded;
    }

    public async Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var key = SiloRow.KeyOf(entry.SiloAddress);
        var time = new DateTimeOffset(entry.IAmAliveTime.Ticks, TimeSpan.Zero);
        await silo.StartAsync(cancellationToken).ConfigureAwait(false);
        await Table.HeartbeatAsync(key, time, cancellationToken).ConfigureAwait(false);
    }

    public async Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken)
    {
        await silo.StartAsync(cancellationToken).ConfigureAwait(false);
        await _supersession.StopHostIfSupersededAsync(
            () => Table.CleanupDefunctAsync(beforeDate, SiloLastSeen.GetIfDead, TableCleanupScope.Terminal, cancellationToken)).ConfigureAwait(false);
    }

    public async Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken)
    {
        if (!string.Equals(clusterId, cluster.Value.ClusterId, StringComparison.Ordinal))
        {
            throw new ArgumentException(
                $"This is the membership table of cluster '{cluster.Value.ClusterId}', not of '{clusterId}', so nothing was deleted. "
                    + "Pass the ClusterId of this silo.",
                nameof(clusterId));
        }

        await silo.StartAsync(cancellationToken).ConfigureAwait(false);
        while (await Table.CleanupDefunctAsync(
            DateTimeOffset.MaxValue, static row => SiloRow.IsSilo(row) ? DateTimeOffset.MinValue : null,
            TableCleanupScope.AllWithSilos, cancellationToken)
            .ConfigureAwait(false))
        {
            // Repeat, because rows that changed during the removal are kept. The application's rows stay.
        }
    }

    /// <summary>
    /// Updates a row, even that of a dead silo. The underlying table marks such a row as terminal, and refuses to clear the mark. The update must still
    /// succeed, because <see cref="IMembershipTable.UpdateRow"/> may fail only for an outdated etag or a missing row.
    /// </summary>
    private async Task<bool> UpdateEvenIfTerminalAsync(
        string key, byte[] row, string etag, global::Gossip.TableVersion version, bool isDead, CancellationToken cancellationToken)
    {
        var unknownFields = await GetUnknownFieldsAsync(key, etag, cancellationToken).ConfigureAwait(false);
        row = [.. row, .. unknownFields.Span];
        try
        {
            return await Table.UpdateRowAsync(key, row, etag, version, isDead, cancellationToken).ConfigureAwait(false);
        }
        catch (TableRowTerminalException)
        {
            // Write the new status, but keep the row marked as terminal. That is safe, because cleanup looks at the silo's status.
            return await Table.UpdateRowAsync(key, row, etag, version, isTerminal: true, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Gets the fields of a row that Orleans' entry cannot carry. The caller has usually just read the row. If the row has another etag by now, the result
    /// does not matter, because the update fails.
    /// </summary>
    private async Task<ReadOnlyMemory<byte>> GetUnknownFieldsAsync(string key, string etag, CancellationToken cancellationToken)
    {
        var row = _lastRead.Find(key) is { } known && known.Etag == etag
            ? known
            : (await Table.ReadRowAsync(key, cancellationToken).ConfigureAwait(false)).Find(key);
        return row is not null && SiloRow.IsSilo(row) ? SiloRow.UnknownFieldsOf(row.Value) : default;
    }

    /// <summary>
    /// Gets the table version that a write expects to find. Orleans passes the number of the version that the write will create, together with the
    /// etag of the version that it read.
    /// </summary>
    private static global::Gossip.TableVersion ToExpectedVersion(TableVersion version) => new(Math.Max(version.Version - 1, 0), version.VersionEtag);

    internal static MembershipTableData ToOrleans(TableSnapshot table, int versionDecrement = 0)
    {
        var rows = new List<Tuple<MembershipEntry, string>>(table.Rows.Length);
        foreach (var row in table.Rows.Where(SiloRow.IsSilo))
        {
            rows.Add(Tuple.Create(SiloLastSeen.EntryOf(row), row.Etag));
        }

        return new MembershipTableData(rows, new TableVersion(table.Version.Number - versionDecrement, table.Version.Etag));
    }

    private async Task<bool> TryOpenAsync(Action<TableUnavailableException> onError, CancellationToken cancellationToken)
    {
        try
        {
            await _supersession.StopHostIfSupersededAsync(() => ClusterIdRow.TakeOverAsync(silo.Node, cluster.Value.ClusterId, logger, cancellationToken))
                .ConfigureAwait(false);
            await silo.ShutdownMarkerStore.RecordAsync(this, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (TableUnavailableException e)
        {
            onError(e);
            if (Interlocked.Exchange(ref _loggedReason, e.Message) != e.Message)
            {
                LogWaiting(e.Message);
            }

            return false;
        }
    }

    private static string DescribeAttempt(TableUnavailableException? error) =>
        error is null ? StartupWaitLogger.VotersAdvice : $"Last attempt: {error.Message}";

    private ValueTask EndTurnAsync(MembershipEntry entry, bool succeeded) =>
        entry.SiloAddress.Equals(silo.Silo) ? _turn.EndAsync(entry.Status, succeeded) : ValueTask.CompletedTask;

    private string DescribeInitializationFailure(TableUnavailableException? lastError)
    {
        var seeds = options.Value.Seeds.Count == 0
            ? "No seeds are configured"
            : $"The seeds are {string.Join(", ", options.Value.Seeds.Select(static seed => GossipAddress.Parse(seed)))}";
        var found = silo.Node.State == GossipNodeState.Running
            ? $"other members found: {silo.Node.View.Present.Count() - 1}"
            : $"the node is {silo.Node.State}";
        var headline = silo.IsStopping
            ? "The host stopped before the membership table could be used"
            : $"This silo could not start within {options.Value.InitializationTimeout}";
        return $"{headline}. {seeds}; {found}. {DescribeAttempt(lastError)}{addresses.Faults}";
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Information, Message = "Waiting for the membership table. {Reason}")]
    private partial void LogWaiting(string reason);
}
