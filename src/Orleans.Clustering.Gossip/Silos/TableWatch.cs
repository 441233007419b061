using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Makes Orleans read the table when gossip names a version that Orleans does not know. Orleans sends its changes only to silos that it believes to be
/// alive. A silo that was declared dead during a pause would otherwise learn it up to a minute later, and serve grains in the meantime. Orleans stops a
/// silo that finds itself dead in the table.
/// </summary>
internal sealed partial class TableWatch(SiloNode silo, IServiceProvider services, ILogger<TableWatch> logger) : SiloTask
{
    /// <summary>The wait for Orleans' own message about a change. That message normally arrives in time, so no extra read is needed.</summary>
    private static readonly TimeSpan Delivery = TimeSpan.FromMilliseconds(250);

    protected override async Task RunAsync()
    {
        var orleans = (IClusterMembershipService)services.GetService(typeof(IClusterMembershipService))!;
        await foreach (var version in silo.Node.Table.WatchAsync(Stopping).ConfigureAwait(false))
        {
            await Task.Delay(Delivery, TimeProvider.System, Stopping).ConfigureAwait(false);
            await ReadAsync(orleans, new MembershipVersion(version)).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Reads the table until Orleans knows the version. Two reads are enough: Orleans joins a read that is under way, which may have begun before the
    /// version existed. If the second read returns a lower version, a new table has replaced the one with that version.
    /// </summary>
    internal async Task ReadAsync(IClusterMembershipService orleans, MembershipVersion version)
    {
        for (var reads = 0; reads < 2 && orleans.CurrentSnapshot.Version < version;)
        {
            try
            {
                await orleans.Refresh(default, Stopping).ConfigureAwait(false); // reads once: given a version, Orleans would wait for it, perhaps for ever
                reads++;
            }
            catch (Exception e) when (!Stopping.IsCancellationRequested)
            {
                LogUnread(e);
                await Task.Delay(Delivery, TimeProvider.System, Stopping).ConfigureAwait(false);
            }
        }
    }

    [LoggerMessage(EventId = 7, Level = LogLevel.Debug, Message = "The membership table has a new version, and could not be read. The silo tries again.")]
    private partial void LogUnread(Exception error);
}
