using Gossip;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Lets a silo shut down when the membership table is unavailable. Orleans keeps trying for minutes to record the shutdown in the table. That cannot
/// succeed without a majority of the table's voters, so the process would hang.
/// </summary>
/// <remarks>
/// <para>
/// The fallback applies only during shutdown, in two cases. In the first, a call to the table has timed out, and either no other silo is reachable, or the
/// list of all nodes lacks this one. In the second, the other members have replaced this silo's table with a successor, so the old table will never answer.
/// In both cases, reads return the last table that was read. A write that timed out throws, because it may have been applied. Later writes of this silo's
/// own shutdown status are skipped.
/// </para>
/// <para>
/// A skipped write returns true, because Orleans deactivates the grains only after the status is written, and would retry a failed write for minutes. Other
/// silos never learn of a skipped write, because this class switches off Orleans' broadcast of it. Nor does the write create a table version that they would
/// wait for. Other silos treat this silo as crashed, until one finds its marker in <see cref="ShutdownMarkerStore"/>.
/// </para>
/// </remarks>
internal sealed partial class ShutdownFallback(SiloNode silo, ClusterMembershipOptions membershipOptions, ILogger logger)
{
    /// <summary>
    /// The timeout of each call to the table while a silo shuts down without reachable peers. A shutdown makes a few calls, and should finish within
    /// 10 s.
    /// </summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly bool _usesLivenessGossip = membershipOptions.UseLivenessGossip;
    private TableSnapshot? _cachedTable;
    private volatile bool _isUnavailable;

    /// <summary>Reads the table.</summary>
    /// <returns>The table, and whether it is a cached copy that is returned because the table did not answer.</returns>
    public async Task<(TableSnapshot Table, bool IsCached)> ReadAsync(Func<CancellationToken, Task<TableSnapshot>> read, CancellationToken cancellationToken)
    {
        if (!SkipsTable)
        {
            try
            {
                return (_cachedTable = await CallTableAsync(read, cancellationToken).ConfigureAwait(false), false);
            }
            catch (TimeoutException)
            {
                _isUnavailable = true;
            }
        }

        return (_cachedTable!, true);
    }

    public async Task<bool> WriteAsync(MembershipEntry entry, Func<CancellationToken, Task<bool>> write, CancellationToken cancellationToken)
    {
        if (!entry.SiloAddress.Equals(silo.Silo) || entry.Status is not (SiloStatus.ShuttingDown or SiloStatus.Stopping or SiloStatus.Dead))
        {
            return await write(cancellationToken).ConfigureAwait(false);
        }

        var skips = SkipsTable;
        membershipOptions.UseLivenessGossip = _usesLivenessGossip && !skips; // Orleans reads this option after each write
        if (skips)
        {
            LogNotWritten(entry.Status);
            if (entry.Status == SiloStatus.Dead)
            {
                await silo.ShutdownMarkerStore.AddAsync(entry).ConfigureAwait(false);
            }

            return true;
        }

        try
        {
            return await CallTableAsync(write, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _isUnavailable = true; // Orleans reads the table again, and repeats the write
            throw;
        }
    }

    /// <exception cref="TimeoutException">The table does not answer, and this silo need not wait for it.</exception>
    private async Task<T> CallTableAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        if (!MaySkipTable)
        {
            return await call(cancellationToken).ConfigureAwait(false);
        }

        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(CallTimeout);
        try
        {
            return await call(timeoutSource.Token).ConfigureAwait(false);
        }
        catch (Exception e)
            when (e is TableUnavailableException or TableSupersededException or OperationCanceledException && !cancellationToken.IsCancellationRequested
                && MaySkipTable)
        {
            throw new TimeoutException("The membership table did not respond during shutdown. If the call was a write, it may have been applied.", e);
        }
    }

    private bool SkipsTable => (_isUnavailable || silo.Supersession.IsSuperseded) && MaySkipTable;

    private bool HasLostTable => silo.IsAlone || silo.Node.IsUnlisted || silo.Supersession.IsSuperseded;

    private bool MaySkipTable => silo.IsStopping && HasLostTable && _cachedTable is not null;

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning,
        Message = "This silo is shutting down, but its status {Status} could not be written to the membership table. Either "
            + "no other silo can be reached, the seeds do not list this silo, or a recovery has replaced the table. Other silos may treat it as crashed.")]
    private partial void LogNotWritten(SiloStatus status);
}
