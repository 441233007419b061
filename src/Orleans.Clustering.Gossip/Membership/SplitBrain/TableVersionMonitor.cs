using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Makes Orleans reread the membership table when gossip announces a version that Orleans has not seen. Orleans itself sends changes only to silos
/// that it believes to be alive. Without this class, a silo that was declared dead while paused would keep serving grains for up to a minute. Once the silo
/// reads that it is dead, Orleans stops it.
/// </summary>
internal sealed partial class TableVersionMonitor(SiloNode silo, TableMode table, IServiceProvider services, SafeLogger<TableWatch> logger)
    : SiloBackgroundTask(silo.Node, logger)
{
    /// <summary>
    /// How long to wait for Orleans' own notification of a change. The notification normally arrives within this time, and then no extra read is
    /// needed.
    /// </summary>
    private static readonly TimeSpan NotificationDelay = TimeSpan.FromMilliseconds(250);

    protected override async Task RunAsync()
    {
        if (!table.IsOurs)
        {
            return;
        }

        var membership = (IClusterMembershipService)services.GetService(typeof(IClusterMembershipService))!;
        await foreach (var version in silo.Node.Table.WatchAsync(Stopping).ConfigureAwait(false))
        {
            await Task.Delay(NotificationDelay, TimeProvider.System, Stopping).ConfigureAwait(false);
            await RefreshAsync(membership, new MembershipVersion(version)).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Reads the table until Orleans has seen the given version, at most twice. Orleans may answer the first refresh with a read that began before the version
    /// existed, so a second one can be needed. If the second read still returns a lower version, the table has been replaced by a new one.
    /// </summary>
    internal async Task RefreshAsync(IClusterMembershipService membership, MembershipVersion version)
    {
        for (var reads = 0; reads < 2 && membership.CurrentSnapshot.Version < version;)
        {
            try
            {
                // No version is passed, so that Orleans reads only once. Given a version, Orleans would wait for it, possibly forever.
                await membership.Refresh(default, Stopping).ConfigureAwait(false);
                reads++;
            }
            catch (Exception e) when (!Stopping.IsCancellationRequested)
            {
                LogUnread(e);
                await Task.Delay(NotificationDelay, TimeProvider.System, Stopping).ConfigureAwait(false);
            }
        }
    }

    [LoggerMessage(EventId = 7, Level = LogLevel.Debug, Message = "Could not read the new version of the membership table. Retrying.")]
    private partial void LogUnread(Exception error);
}
