using System.Collections.Concurrent;
using Gossip;
using Gossip.Coordination;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Configuration;
using Orleans.Streams;
using Orleans.Streams.Core;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>Silos and a client with the stream provider, and what their consumers have got.</summary>
internal sealed class StreamSite : IAsyncDisposable, IStreamFailureHandler
{
    public const string Provider = "events";

    private readonly ConcurrentDictionary<string, ConcurrentQueue<int>> _handled = new(StringComparer.Ordinal);

    public SiloCluster Cluster { get; private set; } = null!;

    /// <summary>Runs in a consumer, before an event counts as handled.</summary>
    public Func<string, int, Task> OnEvent { get; set; } = static (_, _) => Task.CompletedTask;

    public ConcurrentQueue<StreamId> Failures { get; } = [];

    /// <summary>What the observers' <c>OnErrorAsync</c> has got.</summary>
    public ConcurrentQueue<Exception> Errors { get; } = [];

    /// <summary>The token with which a <see cref="ProgrammedReader"/> resumes.</summary>
    public StreamSequenceToken? ResumeToken { get; set; }

    public bool ShouldFaultSubsriptionOnError { get; set; }

    public IStreamSubscriptionManager Subscriptions => Cluster.Service<IStreamSubscriptionManagerAdmin>(Cluster.Test.Silos[0])
        .GetStreamSubscriptionManager(StreamSubscriptionManagerType.ExplicitSubscribeOnly);

    public GossipStore Store => Cluster.Service<GossipStore>(Cluster.Test.Silos[0]).Unrestricted;

    public GossipNode Node => Cluster.Service<GossipNode>(Cluster.Test.Silos[0]);

    /// <summary>The backlog, as the client sees it.</summary>
    public IGossipStreamBacklog Backlog => Cluster.Client.ServiceProvider.GetRequiredService<IGossipStreamBacklog>();

    public static async Task<StreamSite> StartAsync(
        short silos = 1, Action<GossipStreamOptions>? configure = null, Action<StreamPullingAgentOptions>? agents = null, Action<ISiloBuilder>? more = null)
    {
        var site = new StreamSite();
        site.Cluster = await SiloCluster.StartAsync(
            silos,
            silo =>
            {
                site.AddTo(silo).AddGossipStreams(Provider, configure, provider => provider.ConfigurePullingAgent(
                    options => options.Configure(agents ?? (static _ => { }))));
                more?.Invoke(silo);
            },
            options =>
            {
                if (silos == 1)
                {
                    options.Table!.Founding = TableFounding.Single;
                    options.Seeds.Clear(); // it would wait for them
                }
            },
            client => client.AddGossipStreams(Provider, configure));
        return site;
    }

    public static int[] Numbers(int count) => [.. Enumerable.Range(0, count)];

    public static async Task<string> DescribeAsync(HealthCheckService health) => string.Join(
        ' ',
        (await health.CheckHealthAsync()).Entries.Values.Where(static each => each.Status != HealthStatus.Healthy).Select(static each => each.Description));

    public ISiloBuilder AddTo(ISiloBuilder silo) => silo.AcceptLoss()
        .ConfigureServices(services => services.AddSingleton(this).AddKeyedSingleton<IStreamFailureHandler>(Provider, this));

    /// <summary>Makes the consumers throw whose keys begin with a text.</summary>
    public void Break(string prefix) =>
        OnEvent = (consumer, _) => consumer.StartsWith(prefix, StringComparison.Ordinal) ? throw new InvalidOperationException("poison") : Task.CompletedTask;

    public void Mend() => OnEvent = static (_, _) => Task.CompletedTask;

    /// <summary>Gets a stream whose consumer is the <see cref="ImplicitReader"/> with this key.</summary>
    public IAsyncStream<int> Implicit(string key) => Stream(ImplicitReader.Namespace, key);

    /// <summary>Gets a stream that an <see cref="ExplicitReader"/> can subscribe to.</summary>
    public IAsyncStream<int> Explicit(string key) => Stream(ExplicitReader.Namespace, key);

    public IExplicitReader Reader(string key) => Cluster.Client.GetGrain<IExplicitReader>(key);

    public Task SubscribeByProgramAsync(string reader, string stream) =>
        Subscriptions.AddSubscription(Provider, Explicit(stream).StreamId, (GrainReference)Cluster.Client.GetGrain<IProgrammedReader>(reader));

    /// <summary>Shortens the timeout only now, because a silo's start needs more.</summary>
    public void SetResponseTimeout(TimeSpan timeout)
    {
        var runtime = typeof(IClusterClient).Assembly.GetType("Orleans.Runtime.IRuntimeClient", throwOnError: true)!;
        var client = Cluster.Test.GetSiloServiceProvider(Cluster.Test.Silos[0].SiloAddress).GetRequiredService(runtime);
        runtime.GetMethod(nameof(SetResponseTimeout))!.Invoke(client, [timeout]);
    }

    public IAsyncStream<int> Stream(string space, string key) => Cluster.Client.GetStreamProvider(Provider).GetStream<int>(space, key);

    public async Task HandleAsync(string consumer, int number)
    {
        await OnEvent(consumer, number);
        _handled.GetOrAdd(consumer, static _ => []).Enqueue(number);
    }

    public int[] HandledBy(string consumer) => [.. _handled.GetValueOrDefault(consumer) ?? []];

    /// <summary>Waits for a number of events, and demands that they are the given ones.</summary>
    public async Task ExpectAsync(string consumer, params int[] numbers)
    {
        await Awaiting.UntilAsync(() => HandledBy(consumer).Length >= numbers.Length);
        Assert.Equal(numbers, HandledBy(consumer));
    }

    public async Task<int> CountEntriesAsync() => (await Store.ListAsync(QueueRules.Prefix, TestContext.Current.CancellationToken)).Count;

    public Task UntilDrainedAsync() => Awaiting.UntilAsync(async () => await CountEntriesAsync() == 0);

    public Task OnDeliveryFailure(GuidId subscriptionId, string streamProviderName, StreamId streamIdentity, StreamSequenceToken? sequenceToken)
    {
        Failures.Enqueue(streamIdentity);
        return Task.CompletedTask;
    }

    public Task OnSubscriptionFailure(GuidId subscriptionId, string streamProviderName, StreamId streamIdentity, StreamSequenceToken? sequenceToken) =>
        OnDeliveryFailure(subscriptionId, streamProviderName, streamIdentity, sequenceToken);

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}
