using System.Collections.Concurrent;
using Orleans.Streams;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Streams of real silos that store subscriptions and queue leases in the cluster itself, without a database.</summary>
[Real]
public sealed class OrleansStreamTests
{
    private const int Grains = 10;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Subscriptions_go_on_when_a_silo_dies()
    {
        await using var cluster = await SiloCluster.StartAsync(3, static silo =>
        {
            StoreSilos.AddTo(silo);
            silo.AddMemoryStreams(NewsGrain.Provider, static streams =>
            {
                streams.ConfigurePartitioning(4);
                streams.UseLeaseBasedQueueBalancer(static options => options.Configure(static balancer =>
                    (balancer.LeaseLength, balancer.LeaseRenewPeriod, balancer.LeaseAcquisitionPeriod) =
                        (TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1))));
            });
        });
        var readers = Enumerable.Range(0, Grains).Select(static _ => Guid.NewGuid()).ToList();
        foreach (var reader in readers)
        {
            await cluster.Client.GetGrain<INewsGrain>(reader).SubscribeAsync();
        }

        await ReadAsync("first");
        await cluster.Test.KillSiloAsync(cluster.Test.Silos[2], Token);
        await cluster.AwaitActiveAsync(2);
        await ReadAsync("second");

        // The queues of memory streams are lost with their silo, so events are sent until they arrive.
        async Task ReadAsync(string news)
        {
            foreach (var reader in readers)
            {
                while (!NewsGrain.Read.ContainsKey((reader, news)))
                {
                    await cluster.Client.GetGrain<INewsGrain>(Guid.NewGuid()).PublishAsync(reader, news);
                    await Task.Delay(TimeSpan.FromMilliseconds(100), Token);
                }
            }
        }
    }
}

public interface INewsGrain : IGrainWithGuidKey
{
    Task SubscribeAsync();

    Task PublishAsync(Guid reader, string news);
}

public sealed class NewsGrain : Grain, INewsGrain
{
    public const string Provider = "news";

    public static ConcurrentDictionary<(Guid Reader, string News), bool> Read { get; } = [];

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var subscription in await StreamOf(this.GetPrimaryKey()).GetAllSubscriptionHandles())
        {
            await subscription.ResumeAsync(OnNewsAsync);
        }
    }

    public Task SubscribeAsync() => StreamOf(this.GetPrimaryKey()).SubscribeAsync(OnNewsAsync);

    public Task PublishAsync(Guid reader, string news) => StreamOf(reader).OnNextAsync(news);

    private Task OnNewsAsync(string news, StreamSequenceToken? token)
    {
        Read[(this.GetPrimaryKey(), news)] = true;
        return Task.CompletedTask;
    }

    private IAsyncStream<string> StreamOf(Guid reader) => this.GetStreamProvider(Provider).GetStream<string>(StreamId.Create("news", reader));
}
