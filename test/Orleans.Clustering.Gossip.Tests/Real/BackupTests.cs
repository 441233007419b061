using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Restores a backup of real silos into a cluster with another <c>ClusterId</c> and <c>ServiceId</c>, by the steps of docs/orleans/recovery.md.
/// </summary>
[Real]
public sealed class BackupTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// Without a restart, Orleans finds the reminders when it next reads its table. With one, it does so at its start, long before that period.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restored_reminders_fire_and_subscriptions_deliver(bool restarts)
    {
        var (alarm, reader) = (Guid.NewGuid(), Guid.NewGuid());
        using var file = new MemoryStream();
        ClusterOptions names;
        await using (var old = await StartAsync(TimeSpan.FromHours(1)))
        {
            await old.Client.GetGrain<IAlarmGrain>(alarm).StartAsync(AlarmGrain.Period);
            await old.Client.GetGrain<INewsGrain>(reader).SubscribeAsync();
            await DeliverAsync(old, "before"); // so the backup also names a producer on the old silo
            await old.Service<IGossipStore>(old.Test.Silos[0]).ExportAsync(file, cancellationToken: Token);
            names = NamesOf(old);
        }

        var folder = Directory.CreateTempSubdirectory("gossip-restore-");
        try
        {
            await using var cluster = await StartAsync(restarts ? TimeSpan.FromHours(1) : AlarmGrain.Period, folder.FullName);
            Assert.True(NamesOf(cluster).ClusterId != names.ClusterId && NamesOf(cluster).ServiceId != names.ServiceId);
            await cluster.Client.GetGrain<IAlarmGrain>(Guid.NewGuid()).NamesAsync(); // returns once Orleans has read its empty table
            AlarmGrain.Fired.TryRemove(alarm, out _);

            file.Position = 0;
            await cluster.Service<IGossipStore>(cluster.Test.Silos[0]).ImportAsync(file, cancellationToken: Token);
            if (restarts)
            {
                await cluster.Test.StopAllSilosAsync(Token);
                await cluster.Test.StartAdditionalSilosAsync(1, startAdditionalSiloOnNewPort: false, Token);
            }

            await DeliverAsync(cluster, "after");
            await Awaiting.UntilAsync(() => AlarmGrain.Fired.ContainsKey(alarm));
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        async Task DeliverAsync(SiloCluster cluster, string news)
        {
            await cluster.Service<IGrainFactory>(cluster.Test.Silos[0]).GetGrain<INewsGrain>(Guid.NewGuid()).PublishAsync(reader, news);
            await Awaiting.UntilAsync(() => NewsGrain.Read.ContainsKey((reader, news)));
        }
    }

    private static ClusterOptions NamesOf(SiloCluster cluster) => cluster.Service<IOptions<ClusterOptions>>(cluster.Test.Silos[0]).Value;

    private static Task<SiloCluster> StartAsync(TimeSpan refreshPeriod, string? directory = null) => SiloCluster.StartAsync(
        1,
        silo =>
        {
            StoreSilos.AddTo(silo);
            silo.AddMemoryStreams(NewsGrain.Provider, static streams => streams.ConfigurePartitioning(1));
            silo.Configure<ReminderOptions>(options =>
                (options.MinimumReminderPeriod, options.RefreshReminderListPeriod, options.ReminderLoadingWindow) =
                    (AlarmGrain.Period, refreshPeriod, 2 * refreshPeriod));
        },
        options =>
        {
            options.Seeds.Clear();
            (options.Table!.Founding, options.Table.DataDirectory) = (TableFounding.Single, directory);
        });
}
