using System.Collections.Concurrent;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests that real silos and clients do what the world's scenario of silos plays for them.</summary>
[Real]
public sealed class SiloTargetTests
{
    private static readonly Target Web = Target.Tag("web").IncludingSelf();

    internal interface IEvent;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silo_counts_from_its_startup_tasks_until_its_stop()
    {
        Gate? warmUp = null, startup = null, stop = null;
        await using var cluster = await SiloCluster.StartAsync(
            2,
            silo => silo.AddGossipHandler<Recorder<Paid>>().AddGossipSubscriber<Paid, Recorder<Paid>>("paid")
                .AddStartupTask((_, _) => warmUp?.PassAsync() ?? Task.CompletedTask, ServiceLifecycleStage.ApplicationServices)
                .AddStartupTask((_, _) => startup?.PassAsync() ?? Task.CompletedTask)
                .Services.AddSingleton(new ConcurrentQueue<string>()).AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(new SlowStop(stop)),
            static options => options.Tags.Add("web"));
        GossipNode[] senders = [cluster.Service<GossipNode>(cluster.Test.Silos[0]), cluster.Client.ServiceProvider.GetRequiredService<GossipNode>()];
        using Gate atWarmUp = warmUp = new(), atStartup = startup = new(), atStop = stop = new();

        var starting = cluster.Test.StartAdditionalSiloAsync();
        await warmUp.Reached.InTime();
        await Awaiting.UntilAsync(() => senders.All(static node => node.View.WithTag("web").Count() == 3));
        await ExpectAsync(2);

        warmUp.Dispose();
        await startup.Reached.InTime();
        await Awaiting.UntilAsync(() => senders.All(static node => !node.View.WithMetadata(IMessageHost.PausedKey).Any()));
        await ExpectAsync(3);
        Assert.Equal(3, (await senders[0].Topics.PublishAsync("paid", new Paid(1), cancellationToken: Token)).Targets.Count(static each => each.Succeeded));

        startup.Dispose();
        var stopping = (await starting).StopSiloAsync(Token);
        await stop.Reached.InTime();
        await ExpectAsync(2);
        stop.Dispose();
        await stopping;

        async Task ExpectAsync(int silos)
        {
            foreach (var sender in senders)
            {
                var sent = await sender.Messages.SendAsync(Web, new Paid(1), cancellationToken: Token);
                Assert.True(sent.Succeeded && sent.Targets.Length == silos, $"{sent}");
            }
        }
    }

    [Fact]
    public async Task Active_silo_that_gossip_does_not_know_is_named_by_silos_and_clients()
    {
        await using var cluster = await SiloCluster.StartAloneAsync(static silo => silo
            .Configure<ClusterMembershipOptions>(static options => options.NumMissedProbesLimit = 1000)
            .AddGossipHandler<Recorder<Paid>>().Services.AddSingleton(new ConcurrentQueue<string>()));
        var table = cluster.Service<IMembershipTable>(cluster.Test.Silos[0]);
        var unseen = SiloAddress.New(System.Net.IPAddress.Loopback, Samples.FreePorts.Find(1)[0], 1);
        var row = new MembershipEntry { SiloAddress = unseen, Status = SiloStatus.Active, SiloName = "unseen", HostName = "here", StartTime = DateTime.UtcNow };
        Assert.True(await table.InsertRow(row, (await table.ReadAll()).Version.Next()));

        foreach (var sender in new[]
        {
            cluster.Service<IGossipMessaging>(cluster.Test.Silos[0]),
            cluster.Client.ServiceProvider.GetRequiredService<IGossipMessaging>(),
        })
        {
            await Awaiting.UntilAsync(
                async () => await sender.SendAsync(Target.All.IncludingSelf(), new Paid(1), cancellationToken: Token) is { Succeeded: false } sent
                    && $"{sent}".Contains($"{unseen.Endpoint}", StringComparison.Ordinal) && sent.Targets.Count(static each => each.Succeeded) == 1);
        }

        row.Status = SiloStatus.Dead;
        var read = await table.ReadRow(unseen);
        Assert.True(await table.UpdateRow(row, read.Members[0].Item2, read.Version.Next()));
    }

