using Gossip;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Programs whose only call is UseGossipTagsAsSiloMetadata. Older silos are played by the call that it meant in their version.</summary>
[Real]
public sealed class TableFinderTests : IAsyncDisposable
{
    private readonly DatabaseCluster _cluster = new(Database.Redis);
    private readonly DirectoryInfo _disks = Directory.CreateTempSubdirectory("gossip-implied-");
    private readonly string[] _addresses = [LocalCluster.NewAddress(), LocalCluster.NewAddress(), LocalCluster.NewAddress()];
    private int _seeds = 1;
    private bool _hasDisks;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, true)]
    [InlineData(0, false)]
    [InlineData(2, false)]
    public async Task Updated_silo_joins_the_table_of_the_silos_of_04(int updated, bool hasDisks)
    {
        _hasDisks = hasDisks;
        IHost[] old = [await AddAsync(0, Of04), await AddAsync(1, Of04), await AddAsync(2, Of04)];
        await _cluster.StopAsync(old[updated]);

        var silo = await AddAsync(updated, Tags);

        AssertTogether(silo, old[1]);
        Assert.Contains(_cluster.Warnings.Lines, static line => line.Contains("Replace the provider's registration", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Stopped_cluster_returns_to_the_table_that_it_used_last()
    {
        _hasDisks = true;
        await _cluster.StopAsync(await AddAsync(0, Of05));
        await _cluster.StopAsync(await AddAsync(0, Of04));

        var after04 = await AddAsync(0, Tags);
        Assert.True(after04.Get<TableInUse>().IsOurs);

        await _cluster.StopAsync(after04);
        await _cluster.StopAsync(await AddAsync(0, Of05));
        var after05 = await AddAsync(0, Tags);
        Assert.True(after05.Get<TableInUse>().IsBeside);
    }

    [Fact]
    public async Task Lone_voter_of_04_does_not_fall_back_to_the_database()
    {
        await _cluster.StopAsync(await _cluster.AddSiloAsync());
        await RunAndStopVotersAsync(Of04);

        var error = await Assert.ThrowsAsync<GossipClusteringException>(() => AddAsync(0, static builder =>
            Tags(builder).Configure<GossipClusteringOptions>(static options => options.InitializationTimeout = TimeSpan.FromSeconds(5))));

        Assert.Contains("Start the other silos", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lone_voter_of_05_starts_on_the_database()
    {
        await RunAndStopVotersAsync(Of05);

        var silo = await AddAsync(0, Tags);

        Assert.True(silo.Get<TableInUse>().IsBeside);
    }

    [Fact]
    public async Task Cluster_of_04_needs_no_database_and_keeps_its_options()
    {
        var old = await AddAsync(0, Of04);

        var silo = await AddAsync(1, builder => Tags(builder
            .UseRedisClustering($"{_cluster.Address}:1,connectTimeout=100,connectRetry=0")
            .Configure<GossipClusteringOptions>(static options => options.StopWithoutMajorityAfter = TimeSpan.FromMinutes(5))));

        AssertTogether(silo, old);
    }

    [Fact]
    public async Task Founder_without_seeds_keeps_its_table()
    {
        _seeds = 0;
        _hasDisks = true;
        await _cluster.StopAsync(await AddAsync(0, static builder => Of04(Founder(builder))));

        var silo = await AddAsync(0, static builder => Tags(Founder(builder)));

        Assert.True(silo.Get<TableInUse>().IsOurs);

        static ISiloBuilder Founder(ISiloBuilder builder) =>
            builder.Configure<GossipClusteringOptions>(static options => options.Table!.Founding = TableFounding.Single);
    }

    [Fact]
    public async Task Updated_silo_joins_the_database_of_the_silos_of_05_and_is_ready()
    {
        _seeds = 2;
        var old = await AddAsync(0, Of05);

        var silo = await AddAsync(1, Tags);

        AssertTogether(silo, old);
        await silo.UntilHealthAsync(HealthStatus.Degraded, "call AddGossip()");
    }

    [Fact]
    public async Task New_cluster_starts_on_the_database_without_a_majority_of_its_seeds()
    {
        _seeds = 3;

        var silo = await AddAsync(0, Tags);

        AssertTogether(await _cluster.AddSiloAsync(), silo);
    }

    [Fact]
    public async Task Call_before_the_provider_leaves_the_store_on()
    {
        var silo = await AddAsync(0, builder =>
        {
            builder.Services.Remove(builder.Services.Single(static service => service.ServiceType == typeof(IMembershipTable)));
            return _cluster.Database.AddTo(Tags(builder));
        });

        await silo.Get<GossipStore>().SetAsync("price", 3, Token);

        Assert.Equal(3, await silo.Get<GossipStore>().GetAsync<int>("price", Token));
        AssertTogether(await _cluster.AddSiloAsync(), silo);
    }

    [Fact]
    public void Serving_silos_count_more_than_the_age_of_rows()
    {
        var ours = Entries.New(SiloStatus.Active);
        var later = Entries.New(SiloStatus.Dead);
        later.IAmAliveTime = ours.IAmAliveTime.AddHours(1);

        Assert.True(TableFinder.IsOursInUse([ours], [later], [ours.SiloAddress]));
        Assert.False(TableFinder.IsOursInUse([ours], [], [later.SiloAddress]));
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _disks.Delete(recursive: true);
    }

    private static ISiloBuilder Tags(ISiloBuilder silo) => silo.UseGossipTagsAsSiloMetadata("web");

    private static ISiloBuilder Of04(ISiloBuilder silo) => Tags(silo).UseGossipClustering();

    private static ISiloBuilder Of05(ISiloBuilder silo) => Tags(silo).AddGossip();

    private static void AssertTogether(IHost later, IHost earlier) => Assert.Equal(SiloStatus.Active, later.Membership().GetSiloStatus(earlier.Address()));

    private async Task RunAndStopVotersAsync(Func<ISiloBuilder, ISiloBuilder> calls)
    {
        _seeds = 3;
        _hasDisks = true;
        var silos = await Task.WhenAll(AddAsync(0, calls), AddAsync(1, calls), AddAsync(2, calls));
        await Awaiting.UntilAsync(async () => await silos[0].Get<GossipNode>().GetTableStatusAsync(Token) is { IsVoter: true, Voters.Length: 3 });
        await silos[0].Get<GossipStore>().SetAsync("price", 3, Token);
        foreach (var silo in silos)
        {
            await _cluster.StopAsync(silo);
        }
    }

    private Task<IHost> AddAsync(int number, Func<ISiloBuilder, ISiloBuilder> calls) => _cluster.AddSiloAsync(silo =>
        calls(silo).Configure<GossipClusteringOptions>(options =>
        {
            options.Profile = GossipProfile.Lan; // a restarted seed listens longer for the members
            options.BindAddress = _addresses[number];
            options.Table!.DataDirectory = _hasDisks ? Path.Combine(_disks.FullName, $"{number}") : null;
            Array.ForEach(_addresses[.._seeds], options.Seeds.Add);
        }));
}
