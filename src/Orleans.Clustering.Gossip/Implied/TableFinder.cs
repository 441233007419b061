using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Finds out whether a cluster runs on our table or on that of another provider. A new cluster gets the other provider.</summary>
internal sealed partial class TableFinder(
    Func<IMembershipTable> getOther,
    SiloNode silo,
    SplitGuard guard,
    TableInUse inUse,
    IOptions<GossipClusteringOptions> options,
    IServiceProvider services,
    ILogger<TableFinder> logger)
{
    /// <summary>The shortest wait for our table. Running members call a restarted seed well within this time.</summary>
    private static readonly TimeSpan ListenTime = TimeSpan.FromSeconds(4);

    /// <summary>Finds the table, and initializes it.</summary>
    public async Task<IMembershipTable> OpenAsync()
    {
        var other = OpenOtherAsync();
        var otherRows = await ReadOtherAsync(other).ConfigureAwait(false);
        if (await RunsOnOursAsync(otherRows).ConfigureAwait(false))
        {
            inUse.Search = TableSearch.FoundOurs;
            LogKeptOurs();
            var ours = ActivatorUtilities.CreateInstance<GossipMembershipTable>(services);
            await ours.InitializeMembershipTable(tryInitTableVersion: true).ConfigureAwait(false);
            return ours;
        }

        inUse.Search = TableSearch.FoundOther;
        if (options.Value.StopWithoutMajorityAfter is not null)
        {
            throw new OrleansConfigurationException(SiloClusteringValidator.NoMajorityBeside);
        }

        return await other.ConfigureAwait(false);
    }

    /// <summary>Both tables can have rows from earlier times. So the serving silos decide, or else the table that was used last.</summary>
    internal static bool IsOursInUse(MembershipEntry[] ours, MembershipEntry[] others, IReadOnlyCollection<SiloAddress> serving)
    {
        if (serving.Count > 0)
        {
            return ours.Any(row => serving.Contains(row.SiloAddress));
        }

        return LastUse(ours) > LastUse(others);
    }

    private static DateTime LastUse(MembershipEntry[] rows) => rows.Select(static row => row.IAmAliveTime).DefaultIfEmpty().Max();

    private async Task<bool> RunsOnOursAsync(MembershipEntry[] otherRows)
    {
        var self = services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        if (otherRows.Any(row => row.Status == SiloStatus.Active && guard.IsLiving(row, self)))
        {
            return false;
        }

        var wasOtherUsed = LastUse(otherRows) > FirstUseOfDirectory();
        await silo.StartAsync(silo.Stopping).ConfigureAwait(false);
        var ourRows = await ReadOursAsync(wasOtherUsed).ConfigureAwait(false);
        return IsOursInUse(ourRows, otherRows, SplitGuard.ServingSilos(silo.Node.View));
    }

    /// <summary>Rows of the other provider that are older than this come from a time before the silos kept any data.</summary>
    private DateTime FirstUseOfDirectory()
    {
        var path = options.Value.Table?.DataDirectory;
        return Directory.Exists(path) ? Directory.GetFiles(path).Select(File.GetLastWriteTimeUtc).DefaultIfEmpty().Min() : DateTime.MinValue;
    }

    private async Task<IMembershipTable> OpenOtherAsync()
    {
        var table = getOther();
        await table.InitializeMembershipTable(tryInitTableVersion: true).ConfigureAwait(false);
        return table;
    }

    /// <summary>Gets no rows if the read fails, because a cluster on our table may have lost that database long ago.</summary>
    private async Task<MembershipEntry[]> ReadOtherAsync(Task<IMembershipTable> opening)
    {
        using var wait = new StartupWait(logger, "its clustering provider", static () => "Check that the provider's database is reachable.");
        try
        {
            var table = await opening.WaitAsync(SplitGuard.ReadTimeout, TimeProvider.System, silo.Stopping).ConfigureAwait(false);
            var data = await table.ReadAll().WaitAsync(SplitGuard.ReadTimeout, TimeProvider.System, silo.Stopping).ConfigureAwait(false);
            return [.. data.Members.Select(static row => row.Item1)];
        }
        catch (Exception e) when (!silo.IsStopping)
        {
            LogOtherUnread(e.Message);
            return [];
        }
    }

    /// <summary>Waits for a majority only if our table may list silos, because silos on the other provider start without one.</summary>
    private async Task<MembershipEntry[]> ReadOursAsync(bool wasOtherUsed)
    {
        var started = TimeProvider.System.GetTimestamp();
        var reason = StartupWait.VotersAdvice;
        using var wait = new StartupWait(logger, "the membership table", () => reason);
        while (true)
        {
            try
            {
                var table = await silo.Node.Table.ReadAllAsync(silo.Stopping).ConfigureAwait(false);
                return [.. table.Rows.Where(SiloRow.IsSilo).Select(SiloLastSeen.EntryOf)];
            }
            catch (TableUnavailableException e)
            {
                reason = e.Message;
                var waited = TimeProvider.System.GetElapsedTime(started);
                var status = await silo.Node.GetTableStatusAsync(silo.Stopping).ConfigureAwait(false);
                if (waited >= ListenTime && !MayListSilos(status, wasOtherUsed))
                {
                    return [];
                }

                if (waited >= options.Value.InitializationTimeout)
                {
                    throw new GossipClusteringException(
                        "The silos may store this cluster's membership table, but it cannot be read. "
                        + $"Start the other silos. If the cluster uses your other clustering provider, call AddGossip(). {e.Message}", e);
                }
            }
        }
    }

    /// <summary>A restarted voter knows no version until it has met a majority.</summary>
    private static bool MayListSilos(TableStatus status, bool wasOtherUsed) => status switch
    {
        { KnownVersion: > 0 } => true,
        { KnownVersion: null, IsFounded: true } => !wasOtherUsed,
        _ => false,
    };

    [LoggerMessage(EventId = 60, Level = LogLevel.Warning,
        Message = "This silo ignores its clustering provider, because the silos store the membership table, as UseGossipTagsAsSiloMetadata chose in version "
            + "0.4. A cluster that starts without that table would use the provider. Replace the provider's registration with UseGossipClustering().")]
    private partial void LogKeptOurs();

    [LoggerMessage(EventId = 61, Level = LogLevel.Information,
        Message = "The clustering provider's membership table cannot be read, so this silo checks whether the other silos store one. {Reason}")]
    private partial void LogOtherUnread(string reason);
}
