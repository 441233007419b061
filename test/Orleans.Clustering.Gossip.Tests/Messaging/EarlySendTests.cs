using Gossip;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A hosted service that is registered before Orleans sends to its own silo.</summary>
[Real]
public sealed class EarlySendTests
{
    private const int Type = 200;
    private static readonly TimeSpan Brief = TimeSpan.FromMilliseconds(200);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Send_that_is_awaited_names_the_order_of_services_and_one_that_is_not_succeeds()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new TestLog());
        builder.Services.AddSingleton<EarlySender>().AddHostedService(static services => services.GetRequiredService<EarlySender>());
        builder.UseOrleans(static silo => silo.UseSmallCache()
            .Configure<ClusterOptions>(static options => options.ClusterId = $"{Guid.NewGuid():N}")
            .UseGossipClustering(static options => options.BindAddress = LocalCluster.NewAddress()));
        using var host = builder.Build();

        await host.StartAsync(Token).InTime();

        var sender = host.Get<EarlySender>();
        Assert.Equal(SendOutcome.TimedOut, sender.Awaited.Outcome);
        Assert.All([sender.Awaited.Error, sender.Request.Message], static text => Assert.Matches("silo has not started.*after UseOrleans", text));
        (await sender.InBackground.InTime()).EnsureHandled();
        await host.StopAsync(Token);
    }

    private sealed class EarlySender(GossipNode node) : IHostedService
    {
        public TargetResult Awaited { get; private set; } = default!;

        public RequestTimeoutException Request { get; private set; } = null!;

        public Task<SendResult> InBackground { get; private set; } = null!;

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            node.Messages.Handle(Type, static (_, _) => ValueTask.CompletedTask);
            node.Messages.HandleRequest(Type, static (_, _) => ValueTask.FromResult(MessagePayload.Empty));
            await node.Store.IncrementAsync("starts", cancellationToken: cancellationToken); // starts the node
            var self = Target.Silos();
            var sent = await node.Messages.SendAsync(self, Type, MessagePayload.Empty, new SendOptions { Timeout = Brief }, cancellationToken);
            Awaited = Assert.Single(sent.Targets);
            Request = await Assert.ThrowsAsync<RequestTimeoutException>(async () =>
                await node.Messages.RequestAsync(self, Type, MessagePayload.Empty, new RequestOptions { Timeout = Brief }, cancellationToken));
            InBackground = node.Messages.SendAsync(self, Type, MessagePayload.Empty, new SendOptions(), cancellationToken).AsTask();
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
