using Gossip;
using Gossip.Compatibility;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Streams;
using Orleans.TestingHost;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>Which silos read, which subscribers they find, and what that leaves in the store.</summary>
[Real]
public sealed class SubscriberListTests : IDisposable
{
    private const string Provider = StreamSite.Provider;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-streams-");
    private readonly StreamSite _site = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Events_wait_for_a_class_that_no_silo_has_also_after_a_full_restart()
    {
        await (await StartAloneAsync("worker", hasClass: true)).DisposeAsync();
        await using (var web = await StartAloneAsync("web", hasClass: false))
        {
            await PublishAsync(web, 0);
            await Awaiting.UntilAsync(() => TestLog.Read().Contains("No running silo has this class", StringComparison.Ordinal));
        }

        await using var worker = await StartAloneAsync("worker", hasClass: true);

        await _site.ExpectAsync("k", 0);
    }

    [Fact]
    public async Task Class_is_forgotten_when_its_program_starts_again_without_it()
    {
        await (await StartAloneAsync("worker", hasClass: true)).DisposeAsync();
        await using var silo = await StartAloneAsync("worker", hasClass: false);
        using var counts = new EventCounts(silo.Node);

        await PublishAsync(silo, 0);

        await Awaiting.UntilAsync(async () => await silo.Node.Store.Unrestricted.ListAsync("orleans/streams/", Token) is []);
        Assert.Equal((1, 0), (counts.Read("unsubscribed"), counts.Read("delivered")));
    }

    [Fact]
    public async Task Silo_that_only_leaves_a_class_out_does_not_forget_it_for_its_neighbor()
    {
        var hasClass = true;
        await using var site = await StreamSite.StartAsync(silos: 2, more: silo => SetClass(silo, hasClass));
        var workers = site.Cluster.Test.Silos.ToList();
        hasClass = false;
        await site.Cluster.Test.StartAdditionalSiloAsync();
        await site.Cluster.Test.StartAdditionalSiloAsync();
        await site.Cluster.AwaitActiveAsync(4);
        await Task.Delay(TimeSpan.FromSeconds(1), Token); // they look at the manifests five times a second
        foreach (var worker in workers)
        {
            await site.Cluster.Test.StopSiloAsync(worker, Token);
        }

        await site.Implicit("k").OnNextAsync(0);
        await Awaiting.UntilAsync(() => TestLog.Read().Contains("Attempt 4 has failed", StringComparison.Ordinal));
        hasClass = true;
        await site.Cluster.Test.StartAdditionalSiloAsync();

        await site.ExpectAsync("k", 0);
    }

    [Fact]
    public async Task Ended_streams_leave_no_rows_and_a_full_store_stops_no_delivery()
    {
        await using var site = await StreamSite.StartAsync();
        for (var size = GossipStore.MaxValueSize; size >= 1; size /= 4)
        {
            await Assert.ThrowsAsync<CoordinationLimitException>(async () =>
            {
                while (true)
                {
                    await site.Store.SetAsync($"orleans/state/full/{Guid.NewGuid()}", MessagePayload.FromBytes(new byte[size]), options: null, Token);
                }
            });
        }

        await Task.WhenAll(StreamSite.Numbers(200).Select(key => site.Implicit($"{key}").OnNextAsync(key)));

        await site.UntilDrainedAsync();
        Assert.All(StreamSite.Numbers(200), key => Assert.Equal([key], site.HandledBy($"{key}")));
        Assert.Empty(await site.Store.ListAsync("orleans/state/PubSubStore/", Token));
        Assert.Equal(0, await CountRendezvousGrainsAsync(site));
    }

    [Fact]
    public async Task Other_storage_keeps_subscriptions_and_its_grains_of_ended_streams_are_deactivated()
    {
        await using var site = await StreamSite.StartAsync(
            more: static silo => silo.AddMemoryGrainStorage("PubSubStore").AddStreamFilter<EvenFilter>(Provider));
        await site.Reader("s").SubscribeAsync("s", "even");

        await Task.WhenAll(StreamSite.Numbers(20).Select(key => site.Implicit($"{key}").OnNextAsync(key)));
        await site.Explicit("s").OnNextAsync(1);
        await site.Explicit("s").OnNextAsync(2);

        await site.ExpectAsync("s", 2);
        await site.UntilDrainedAsync();
        await Awaiting.UntilAsync(async () => await CountRendezvousGrainsAsync(site) == 1);
    }

