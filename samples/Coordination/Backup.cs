using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination;

/// <summary>
/// A job on the leader backs up the store on a schedule. The cluster is then lost, and a new one with another name restores the latest backup.
/// </summary>
internal static class Backup
{
    public static async Task RunAsync()
    {
        var folder = Directory.CreateTempSubdirectory("gossip-backups-");
        var schedule = new BackupSchedule(folder.FullName, Period: TimeSpan.FromMilliseconds(50), Keep: 3); // an application would choose an hour or so

        var builder = Host.CreateApplicationBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.AddGossip(options => Configure(options, "shop"));
        builder.Services.AddSingleton(schedule);
        builder.Services.AddGossipLeaderService<BackupJob>("backup");

        using (var host = builder.Build())
        {
            await host.StartAsync();
            var old = host.Services.GetRequiredService<GossipNode>();
            await using (var held = await old.Locks.AcquireAsync("report"))
            {
                Console.WriteLine($"The old cluster grants the token {held.Token}");
            }

            await old.Store.CommitAsync(changes => changes.Set("color", "blue").Set("session/7", "ann", new() { TimeToLive = TimeSpan.FromMinutes(20) }));
            while (schedule.NewestFirst().Length < schedule.Keep)
            {
                await Task.Delay(schedule.Period);
            }

            await Task.Delay(10 * schedule.Period); // further backups replace the oldest ones
            await host.StopAsync(); // without a data directory, this loses the store
        }

        await using var node = await GossipNode.StartAsync(Configure(new GossipOptions(), "new-shop"));
        var latest = await File.ReadAllBytesAsync(schedule.NewestFirst()[0]);
        Console.WriteLine($"The job has kept {schedule.NewestFirst().Length} backups");
        folder.Delete(recursive: true);

        // An import checks the whole backup before it changes anything.
        try
        {
            await node.Store.ImportAsync(new MemoryStream(latest[..^1]));
        }
        catch (StoreBackupException e)
        {
            var entries = await node.Store.ListAsync();
            Console.WriteLine($"A truncated backup is refused, and the store has {entries.Count} entries: {e.Message}");
        }

        var backup = await node.Store.ImportAsync(new MemoryStream(latest));
        Console.WriteLine($"Restored {backup.Count} entries. The color is {await node.Store.GetAsync<string>("color")}");

        await using var report = await node.Locks.AcquireAsync("report");
        Console.WriteLine($"The new cluster grants the higher token {report.Token}");
    }

    private static GossipOptions Configure(GossipOptions options, string name)
    {
        options.ClusterName = $"{name}-{Environment.ProcessId}";
        options.BindAddress = "127.0.0.1:0";
        options.Profile = GossipProfile.Local;
        options.Table = new TableOptions();
        return options;
    }
}

/// <summary>Backs up the store on a schedule, and keeps the last few files. Every host registers the job, and only the leader runs it.</summary>
internal sealed class BackupJob(IGossipStore store, BackupSchedule schedule, ILogger<BackupJob> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(schedule.Period);
        do
        {
            try
            {
                await BackUpAsync(stoppingToken);
            }
            catch (Exception e) when (e is GossipException or IOException or UnauthorizedAccessException)
            {
                logger.LogError(e, "The backup failed."); // the earlier files stay, and the next period tries again
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private async Task BackUpAsync(CancellationToken cancellationToken)
    {
        var path = Path.Combine(schedule.Folder, FormattableString.Invariant($"store-{DateTime.UtcNow:yyyyMMdd-HHmmss-fff}.backup"));
        var backup = await store.ExportToFileAsync(path, cancellationToken: cancellationToken);
        if (backup.Count == 0)
        {
            File.Delete(path); // a cluster that has lost its data must not push out the backups that have it
            return;
        }

        foreach (var old in schedule.NewestFirst().Skip(schedule.Keep))
        {
            File.Delete(old);
        }
    }
}

/// <summary>Where and how often to back up.</summary>
/// <param name="Folder">A folder that all hosts reach, and that outlives them.</param>
/// <param name="Period">The time between two backups.</param>
/// <param name="Keep">The number of files to keep.</param>
internal sealed record BackupSchedule(string Folder, TimeSpan Period, int Keep)
{
    public string[] NewestFirst() => [.. Directory.GetFiles(Folder, "store-*.backup").OrderDescending(StringComparer.Ordinal)];
}