    [Fact]
    public async Task Timeouts_handlers_and_limits_follow_the_rules_for_silos()
    {
        ConcurrentQueue<string> heard = [];
        await using var cluster = await SiloCluster.StartAloneAsync(
            silo => silo.Configure<SiloMessagingOptions>(static options => options.ResponseTimeout = TimeSpan.FromSeconds(50))
                .AddGossipHandler<Recorder<Paid>>().AddGossipHandler<Recorder<Paid>>().AddGossipHandler<Picky>().Services.AddSingleton(heard),
            static client => client.Configure<ClientMessagingOptions>(static options => options.ResponseTimeout = TimeSpan.FromSeconds(40)));
        var (silo, client) = (cluster.Service<GossipNode>(cluster.Test.Silos[0]), cluster.Client.ServiceProvider.GetRequiredService<GossipNode>());
        List<double> timeouts = [];
        foreach (var sender in new[] { silo, client })
        {
            using var seen = sender.Messages.UseOutbound((message, next, token) =>
            {
                timeouts.Add(message.Timeout.TotalSeconds);
                return next(message, token);
            });
            Assert.True((await sender.Messages.SendAsync<IEvent>(Target.All.IncludingSelf(), new Paid(1), cancellationToken: Token)).Succeeded);
            var failed = await sender.Messages.SendAsync(Target.All.IncludingSelf(), new Paid(0), new() { MayCompress = false }, Token);
            Assert.Equal($"1 of 2 handlers: {typeof(Picky)}: no order", failed.Targets[0].Error);
            using var ofBase = silo.Messages.Handle<IEvent>(new Recorder<IEvent>(heard).HandleAsync);
            await sender.Messages.SendAsync(Target.All.IncludingSelf(), new Shipped(2), new() { Timeout = TimeSpan.FromSeconds(70) }, Token);
            await sender.Topics.PublishAsync("none", 1, cancellationToken: Token);

            Assert.Equal(["Paid: Paid { Order = 1 }", "Paid: Paid { Order = 0 }", "IEvent: Shipped { Order = 2 }"], heard);
            heard.Clear();
        }

        Assert.Equal([49, 49, 70, 49, 39, 39, 70, 39], timeouts);

        // Two forms of these would exceed the limits of a value, a transaction and a publication.
        await silo.Store.SetAsync("large", new Carrying<byte[]>(new byte[1_000_000]), Token);
        Assert.True(
            await silo.Store.CommitAsync(static all => Array.ForEach([1, 2, 3, 4, 5], i => all.Set($"{i}", new Carrying<byte[]>(new byte[500_000]))), Token));
        Assert.Equal(1_000_000, (await client.Store.GetAsync<Carrying<byte[]>>("large", Token))!.Value.Length);
        await client.Topics.SubscribeAsync<Carrying<byte[]>>("large", static (_, _, _) => default, new() { Timeout = Awaiting.Silence }, Token);
        Assert.True(
            await silo.Topics.PublishAsync("large", new Carrying<byte[]>(new byte[4_000_000]), cancellationToken: Token)
                is { Succeeded: true, IsEmpty: false });
    }

    [GenerateSerializer]
    internal sealed record Paid(int Order) : IEvent;

    [GenerateSerializer]
    internal readonly record struct Shipped(int Order) : IEvent;

    private sealed class Recorder<T>(ConcurrentQueue<string> heard) : IMessageHandler<T>
    {
        public ValueTask HandleAsync(T message, MessageContext context, CancellationToken cancellationToken)
        {
            heard.Enqueue($"{typeof(T).Name}: {message}");
            return default;
        }
    }

    private sealed class Picky : IMessageHandler<Paid>
    {
        public ValueTask HandleAsync(Paid message, MessageContext context, CancellationToken cancellationToken) =>
            message.Order > 0 ? default : throw new InvalidOperationException("no order");
    }

    /// <summary>Holds a silo in a stage until it is disposed.</summary>
    private sealed class Gate : IDisposable
    {
        private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Reached => _reached.Task;

        public Task PassAsync()
        {
            _reached.TrySetResult();
            return _opened.Task;
        }

        public void Dispose() => _opened.TrySetResult();
    }

    private sealed class SlowStop(Gate? gate) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
            nameof(SlowStop), ServiceLifecycleStage.ApplicationServices, static _ => Task.CompletedTask, _ => gate?.PassAsync() ?? Task.CompletedTask);
    }
}
