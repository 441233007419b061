using Gossip;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Backup;

/// <summary>Backs up the store on a schedule, and keeps the last few files. Every host registers the job, and only the leader runs it.</summary>
internal sealed partial class BackupJob(IGossipStore store, BackupSchedule schedule, ILogger<BackupJob> logger) : BackgroundService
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
                LogFailure(e); // the earlier files stay, and the next period tries again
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

        Console.WriteLine($"  {Path.GetFileName(path)} has {backup.Count} entries");
    }

    [LoggerMessage(LogLevel.Error, "The backup failed.")]
    private partial void LogFailure(Exception error);
}

/// <summary>Where and how often to back up.</summary>
/// <param name="Folder">A folder that all hosts reach, and that outlives them.</param>
/// <param name="Period">The time between two backups.</param>
/// <param name="Keep">The number of files to keep.</param>
internal sealed record BackupSchedule(string Folder, TimeSpan Period, int Keep)
{
    public string[] NewestFirst() => [.. Directory.GetFiles(Folder, "store-*.backup").OrderDescending(StringComparer.Ordinal)];
}