    [Theory]
    [InlineData(StreamPubSubType.ImplicitOnly, 1, 0)]
    [InlineData(StreamPubSubType.ExplicitGrainBasedOnly, 0, 1)]
    public async Task Kind_of_subscriptions_applies(StreamPubSubType kind, int implicitEvents, int explicitEvents)
    {
        await using var site = await StreamSite.StartAsync(
            more: silo => silo.AddGossipStreams(Provider, configureProvider: provider => provider.ConfigureStreamPubSub(kind)));
        await site.SubscribeByProgramAsync("program", "s");

        await site.Implicit("k").OnNextAsync(0);
        await site.Explicit("s").OnNextAsync(0);

        await site.UntilDrainedAsync();
        Assert.Equal((implicitEvents, explicitEvents), (site.HandledBy("k").Length, site.HandledBy("program").Length));
    }

    [Fact]
    public async Task Only_silos_with_the_provider_read_its_partitions()
    {
        var silos = 0;
        await using var cluster = await SiloCluster.StartAsync(
            3,
            silo => _ = Interlocked.Increment(ref silos) == 1 ? _site.AddTo(silo).AddGossipStreams(Provider) : SetClass(silo, hasClass: false),
            configureClient: static client => client.AddGossipStreams(Provider));
        var provider = cluster.Client.GetStreamProvider(Provider);

        await Task.WhenAll(StreamSite.Numbers(40).Select(key => provider.GetStream<int>(ImplicitReader.Namespace, $"{key}").OnNextAsync(key)));

        await Task.WhenAll(StreamSite.Numbers(40).Select(key => _site.ExpectAsync($"{key}", key)));
    }

    [Fact]
    public async Task Provider_that_no_silo_has_degrades_its_client_and_the_voters()
    {
        await using var cluster = await SiloCluster.StartAloneAsync(
            silo => _site.AddTo(silo).AddGossipStreams(Provider), static client => client.AddGossipStreams(Provider).AddGossipStreams("evnets"));

        await cluster.Client.GetStreamProvider("evnets").GetStream<int>(ImplicitReader.Namespace, "k").OnNextAsync(0);

        var ofClient = cluster.Client.ServiceProvider.GetRequiredService<HealthCheckService>();
        foreach (var health in new[] { ofClient, cluster.Service<HealthCheckService>(cluster.Test.Silos[0]) })
        {
            await Awaiting.UntilAsync(async () => await StreamSite.DescribeAsync(health) is var problems
                && problems.Contains("No running silo has the stream provider 'evnets'", StringComparison.Ordinal)
                && !problems.Contains($"'{Provider}'", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Client_of_a_test_cluster_with_AddGossip_publishes()
    {
        var builder = new InProcessTestClusterBuilder(initialSilosCount: 2);
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSilo((_, silo) => _site.AddTo(silo).AddGossip(static options => options.Table!.InitialNodes = 2).AddGossipStreams(Provider));
        builder.ConfigureClient(static client => client.AddGossip().AddGossipStreams(Provider));
        await using var cluster = builder.Build();
        await cluster.DeployAsync(Token);

        await cluster.Client.GetStreamProvider(Provider).GetStream<int>(ImplicitReader.Namespace, "k").OnNextAsync(0);

        await _site.ExpectAsync("k", 0);
    }

    private static ISiloBuilder SetClass(ISiloBuilder silo, bool hasClass) =>
        silo.ConfigureServices(services => services.PostConfigure<GrainTypeOptions>(options => _ = hasClass || options.Classes.Remove(typeof(ImplicitReader))));

    private static Task PublishAsync(StoredSilo silo, int number) =>
        silo.Services.GetRequiredService<IClusterClient>().GetStreamProvider(Provider).GetStream<int>(ImplicitReader.Namespace, "k").OnNextAsync(number);

    private static async Task<int> CountRendezvousGrainsAsync(StreamSite site) =>
        (await site.Cluster.Client.GetGrain<IManagementGrain>(0).GetActiveGrains(GrainType.Create("pubsubrendezvous"))).Count;

    private Task<StoredSilo> StartAloneAsync(string tag, bool hasClass) => StoredSilo.StartAsync(
        _directory.FullName,
        services => services.AddSingleton<ILoggerProvider>(new TestLog()).Configure<GossipOptions>(options => options.Tags.Add(tag)),
        silo => SetClass(_site.AddTo(silo), hasClass).AddGossipStreams(Provider));
}
