using Gossip;
using Gossip.Runtime;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Keeps a silo from starting while silos of its cluster run on another membership table. Each side would activate the same grains.</summary>
internal sealed partial class SplitBrainGuard(IServiceProvider services, IOptions<ClusterMembershipOptions> options, SafeLogger<SplitGuard> logger)
{
    /// <summary>The longest wait for a replaced provider, whose database may be permanently gone.</summary>
    public static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The age of a heartbeat at which Orleans takes a row for stale. Other silos may have Orleans' default, which this package shortens.</summary>
    private TimeSpan StaleAfter =>
        new[] { options.Value, new() }.Max(static times => times.IAmAliveTablePublishTimeout * times.NumMissedTableIAmAliveLimit);

    /// <summary>Gets the silos that gossip shows as active. Each has a row in the table that it runs on.</summary>
    public static List<SiloAddress> ServingSilos(ClusterView view) =>
    [
        .. view.InState(MemberState.Alive).Where(static member => !SiloMetadata.IsPaused(member))
            .Select(SiloAddressMetadata.SiloOf).OfType<SiloAddress>(),
    ];

    /// <summary>Whether a row shows a running silo. A predecessor at this silo's address has ended.</summary>
    public bool IsLiving(MembershipEntry row, SiloAddress self) =>
        row.Status != SiloStatus.Dead
        && row.IAmAliveTime > TimeProvider.System.GetUtcNow().UtcDateTime - StaleAfter
        && !row.SiloAddress.Endpoint.Equals(self.Endpoint);

    /// <summary>Checks the providers that the table of this package replaces. Call it before the node starts, which would create that table.</summary>
    public async Task CheckReplacedAsync(SiloAddress self, CancellationToken cancellationToken)
    {
        List<string> living = [];
        using var wait = new StartupWaitLogger(
            logger, "the clustering provider that UseGossipClustering() replaces", static () => "If its database no longer exists, remove that provider.");
        try
        {
            foreach (var table in services.GetServices<IMembershipTable>().Where(IsInDatabase))
            {
                var reading = FindLivingAsync(table, self, cancellationToken);
                living.AddRange(await reading.WaitAsync(ReadTimeout, TimeProvider.System, cancellationToken).ConfigureAwait(false));
            }
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            if (living.Count == 0)
            {
                throw new OrleansConfigurationException(
                    $"UseGossipClustering() replaces a provider whose membership table could not be read: {e.Message.TrimEnd('.')}. If silos still run on "
                    + "it, this silo would form a second cluster. Restore access to that table. If no silo uses it, remove that provider from code and "
                    + "configuration.",
                    e);
            }
        }

        if (living.Count > 0)
        {
            throw new OrleansConfigurationException(
                $"UseGossipClustering() replaces a provider whose membership table lists running silos: {string.Join(", ", living)}. "
                + "This silo would form a second cluster, with duplicate activations. To keep that provider, call "
                + "AddGossip() instead of UseGossipClustering(). To replace it, stop all silos, remove it from code and configuration, and start them again.");
        }

        LogReplaced();
    }

    /// <summary>Checks that Orleans' table has a row for each serving silo that gossip has found. Silos on the table of this package lack one.</summary>
    public async Task CheckMembersAsync(GossipNode node, CancellationToken cancellationToken)
    {
        var membership = services.GetRequiredService<IClusterMembershipService>();
        var strangers = ServingSilos(node.View);
        if (!strangers.TrueForAll(membership.CurrentSnapshot.Members.ContainsKey))
        {
            await membership.Refresh(default, cancellationToken).ConfigureAwait(false);
        }

        strangers.RemoveAll(membership.CurrentSnapshot.Members.ContainsKey);
        if (strangers.Count > 0)
        {
            throw new OrleansConfigurationException(
                $"These silos of this cluster use a different membership table: {string.Join(", ", strangers)}. This silo would form a second cluster, "
                + "with duplicate activations. Configure it with the clustering provider of those silos. To change the provider, stop all silos first.");
        }
    }

    /// <summary>The table of Orleans' development clustering is in a silo, and only running silos can read it.</summary>
    private static bool IsInDatabase(IMembershipTable table) => table is not GossipMembershipTable && table.GetType().Assembly != typeof(Silo).Assembly;

    private async Task<IEnumerable<string>> FindLivingAsync(IMembershipTable table, SiloAddress self, CancellationToken cancellationToken)
    {
        // As at each start with that provider. Redis fails to read a table that has expired, or was never created.
        await table.InitializeMembershipTableAsync(tryInitTableVersion: true, cancellationToken).ConfigureAwait(false);
        var rows = await table.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        return rows.Members.Select(static row => row.Item1)
            .Where(silo => IsLiving(silo, self))
            .Select(silo => $"{silo.SiloAddress.Endpoint} in {table.GetType().Name}");
    }

    [LoggerMessage(EventId = 41, Level = LogLevel.Warning,
        Message = "UseGossipClustering() replaces another clustering provider. "
            + "Remove that provider, or keep it and call AddGossip() instead of UseGossipClustering().")]
    private partial void LogReplaced();
}
