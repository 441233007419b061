using Gossip;
using Gossip.Tests.Node;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A new ClusterId keeps the data of the service, and begins without the silos of the former cluster.</summary>
[Real]
public sealed class ClusterIdRowTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("gossip-cluster-id-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Rows_of_silos_go_when_the_ClusterId_changes_and_stay_when_it_does_not()
    {
        (string ClusterId, int Silos)[] runs = [("blue", 0), ("blue", 1), ("green", 0), ("green", 1), ("blue", 0), ("blue", 1), ("red", 0)];
        foreach (var (run, (clusterId, silos)) in runs.Index())
        {
            await using var handle = await StartAsync(clusterId);
            var read = await handle.Table.ReadAll();
            Assert.Equal(silos, read.Members.Count);
            Assert.True(await handle.Table.InsertRow(Entries.New(SiloStatus.Active), read.Version.Next()));
            await handle.Table.CleanupDefunctSiloEntries(DateTimeOffset.MaxValue);

            var table = await handle.Node.Table.ReadAllAsync(Token);
            Assert.Equal(run, table.Rows.Count(static row => row.Key.StartsWith("run-", StringComparison.Ordinal)));
            Assert.Equal(run >= 2, table.Find(ClusterIdRow.Key) is not null);
            Assert.True(await handle.Node.Table.InsertRowAsync($"run-{run}", new byte[1], table.Version, cancellationToken: Token));
        }
    }

    /// <summary>The directory belongs to a witness, which knows nothing of Orleans.</summary>
    [Fact]
    public async Task Silo_without_a_directory_removes_the_former_silos()
    {
        var former = Entries.New(SiloStatus.Active);
        await using (var blue = await StartAsync("blue"))
        {
            Assert.True(await blue.Table.InsertRow(former, (await blue.Table.ReadAll()).Version.Next()));
        }

        await using var green = new LocalCluster { StopsAtOnce = true };
        var witness = await green.AddAsync(options =>
            (options.ServiceId, options.AllowClusterRename, options.Table) = ("tests", true, new TableOptions { DataDirectory = _directory }));
        Assert.NotNull((await witness.Table.ReadAllAsync(Token)).Find(SiloRow.KeyOf(former.SiloAddress)));

        var silo = await green.AddProviderAsync(static options => options.Table!.Votes = false);

        Assert.Empty((await silo.Table.ReadAll()).Members);
    }

    [Fact]
    public async Task Replicas_keep_reminders_and_subscriptions_under_a_new_ClusterId()
    {
        string? clusterId = null;
        await using var cluster = await SiloCluster.StartAsync(
            3,
            silo =>
            {
                StoreSilos.AddTo(silo);
                silo.AddMemoryStreams(NewsGrain.Provider, static streams => streams.ConfigurePartitioning(1));
                silo.Configure<ReminderOptions>(static options => options.MinimumReminderPeriod = AlarmGrain.Period);
                silo.Services.PostConfigure<ClusterOptions>(options => options.ClusterId = clusterId ?? options.ClusterId);
            },
            options => options.Table!.DataDirectory = _directory);
        var id = Guid.NewGuid();
        await cluster.Client.GetGrain<IAlarmGrain>(id).StartAsync(AlarmGrain.Period);
        await cluster.Client.GetGrain<INewsGrain>(id).SubscribeAsync();
        await cluster.Test.StopAllSilosAsync(Token);
        AlarmGrain.Fired.TryRemove(id, out _);

        clusterId = LocalCluster.NewName();
        await cluster.Test.StartAdditionalSilosAsync(3, startAdditionalSiloOnNewPort: false, Token);

        await cluster.AwaitActiveAsync(3);
        Assert.All(cluster.Test.Silos, silo => Assert.Equal(3, cluster.View(silo).Count));
        while (!AlarmGrain.Fired.ContainsKey(id) || !NewsGrain.Read.ContainsKey((id, "news")))
        {
            await cluster.Service<IGrainFactory>(cluster.Test.Silos[0]).GetGrain<INewsGrain>(Guid.NewGuid()).PublishAsync(id, "news");
            await Task.Delay(TimeSpan.FromMilliseconds(100), Token);
        }
    }

    private async Task<ProviderHandle> StartAsync(string clusterId)
    {
        var handle = ProviderHandle.Silo(clusterId, options =>
        {
            Providers.Configure(options, []);
            options.Table!.DataDirectory = _directory;
        });
        await handle.Table.InitializeMembershipTableAsync(true, Token);
        return handle;
    }
}
