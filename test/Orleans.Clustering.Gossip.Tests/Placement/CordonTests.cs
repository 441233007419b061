using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class CordonTests : IAsyncDisposable
{
    private readonly PlacementCluster _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private GossipSilos Silos => _cluster[0].Get<GossipSilos>();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Cordoned_silo_keeps_its_grains_and_gets_new_ones_only_as_the_last_choice()
    {
        await _cluster.StartAsync(3);
        await _cluster.TagAsync(1, "gpu");
        var kept = await _cluster.FillAsync<PlainTally>(1, 10);

        await _cluster.CordonAsync(1);

        for (var caller = 2; caller >= 0; caller--)
        {
            Assert.Equal([0, 2], await _cluster.FindAsync(_cluster.New<PlainTally>(100, caller)));
            Assert.DoesNotContain(1, await _cluster.FindAsync([.. _cluster.New<DefaultTally>(20, caller), .. _cluster.New<LocalTally>(20, caller)]));
        }

        Assert.Equal([1], await _cluster.FindAsync([.. _cluster.New<GpuTally>(5), .. _cluster.New<WorkerTally>(5, caller: 1)]));

        // The caller remembers this grain's address, so Orleans activates it there again without a placement.
        await kept[0].DeactivateAsync();
        await Awaiting.UntilAsync(async () => await _cluster.FindAsync(kept[..1]) is not [1]);
        Assert.Equal([1], await _cluster.FindAsync(kept[1..], expectedCount: 2));

        await Silos.UncordonAsync(_cluster[1].Address(), Token);
        Assert.Equal([0, 1, 2], await _cluster.FindAsync(_cluster.New<PlainTally>(100, caller: 2)));
    }

    [Fact]
    public async Task Cordoned_silo_gets_messages_to_all_and_requests_only_as_the_last_choice()
    {
        await _cluster.StartAsync(2);
        foreach (var (index, silo) in _cluster.Silos.Index())
        {
            var node = silo.Get<GossipNode>();
            node.Messages.Handle(200, static (_, _) => default);
            node.Messages.HandleRequest(200, (_, _) => new(MessagePayload.FromText($"{index}")));
            await node.Topics.SubscribeAsync("work", static (_, _) => default, new() { QueueGroup = "all" }, Token);
        }

        var sender = _cluster[0].Get<GossipNode>();
        await _cluster.CordonAsync(1);
        Assert.Equal((1, 1), await CountReceiversAsync());
        Assert.Equal("0", (await sender.Messages.RequestAsync(Target.Silos(), 200, MessagePayload.Empty, cancellationToken: Token)).ReadText());
        Assert.Equal(
            2,
            (await sender.Messages.SendAsync(Target.Silos(), 200, MessagePayload.Empty, cancellationToken: Token)).Targets.Count(
                static each => each.Succeeded));

        await _cluster.CordonAsync(0);
        Assert.Equal((2, 2), await CountReceiversAsync());

        async Task<(int OfRequests, int OfGroup)> CountReceiversAsync()
        {
            HashSet<string> asked = [];
            HashSet<NodeInstance> working = [];
            for (var i = 0; i < 40; i++)
            {
                asked.Add((await sender.Messages.RequestAsync(Target.Silos(), 200, MessagePayload.Empty, cancellationToken: Token)).ReadText());
                working.Add(Assert.Single((await sender.Topics.PublishAsync("work", 200, MessagePayload.Empty, cancellationToken: Token)).Targets).Target);
            }

            return (asked.Count, working.Count);
        }
    }

    [Fact]
    public async Task Order_of_another_node_needs_the_permission_to_make_the_silo_leave()
    {
        await _cluster.StartAsync(2, static silo => silo.AddGossip(static options => options.AllowLeaveRequests = false));
        var other = _cluster[1].Address();

        Func<Task>[] orders = [() => _cluster.CordonAsync(1), () => _cluster.DrainAsync(1), () => Silos.UncordonAsync(other, Token)];
        foreach (var order in orders)
        {
            Assert.Contains("AllowLeaveRequests", (await Assert.ThrowsAsync<GossipClusteringException>(order)).Message, StringComparison.Ordinal);
        }

        string[] texts = ["", "null", "[", """{"Silo":"1.2.3.4:5@6","Kind":1}""", $$"""{"Silo":"{{other.ToParsableString()}}","Kind":1,"Job":2}""",
            $$"""{"Silo":"{{other.ToParsableString()}}","Kind":8,"Grains":[null,{}]}"""];
        foreach (var text in texts)
        {
            var reply = await _cluster[0].Get<GossipNode>()
                .Messages.RequestAsync(Silos.NodeOf(other)!.Value.Id, 119, MessagePayload.FromText(text), cancellationToken: Token);
            Assert.StartsWith("{\"Refusal\":\"", System.Text.Encoding.UTF8.GetString(reply.Encoded.Span), StringComparison.Ordinal);
        }

        Assert.Equal("", _cluster.StateOf(1));
        await _cluster.CordonAsync(0);
        Assert.True(_cluster[1].Get<GossipSilos>().IsCordoned(_cluster[0].Address()));
    }

    [Fact]
    public async Task Silo_that_ignores_cordons_fails_no_placement_and_its_strays_move_on()
    {
        await _cluster.StartAsync(2);
        await _cluster.AddAsync(static silo => silo.AddGossip().Services.AddSingleton(static provider => new PlacementDirectorResolver(provider)));
        await _cluster.UntilAcquaintedAsync();
        await _cluster.CordonAsync(1);

        var grains = _cluster.New<PlainTally>(300, caller: 2);
        Assert.Equal([0, 1, 2], await _cluster.FindAsync(grains));
        await Awaiting.UntilAsync(() => _cluster.CountOn(1) == 0);

        Assert.Equal([0, 2], await _cluster.FindAsync(grains, expectedCount: 2));
        Assert.Contains(
            "AddGossipPlacement", (await Assert.ThrowsAsync<GossipClusteringException>(() => _cluster.CordonAsync(2))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Placement_and_drain_work_while_gossip_is_blocked()
    {
        for (var i = 0; i < 2; i++)
        {
            var ownKey = Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32));
            await _cluster.AddAsync(silo => silo.AddGossip(options => options.EncryptionKeys.Add(ownKey)).AddGossipPlacement());
        }

        var grains = _cluster.New<PlainTally>(100);
        Assert.Equal([0, 1], await _cluster.FindAsync(grains));

        Assert.Empty((await Silos.DrainAsync(_cluster[0].Address(), null, Token)).Stayed);

        Assert.Single(_cluster[0].Get<GossipNode>().View.Members);
        Assert.Equal([1], await _cluster.FindAsync(grains, expectedCount: 2));
        Assert.Equal([0, 1], await _cluster.FindAsync(_cluster.New<PlainTally>(100, caller: 1)));
    }

    [Fact]
    public async Task Wrong_setup_is_refused_with_its_remedy()
    {
        var withoutNode = await Assert.ThrowsAsync<OrleansConfigurationException>(() => StartAsync(static silo => silo.AddGossipPlacement()));
        var withoutRate = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            StartAsync(static silo => silo.AddGossip().AddGossipPlacement(static options => options.MaxMovesPerSecond = 0)));

        Assert.Contains("AddGossip()", withoutNode.Message, StringComparison.Ordinal);
        Assert.Contains("MaxMovesPerSecond", withoutRate.Message, StringComparison.Ordinal);

        Task StartAsync(Action<ISiloBuilder> configure) => _cluster.AddAsync(configure).WaitAsync(Token);
    }
}
