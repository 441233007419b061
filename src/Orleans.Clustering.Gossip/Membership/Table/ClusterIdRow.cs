using System.Net;
using Gossip;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Gives a new <c>ClusterId</c> a membership table without silos, as Orleans' other providers do. The table comes along with the data directories, and may
/// list silos of the former cluster as active. New silos would wait for those, so the first one removes their rows, and then records its <c>ClusterId</c> in
/// a row. Each silo checks that row before it joins, so no silo removes the row of a new one.
/// </summary>
/// <remarks>
/// A table gets the row only when its <c>ClusterId</c> first changes. The row imitates a dead silo, because each reader of the table expects only silos.
/// </remarks>
internal static partial class ClusterIdRow
{
    public const string Key = "0.0.0.0:0@1";

    /// <summary>The metadata with which a node says that its data directory has voted under another cluster name.</summary>
    private const string FormerClusterKey = "gossip.former-cluster";

    /// <summary>A start time in the far future, so that no clean-up of dead silos removes the row.</summary>
    private static readonly DateTime StartTime = new(9999, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>Reads the table, and takes it over if it belongs to another <c>ClusterId</c>.</summary>
    /// <returns>The table, which belongs to <paramref name="clusterId"/>.</returns>
    public static async Task<TableSnapshot> TakeOverAsync(GossipNode node, string clusterId, ILogger logger, CancellationToken cancellationToken)
    {
        while (true)
        {
            var table = await node.Table.ReadAllAsync(cancellationToken).ConfigureAwait(false);
            if (FindClusterId(table, node.View) is not { } former || former == clusterId)
            {
                return table;
            }

            var stale = table.Rows.Where(SiloRow.IsSilo).Select(static row => row.Key).ToHashSet(StringComparer.Ordinal);
            if (stale.Count > 0)
            {
                await node.Table.CleanupDefunctAsync(
                    DateTimeOffset.MaxValue, row => stale.Contains(row.Key) ? DateTimeOffset.MinValue : null,
                    TableCleanupScope.AllWithSilos, cancellationToken)
                    .ConfigureAwait(false);
            }
            else if ((await node.Table.SwapRowAsync(Key, Write(clusterId), table, isTerminal: true, cancellationToken).ConfigureAwait(false)).Succeeded)
            {
                LogTakenOver(logger, clusterId);
            }
        }
    }

    /// <summary>Gets the <c>ClusterId</c> that the table's silos have. Returns null if the table has had only one.</summary>
    private static string? FindClusterId(TableSnapshot table, ClusterView view) => table.Find(Key) is { } row
        ? SiloRow.Read(row.Value).RoleName
        : view.Members
            .Select(static member => member.Metadata.TryGetValue(FormerClusterKey, out var value) && value.TryGet<string>(out var name) ? name : null)
            .FirstOrDefault(static name => name is not null);

    private static byte[] Write(string clusterId) => SiloRow.Write(new MembershipEntry
    {
        SiloAddress = SiloAddress.New(IPAddress.Any, 0, 1),
        Status = SiloStatus.Dead,
        HostName = "",
        SiloName = "cluster id",
        RoleName = clusterId,
        StartTime = StartTime,
        IAmAliveTime = StartTime,
    });

    [LoggerMessage(EventId = 9, Level = LogLevel.Information,
        Message = "Cluster {ClusterId} has taken over the membership table, and removed the former cluster's silos from it. "
            + "Reminders, subscriptions and grain state are kept.")]
    private static partial void LogTakenOver(ILogger logger, string clusterId);
}
