using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class SiloSubscriberTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Starting_silo_takes_jobs_and_requests_only_if_no_other_member_does()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var first = new Worker();
        var second = new Worker();

        var silo = await cluster.AddSiloAsync(builder => AddWorker(builder, first));
        Assert.Equal(4, first.Calls);

        await cluster.AddSiloAsync(builder => AddWorker(builder, second));
        Assert.Equal(8, first.Calls);
        Assert.Equal(0, second.Calls);

        await GiveWorkAsync(silo.Get<GossipTopics>());
        Assert.Equal(2, second.Calls);
    }

    private static void AddWorker(ISiloBuilder silo, Worker worker) => silo.AddGossip().Services
        .AddSingleton(worker)
        .AddGossipSubscriber<int, Worker>("jobs", new() { QueueGroup = "workers", Timeout = Awaiting.Silence })
        .AddGossipRequestSubscriber<int, int, Worker>("questions", new() { Timeout = Awaiting.Silence })
        .AddHostedService<LaterService>();

    /// <summary>Two of each kind, because two members take turns.</summary>
    private static async Task GiveWorkAsync(GossipTopics topics)
    {
        for (var i = 0; i < 2; i++)
        {
            await topics.PublishAsync("jobs", i, cancellationToken: Token);
            await topics.RequestAsync<int, int>("questions", i, cancellationToken: Token);
        }
    }

    private sealed class LaterService(GossipTopics topics) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => GiveWorkAsync(topics);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Worker : IMessageHandler<int>, IRequestHandler<int, int>
    {
        public int Calls { get; private set; }

        ValueTask IMessageHandler<int>.HandleAsync(int message, MessageContext context, CancellationToken cancellationToken)
        {
            Calls++;
            return default;
        }

        ValueTask<int> IRequestHandler<int, int>.HandleAsync(int request, MessageContext context, CancellationToken cancellationToken)
        {
            Calls++;
            return new(request);
        }
    }
}
