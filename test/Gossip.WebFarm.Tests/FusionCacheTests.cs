using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Fusion;
using Gossip.Testing;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.WebFarm.Tests;

[Virtual]
public sealed class FusionCacheTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Smoke]
    [Real]
    public async Task Removal_reaches_the_same_cache_on_another_node_and_no_other_cache()
    {
        await using var cluster = new LocalCluster();
        var local = new FusionCacheEntryOptions(TimeSpan.FromHours(1)) { SkipBackplaneNotifications = true };
        var (sender, second) = (await StartAsync(), (await StartAsync()).Get<IFusionCacheProvider>());
        var prices = sender.Get<IFusionCacheProvider>().GetCache("prices");
        await cluster.FormedAsync();
        await second.GetCache("prices").SetAsync("tea", 3, local, token: Token);
        await second.GetCache("stock").SetAsync("tea", 9, local, token: Token);

        var sums = await sender.MeasureAsync("gossip.fusion_cache.", "caching.md", async () =>
        {
            await prices.RemoveAsync("tea", new FusionCacheEntryOptions { AllowBackgroundBackplaneOperations = false }, Token);
            await Awaiting.UntilAsync(async () => !(await second.GetCache("prices").TryGetAsync<int>("tea", token: Token)).HasValue);
        });
        Assert.Equal(1, sums["notifications"]);
        Assert.Equal(9, await second.GetCache("stock").GetOrDefaultAsync<int>("tea", token: Token));

        Task<WebApplication> StartAsync() => cluster.AddWebAsync(static builder =>
        {
            builder.Services.AddFusionCache("prices").WithGossipBackplane();
            builder.Services.AddFusionCache("stock").WithGossipBackplane();
        });
    }

    [Fact]
    public async Task Stalled_node_is_waited_for_once_and_catches_up()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        using var meter = new Meter("fusion");
        using var sender = new NotificationBus(cluster["a"], cluster["a"].Messages, meter, NullLogger.Instance, cluster.Time);
        using var receiver = new NotificationBus(cluster["b"], cluster["b"].Messages, meter, NullLogger.Instance, cluster.Time);
        ConcurrentQueue<byte> received = [];
        receiver.Subscribe(this, "prices", bytes => new(Task.Run(() => received.Enqueue(bytes[0]), Token)));
        var stall = new Stall(cluster["b"]);

        await cluster.RunAsync(sender.PublishAsync("prices", [1], Token), Token);
        Assert.True(sender.PublishAsync("prices", [2], Token).IsCompletedSuccessfully);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(12), Token);
        Assert.True(sender.PublishAsync("prices", [3], Token).IsCompletedSuccessfully);
        stall.End();
        await cluster.UntilAsync(() => received.ToHashSet().Count == 3, cancellationToken: Token);
    }

    /// <summary>A lane repeats what was lost, but not what was refused.</summary>
    [Fact]
    public async Task Bursts_of_two_nodes_beyond_the_queue_of_a_slow_one_arrive_whole()
    {
        const int Burst = 4000;
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        using var meter = new Meter("fusion");
        using var other = new NotificationBus(cluster["c"], cluster["c"].Messages, meter, NullLogger.Instance, cluster.Time);
        using var sender = new NotificationBus(cluster["a"], cluster["a"].Messages, meter, NullLogger.Instance, cluster.Time);
        using var receiver = new NotificationBus(cluster["b"], cluster["b"].Messages, meter, NullLogger.Instance, cluster.Time);
        ConcurrentDictionary<int, bool> received = [];
        receiver.Subscribe(this, "prices", async bytes =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), cluster.Time, Token);
            received[BitConverter.ToInt32(bytes)] = true;
        });

        var publishing = Enumerable.Range(0, Burst)
            .Select(number => (number % 2 == 0 ? sender : other).PublishAsync("prices", BitConverter.GetBytes(number), Token));
        await cluster.RunAsync(Task.WhenAll(publishing), Token);

        await cluster.UntilAsync(() => received.Count == Burst, cancellationToken: Token);
    }

    [Fact]
    public async Task Node_that_was_cut_off_gets_the_notifications_that_it_missed()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        using var meter = new Meter("fusion");
        using var sender = new NotificationBus(cluster["a"], cluster["a"].Messages, meter, NullLogger.Instance, cluster.Time);
        using var receiver = new NotificationBus(cluster["b"], cluster["b"].Messages, meter, NullLogger.Instance, cluster.Time);
        ConcurrentQueue<byte> received = [];
        receiver.Subscribe(this, "prices", bytes => new(Task.Run(() => received.Enqueue(bytes[0]), Token)));
        await sender.StartAsync(Token);

        cluster.Cut("b");
        await cluster.UntilAsync(() => cluster["a"].View.Find(cluster.IdOf("b"))?.State == MemberState.Dead, cancellationToken: Token);
        await cluster.RunAsync(sender.PublishAsync("prices", [7], Token), Token);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2), Token);
        Assert.Empty(received);
        cluster.Heal();
        await cluster.UntilAsync(() => received.Contains((byte)7), cancellationToken: Token);
    }
}
