using System.Net;
using Gossip;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Stops the only voter in a host whose other service uses up the time to stop.</summary>
/// <remarks>The world's script <c>voter-works-while-it-stops</c> bounds the time of a write during the hand-over.</remarks>
[Real]
public sealed class ShutdownTimeoutTests
{
    private const int LastWrites = 200;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Voter_hands_over_after_a_service_has_used_up_the_time(bool isSilo, bool isSignalled)
    {
        await using var cluster = new LocalCluster();
        using var host = Build(cluster, isSilo, new SlowService(isSlowFirst: isSignalled));
        await host.StartAsync(Token);
        var voter = host.Services.GetRequiredService<GossipNode>();
        await voter.Store.IncrementAsync("count", cancellationToken: Token);
        var heir = await cluster.JoinAsync(voter, static options =>
        {
            options.ServiceId = ClusterOptions.DefaultServiceId;
            options.Table = new TableOptions { Founding = TableFounding.Never, OperationTimeout = Awaiting.Silence };
        });
        await heir.Store.IncrementAsync("count", cancellationToken: Token);
        var work = FinishWorkAsync(voter, await voter.Locks.AcquireAsync("work", cancellationToken: Token));

        if (isSignalled)
        {
            host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        }

        await host.StopAsync(Token);

        await work.InTime();
        await Awaiting.UntilAsync(async () => await heir.GetTableStatusAsync(Token) is { IsVoter: true, IsAvailable: true });
        Assert.Equal(LastWrites + 3, await heir.Store.IncrementAsync("count", cancellationToken: Token));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stop_that_is_cancelled_from_its_beginning_waits_for_no_lock(bool isSilo)
    {
        await using var cluster = new LocalCluster();
        using var host = Build(cluster, isSilo, new SlowService(isSlowFirst: false));
        await host.StartAsync(Token);
        var node = host.Services.GetRequiredService<GossipNode>();
        await using var held = await node.Locks.AcquireAsync("held", cancellationToken: Token);

        await host.StopAsync(new CancellationToken(canceled: true)).InTime();

        Assert.Equal(GossipNodeState.Stopped, node.State);
    }

    /// <summary>On loopback, the hand-over alone can win the race against a stop that does not wait.</summary>
    private static async Task FinishWorkAsync(GossipNode node, GossipLock held)
    {
        await using (held)
        {
            await Task.Delay(Timeout.Infinite, held.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            for (var i = 0; i < LastWrites; i++)
            {
                await node.Store.IncrementAsync("count", cancellationToken: Token);
            }
        }
    }

    private static IHost Build(LocalCluster cluster, bool isSilo, SlowService service)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (isSilo)
        {
            var ports = FreePorts.Find(2);
            builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
                .Configure<ClusterOptions>(options => options.ClusterId = cluster.Name)
                .UseGossipClustering((GossipClusteringOptions options) => Configure(options)));
        }
        else
        {
            builder.AddGossip(Configure);
        }

        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.FromSeconds(2));
        builder.Services.AddSingleton<IHostedService>(service);
        return builder.Build();

        void Configure(GossipOptions options)
        {
            LocalCluster.SetDefaults(options);
            options.ClusterName = cluster.Name;
            options.ServiceId = ClusterOptions.DefaultServiceId;
            options.Table = new TableOptions { Founding = TableFounding.Single, OperationTimeout = Awaiting.Silence };
            options.StopTimeout = TimeSpan.FromMinutes(5);
        }
    }

    private sealed class SlowService(bool isSlowFirst) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => isSlowFirst ? StopAsync(cancellationToken) : Task.CompletedTask;

        public async Task StopAsync(CancellationToken cancellationToken) =>
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
