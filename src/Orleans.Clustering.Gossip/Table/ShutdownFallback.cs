using Gossip;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Lets a silo stop when the table does not answer. Orleans tries for minutes to write that a silo stops. Without a majority that cannot succeed, and
/// the process would hang.
/// </summary>
/// <remarks>
/// <para>
/// It takes effect while this process stops, when no other silo can be reached and the table did not answer for a while. The same applies when a
/// successor replaced this silo's table, even if other silos can be reached, because the old table will never answer. Reads then return the last
/// result. A write without an answer throws, because it may have happened. Later writes about this silo's own end are not sent.
/// </para>
/// <para>
/// These skipped writes return true. Orleans deactivates the silo's grains only once the silo counts as stopping, and retries a failed write for minutes. No
/// other silo learns of such a write: Orleans does not announce it, and the write creates no version that other silos would wait for. Silos that start later
/// detect this silo's death as after a crash.
/// </para>
/// </remarks>
internal sealed partial class ShutdownFallback(SiloNode silo, ClusterMembershipOptions orleans, ILogger logger)
{
    /// <summary>
    /// The time that a silo without reachable peers waits for the table at each call. A stop makes a few calls and should end within 10 s.
    /// </summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly bool _usesLivenessGossip = orleans.UseLivenessGossip;
    private TableSnapshot? _last;
    private volatile bool _isUnavailable;

    /// <summary>Reads the table.</summary>
    /// <returns>The table, and whether it is the last known one, because there was no answer.</returns>
    public async Task<(TableSnapshot Table, bool IsOld)> ReadAsync(Func<CancellationToken, Task<TableSnapshot>> read, CancellationToken cancellationToken)
    {
        if (!SkipsTable)
        {
            try
            {
                return (_last = await AskAsync(read, cancellationToken).ConfigureAwait(false), false);
            }
            catch (TimeoutException)
            {
                _isUnavailable = true;
            }
        }

        return (_last!, true);
    }

    public async Task<bool> WriteAsync(MembershipEntry entry, Func<CancellationToken, Task<bool>> write, CancellationToken cancellationToken)
    {
        if (!entry.SiloAddress.Equals(silo.Silo) || entry.Status is not (SiloStatus.ShuttingDown or SiloStatus.Stopping or SiloStatus.Dead))
        {
            return await write(cancellationToken).ConfigureAwait(false);
        }

        var skips = SkipsTable;
        orleans.UseLivenessGossip = _usesLivenessGossip && !skips; // Orleans reads this option after each write
        if (skips)
        {
            LogNotWritten(entry.Status);
            return true;
        }

        try
        {
            return await AskAsync(write, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _isUnavailable = true; // Orleans reads the table again, and repeats the write
            throw;
        }
    }

    /// <exception cref="TimeoutException">The table does not answer, and this silo need not wait for it.</exception>
    private async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        if (!MaySkipTable)
        {
            return await call(cancellationToken).ConfigureAwait(false);
        }

        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(CallTimeout);
        try
        {
            return await call(patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TableUnavailableException or TableSupersededException or OperationCanceledException && !cancellationToken.IsCancellationRequested && MaySkipTable)
        {
            throw new TimeoutException("The membership table did not answer while this silo stops. If this was a change, it may have happened.", e);
        }
    }

    private bool SkipsTable => (_isUnavailable || silo.Supersession.HasHappened) && MaySkipTable;

    private bool MaySkipTable => silo.IsStopping && (silo.IsAlone || silo.Supersession.HasHappened) && _last is not null;

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning,
        Message = "This silo stops, but its status {Status} could not be written to the membership table, because no other silo can be reached or a successor replaced the table. Other silos will detect its end as after a crash.")]
    private partial void LogNotWritten(SiloStatus status);
}
