using System.Collections.Concurrent;
using Gossip;
using Gossip.Tests.Transport;
using Orleans.Configuration;
using Orleans.Runtime.Placement;
using Shop;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Messages beside a grain call filter that demands a user.</summary>
[Real]
public sealed class CallFilterTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Filter_decides_on_each_kind_of_handler_and_sees_the_message()
    {
        ConcurrentQueue<(object? Message, object? Topic)> seen = [];
        await using var cluster = new DatabaseCluster(Database.Redis);
        var silo = await cluster.AddSiloAsync(silo => silo.AddGossip().AddIncomingGrainCallFilter(call =>
        {
            if (call.Grain is IMessageGateGrain)
            {
                seen.Enqueue((call.Request.GetArgument(0), call.Request.GetArgument(1)));
            }

            return FilterAsync(call, call.Grain is IMessageGateGrain);
        }));
        var node = silo.Get<GossipNode>();
        var handled = 0;
        node.Messages.Handle<string>((_, _, _) => Count());
        node.Messages.HandleInline<int>((_, _) => Interlocked.Increment(ref handled));
        node.Messages.HandleRequest<bool, bool>(static (flag, _, _) => new(flag));
        await node.Topics.SubscribeAsync<string>("prices", (_, _, _) => Count(), null, Token);
        await using var inbox = await node.Topics.OpenInboxAsync("orders", null, Token);
        Func<Task<bool>>[] calls =
        [
            async () => (await node.Messages.SendAsync(Target.Silos(), "tea", null, Token)).Succeeded,
            async () => (await node.Messages.SendAsync(Target.Silos(), 7, null, Token)).Succeeded,
            async () => await Record.ExceptionAsync(() => node.Messages.RequestAsync<bool, bool>(Target.Silos(), true, null, Token)) is null,
            async () => (await node.Topics.PublishAsync("prices", "3", null, Token)).Succeeded,
            async () => (await node.Topics.PublishAsync("orders", "2", null, Token)).Succeeded,
        ];

        foreach (var call in calls)
        {
            Assert.False(await call());
        }

        Assert.Equal([("tea", null), (7, null), (true, null), ("3", "prices")], seen.Take(4));
        Assert.IsType<MessageContext>(seen.Last().Message);
        Assert.Equal(0, handled);
        RequestContext.Set("user", "ana");
        foreach (var call in calls)
        {
            Assert.True(await call());
        }

        Assert.Equal(3, handled);

        ValueTask Count()
        {
            Interlocked.Increment(ref handled);
            return default;
        }
    }

    [Fact]
    public async Task Placement_hint_of_the_sender_does_not_choose_whose_filter_decides()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var open = await cluster.AddSiloAsync(static silo => silo.AddGossip());
        var guarded = await cluster.AddSiloAsync(
            static silo => silo.AddGossip().AddIncomingGrainCallFilter(static call => FilterAsync(call, call.Grain is IMessageGateGrain)));
        guarded.Get<GossipNode>().Messages.HandleRequest<bool, bool>(static (flag, _, _) => new(flag));
        await Awaiting.UntilAsync(() => open.Get<GossipSilos>().NodeOf(guarded.Address()) is not null);
        RequestContext.Set(IPlacementDirector.PlacementHintKey, open.Address());

        var refusal = await Assert.ThrowsAsync<RemoteHandlerException>(
            () => open.Get<GossipNode>().Messages.RequestAsync<bool, bool>(Target.Silo(guarded.Address()), true, null, Token));

        Assert.Equal("No user.", refusal.RemoteMessage);
    }

    [Fact]
    public async Task Identity_that_the_silo_gives_its_own_calls_admits_no_message_of_another_silo()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var silo = await cluster.AddSiloAsync(static silo => silo.AddGossip()
            .AddIncomingGrainCallFilter(static call => FilterAsync(call, call.Grain is IMessageGateGrain))
            .AddOutgoingGrainCallFilter(static call =>
            {
                RequestContext.Set("user", "the silo");
                return call.Invoke();
            }));
        var own = silo.Get<GossipNode>().Messages;
        own.HandleRequest<bool, bool>(static (flag, _, _) => new(flag));
        var other = await cluster.AddSiloAsync(static silo => silo.AddGossip());
        await Awaiting.UntilAsync(() => other.Get<GossipSilos>().NodeOf(silo.Address()) is not null);

        var refusal = await Assert.ThrowsAsync<RemoteHandlerException>(
            () => other.Get<GossipNode>().Messages.RequestAsync<bool, bool>(Target.Silo(silo.Address()), true, null, Token));

        Assert.Equal("No user.", refusal.RemoteMessage);
        Assert.True(await own.RequestAsync<bool, bool>(Target.Silo(silo.Address()), true, null, Token));
    }

    [Fact]
    public async Task Silo_that_limits_its_grain_classes_still_asks_its_filter()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var silo = await cluster.AddSiloAsync(static silo => silo.AddGossip()
            .Configure<GrainTypeOptions>(static options => options.Classes.RemoveWhere(static type => type.Assembly == typeof(IMessageGateGrain).Assembly))
            .AddIncomingGrainCallFilter(static call => FilterAsync(call, call.Grain is IMessageGateGrain)));
        var messages = silo.Get<GossipNode>().Messages;
        messages.HandleRequest<bool, int>(static (_, _, _) => new(RequestContext.Keys.Count()));

        await Assert.ThrowsAsync<RemoteHandlerException>(() => messages.RequestAsync<bool, int>(Target.Silos(), true, null, Token));
        RequestContext.Set("user", "ana");
        Assert.Equal(1, await messages.RequestAsync<bool, int>(Target.Silos(), true, null, Token));
    }

    [Fact]
    public async Task Filter_that_sends_a_message_for_each_message_is_stopped_with_the_cause()
    {
        GossipNode? node = null;
        ConcurrentQueue<SendResult> audits = [];
        await using var cluster = new DatabaseCluster(Database.Redis);
        var silo = await cluster.AddSiloAsync(silo => silo.AddGossip().AddIncomingGrainCallFilter(async call =>
        {
            await call.Invoke();
            if (call.Grain is IMessageGateGrain)
            {
                audits.Enqueue(await node!.Messages.SendAsync(Target.Silos(), "audit", null, Token));
            }
        }));
        node = silo.Get<GossipNode>();
        node.Messages.Handle<string>(static (_, _, _) => default);

        Assert.True((await node.Messages.SendAsync(Target.Silos(), "tea", null, Token)).Succeeded);

        Assert.Equal([false, true], audits.Select(static audit => audit.Succeeded));
        Assert.Contains("would never end", Assert.ThrowsAny<GossipException>(() => audits.First().EnsureHandled()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Middleware_of_a_client_adds_the_user_that_the_filter_demands()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var silo = await cluster.AddSiloAsync(
            static silo => silo.AddGossip().AddIncomingGrainCallFilter(static call => FilterAsync(call, call.Grain is IMessageGateGrain or IAmbientGrain)));
        var grain = silo.Get<IGrainFactory>().GetGrain<IAmbientGrain>(0);
        silo.Get<GossipNode>().Messages.HandleRequest<bool, string>(async (_, _, _) => await grain.GetAsync("user"));
        var client = await cluster.AddClientAsync(static client => client.AddGossip().AddGossipMiddleware<AddUser>());

        Assert.Equal("ana", await client.Get<GossipNode>().Messages.RequestAsync<bool, string>(Target.Silos(), true, null, Token));
        Assert.Null(RequestContext.Get("user"));
    }

    [Fact]
    public async Task Client_that_may_not_ask_for_silos_gets_the_cause()
    {
        var guardsAll = true;
        await using var cluster = new DatabaseCluster(Database.Redis);
        var silo = await cluster.AddSiloAsync(silo => silo.AddGossip().AddIncomingGrainCallFilter(call => FilterAsync(call, guardsAll && call.Grain is Grain)));
        var client = await cluster.AddClientAsync(static client => client.AddGossip());
        var node = client.Get<GossipNode>();
        Func<Task>[] calls =
        [
            () => node.Messages.SendAsync(Target.All, "price", null, Token).AsTask(),
            () => node.Messages.RequestAsync<string, string>(Target.All, "price", null, Token),
            () => node.Messages.RequestEachAsync<string, string>(Target.All, "price", null, Token).ToListAsync(Token).AsTask(),
            () => node.Topics.PublishAsync("prices", "price", null, Token).AsTask(),
        ];

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => client.Get<IGrainFactory>().GetGrain<IAmbientGrain>(0).GetAsync("user"));
        foreach (var call in calls)
        {
            var error = await Assert.ThrowsAsync<MemberUnreachableException>(call);
            Assert.Contains("GetHosts failed with UnauthorizedAccessException: No user.", error.Message, StringComparison.Ordinal);
        }

        guardsAll = false;
        silo.Get<GossipNode>().Messages.HandleRequest<string, string>(static (text, _, _) => new(text));
        await Awaiting.UntilAsync(() => node.Messages.HostLink.Silos.Count == 1);
        Assert.Equal("price", await node.Messages.RequestAsync<string, string>(Target.All, "price", null, Token));
    }

    private static Task FilterAsync(IIncomingGrainCallContext call, bool isGuarded) =>
        isGuarded && RequestContext.Get("user") is null ? throw new UnauthorizedAccessException("No user.") : call.Invoke();

    private sealed class AddUser : IOutboundMiddleware
    {
        public ValueTask<OutboundResult> InvokeAsync(OutboundMessage message, OutboundNext next, CancellationToken cancellationToken)
        {
            RequestContext.Set("user", "ana");
            return next(message, cancellationToken);
        }
    }
}
