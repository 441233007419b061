using Gossip;
using Gossip.Coordination;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Providers.Streams.Common;
using Orleans.Storage;
using Orleans.Streams;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>The settings and limits of the stream provider, and queues that move.</summary>
[Real]
public sealed class StreamSetupTests
{
    private const string Provider = StreamSite.Provider;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Full_backlog_and_a_large_batch_are_refused_and_nothing_is_dropped()
    {
        await using var site = await StreamSite.StartAsync(configure: static options => options.MaxBacklogSize = 4096);
        var gate = new TaskCompletionSource();
        site.OnEvent = (_, _) => gate.Task;
        var accepted = 0;

        var full = await Assert.ThrowsAsync<CoordinationLimitException>(async () =>
        {
            for (; accepted < 1000; accepted++)
            {
                await site.Implicit("k").OnNextAsync(accepted);
            }
        });
        var large = await Assert.ThrowsAsync<CoordinationLimitException>(() => site.Implicit("k").OnNextBatchAsync(StreamSite.Numbers(500_000)));

        Assert.Matches("share 'events' .* 3072.*'events/implicit-reader/k' waits for the subscriber implicitreader.*MaxBacklogSize", full.Message);
        Assert.Matches("a batch for the stream 'implicit-reader/k'.* 1048576", large.Message);
        gate.SetResult();
        await site.UntilDrainedAsync();
        await site.Implicit("k").OnNextAsync(accepted);
        await site.ExpectAsync("k", StreamSite.Numbers(accepted + 1));
    }

    [Fact]
    public async Task Pipeline_drains_a_full_backlog_and_drops_nothing_while_its_last_stage_is_stuck()
    {
        await using var site = await StreamSite.StartAsync(
            configure: static options => options.MaxBacklogSize = 16 * 1024,
            agents: static options => options.MaxEventDeliveryTime = TimeSpan.FromMilliseconds(300));
        var provider = site.Cluster.Service<IClusterClient>(site.Cluster.Test.Silos[0]).GetStreamProvider(Provider);
        TaskCompletionSource firstStage = new(), lastStage = new();
        site.OnEvent = (consumer, number) => consumer == "first" ? ForwardAsync(number) : lastStage.Task;
        await Task.WhenAll(StreamSite.Numbers(40).Select(number => site.Implicit("first").OnNextAsync(number)));

        firstStage.SetResult();
        await Awaiting.UntilAsync(() => !site.Failures.IsEmpty); // the first stage has been refused for longer than Orleans would try
        lastStage.SetResult();

        await site.UntilDrainedAsync();
        Assert.Equal(StreamSite.Numbers(40), site.HandledBy("last"));

        async Task ForwardAsync(int number)
        {
            await firstStage.Task;
            RequestContext.Set("ballast", new byte[100_000]);
            await provider.GetStream<int>(ImplicitReader.Namespace, "last").OnNextAsync(number);
        }
    }

    [Fact]
    public async Task Idle_queues_write_nothing()
    {
        await using var site = await StreamSite.StartAsync();
        await site.Implicit("k").OnNextAsync(0);
        await site.UntilDrainedAsync();
        var before = (await site.Store.SetAsync("mark", 0, Token))!.Version;

        await Task.Delay(TimeSpan.FromSeconds(1), Token);

        Assert.Equal(before + 1, (await site.Store.SetAsync("mark", 1, Token))!.Version);
    }

    [Fact]
    public async Task Events_in_flight_follow_their_queues_to_silos_with_another_number_of_queues()
    {
        var queues = 8;
        await using var site = await StreamSite.StartAsync(silos: 3, options => options.Queues = queues);
        site.OnEvent = static (_, _) => Task.Delay(20);
        var keys = StreamSite.Numbers(16).Select(static number => $"k{number}").ToList();
        var published = 0;
        queues = 3;

        foreach (var old in site.Cluster.Test.Silos.ToList())
        {
            await Task.WhenAll(keys.SelectMany(key => Enumerable.Range(published, 60).Select(number => site.Implicit(key).OnNextAsync(number))));
            published += 60;
            await site.Cluster.Test.StartAdditionalSiloAsync();
            await site.Cluster.Test.StopSiloAsync(old, Token);
        }

        await site.UntilDrainedAsync();
        Assert.All(keys, key => Assert.Equal(StreamSite.Numbers(published), site.HandledBy(key).Distinct()));
    }

    [Fact]
    public async Task Events_wait_for_their_agents()
    {
        await using var site = await StreamSite.StartAsync();
        var management = site.Cluster.Client.GetGrain<IManagementGrain>(0);
        await management.SendControlCommandToProvider<PersistentStreamProvider>(
            Provider, (int)PersistentStreamProviderCommand.StopAgents, null, Token);

        await site.Implicit("k").OnNextAsync(0);
        Assert.Equal(1, await site.CountEntriesAsync());
        await management.SendControlCommandToProvider<PersistentStreamProvider>(
            Provider, (int)PersistentStreamProviderCommand.StartAgents, null, Token);

        await site.ExpectAsync("k", 0);
    }

    [Fact]
    public async Task Configuration_adds_the_provider_beside_a_database_and_code_overrides_it()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var site = new StreamSite();
        var silo = await cluster.AddAsync(builder =>
        {
            Configure(builder, ("Queues", "2"), ("MaxBacklogSize", "1MiB"));
            cluster.UseSilo(builder, silo => site.AddTo(silo)
                .AddGossip(static options => options.Table!.InitialNodes = 1)
                .AddGossipStreams(Provider, static options => options.Queues = 3));
        });
        var client = await cluster.AddAsync(builder =>
        {
            Configure(builder);
            builder.UseOrleansClient(client => cluster.Database.AddTo(client).AddGossip(static options => options.Table!.InitialNodes = 1));
        });

        await client.Get<IClusterClient>().GetStreamProvider(Provider).GetStream<int>(ImplicitReader.Namespace, "k").OnNextAsync(7);

        await site.ExpectAsync("k", 7);
        var options = silo.Services.GetOptionsByName<GossipStreamOptions>(Provider);
        Assert.Equal((3, 1024 * 1024), (options.Queues, options.MaxBacklogSize));
        Assert.IsType<GossipGrainStorage>(silo.Services.GetKeyedService<IGrainStorage>("PubSubStore"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Own_storage_for_subscriptions_is_used_wherever_it_is_added(bool isFirst)
    {
        var site = new StreamSite();
        await using var cluster = await SiloCluster.StartAloneAsync(silo => _ = isFirst
            ? site.AddTo(silo).AddMemoryGrainStorage("PubSubStore").AddGossipStreams(Provider)
            : site.AddTo(silo).AddGossipStreams(Provider).AddMemoryGrainStorage("PubSubStore"));

        await cluster.Client.GetGrain<IExplicitReader>("r").SubscribeAsync("s");

        Assert.Empty(await cluster.Service<GossipStore>(cluster.Test.Silos[0]).Unrestricted.ListAsync("orleans/state/", Token));
    }

    [Fact]
    public async Task Silo_without_a_directory_or_with_a_wrong_setting_does_not_start()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);

        var volatileStore = await Assert.ThrowsAsync<OrleansConfigurationException>(() => cluster.AddSiloAsync(static silo => silo
            .AddGossip(static options => options.Table!.InitialNodes = 1).AddMemoryGrainStorage("PubSubStore").AddGossipStreams(Provider)));
        var queues = await Assert.ThrowsAsync<OptionsValidationException>(() => cluster.AddSiloAsync(static silo => silo
            .AddGossip(static options => options.Table!.InitialNodes = 1).AcceptLoss().AddGossipStreams(Provider, static options => options.Queues = 9)));
        var noNode = await Assert.ThrowsAsync<OrleansConfigurationException>(() => cluster.AddSiloAsync(static silo => silo.AddGossipStreams(Provider)));
        var noStore = await Assert.ThrowsAsync<GossipOptionsException>(
            () => cluster.AddSiloAsync(static silo => silo.AddGossip().AddMemoryGrainStorage("PubSubStore").AddGossipStreams(Provider)));

        Assert.Contains("the events of streams could be lost", volatileStore.Message, StringComparison.Ordinal);
        Assert.Contains("need a gossip node", noNode.Message, StringComparison.Ordinal);
        Assert.Contains("Table.InitialNodes", noStore.Message, StringComparison.Ordinal);
        Assert.Contains("between 1 and 8", queues.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreadable_entry_stays_and_stops_no_other()
    {
        await using var site = await StreamSite.StartAsync();
        var queue = Streaming.Gossip.Partitions.KeyOf(Provider, Streaming.Gossip.Partitions.Of(site.Implicit("k").StreamId));
        await site.Store.Queues.AppendAsync(new([new QueuedValue(queue, new byte[] { 0xff, 1 })], Limit: 4096), Token);

        await site.Implicit("k").OnNextAsync(0);

        await site.ExpectAsync("k", 0);
        await Awaiting.UntilAsync(async () => await site.CountEntriesAsync() == 1);
    }

    private static void Configure(HostApplicationBuilder builder, params (string Key, string Value)[] settings) => builder.Configuration.AddInMemoryCollection(
        settings.Append((Key: "ProviderType", Value: "Gossip"))
            .Select(static setting => KeyValuePair.Create($"Orleans:Streaming:{Provider}:{setting.Key}", (string?)setting.Value)));
}
