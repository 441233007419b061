using System.Collections.Concurrent;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests the calls that the README teaches, on real silos and clients.</summary>
[Real]
public sealed class SiloShortCallTests
{
    private const string Client = "client";

    private readonly ConcurrentQueue<string> _heard = [];

    internal interface INoteGrain : IGrainWithIntegerKey
    {
        Task SendAsync(Note note);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silos_and_clients_reach_each_chosen_silo_once()
    {
        await using var cluster = await StartAsync();
        var addresses = cluster.Test.Silos.Select(static silo => silo.SiloAddress).ToArray();
        var names = addresses.Select(static address => $"{address}").Order(StringComparer.Ordinal).ToArray();
        var nodes = NodesOf(cluster);
        await nodes[0].AddTagAsync("web", Token);
        await Awaiting.UntilAsync(() => nodes.All(static node => node.View.WithTag("web").Any()));

        foreach (var messages in nodes.Select(static node => node.Messages))
        {
            Assert.Equal(names, await ReceiversAsync(messages, Target.Silos()));
            Assert.Equal([$"{addresses[0]}"], await ReceiversAsync(messages, Target.Silos("web")));
            Assert.Equal([$"{addresses[0]}"], await ReceiversAsync(messages, Target.Random(Target.Silos("web"))));
            await Assert.ThrowsAsync<GossipSendException>(() => ReceiversAsync(messages, Target.Silos("none")));
            var replies = await messages.RequestEachAsync(Target.Silos(), new AskName(""), Token).ToListAsync(Token);
            Assert.Equal(names, replies.Select(static each => each.Reply).Order(StringComparer.Ordinal));
            Assert.Equal(4, await messages.RequestAsync(Target.Silos("web"), new Twice(2), Token));
            foreach (var address in addresses)
            {
                Assert.Equal([$"{address}"], await ReceiversAsync(messages, Target.Silo(address)));
                Assert.Equal($"at {address}", await messages.RequestAsync(Target.Silo(address), new AskName("at "), Token));
            }
        }

        Assert.Equal([Client], await ReceiversAsync(nodes[0].Messages, Target.Clients));
    }

    [Fact]
    public async Task Failures_name_their_silo()
    {
        await using var cluster = await StartAsync();
        var nodes = NodesOf(cluster);
        var second = cluster.Test.Silos[1].SiloAddress;

        var failure = await Assert.ThrowsAsync<GossipSendException>(() => cluster.Client.GetGrain<INoteGrain>(0).SendAsync(new Note(FailsAt: $"{second}")));
        Assert.StartsWith(
            $"1 of 2 targets may not have received the message: silo {second.ToParsableString()} with node {nodes[1].View.Local.Instance}: Failed",
            failure.Message,
            StringComparison.Ordinal);

        var predecessor = SiloAddress.New(second.Endpoint, second.Generation - 1);
        foreach (var messages in nodes.Select(static node => node.Messages))
        {
            Exception[] errors =
            [
                await Assert.ThrowsAsync<GossipSendException>(() => ReceiversAsync(messages, Target.Silo(predecessor))),
                await Assert.ThrowsAsync<MemberUnreachableException>(() => messages.RequestAsync(Target.Silo(predecessor), new Twice(1), Token)),
                (await messages.RequestEachAsync(Target.Silo(predecessor), new Twice(1), Token).SingleAsync(Token)).Error!,
            ];
            Assert.All(errors, error => Assert.Contains($"{predecessor.ToParsableString()} is unknown to this node", error.Message, StringComparison.Ordinal));
        }

        await cluster.Test.StopSiloAsync(cluster.Test.Silos[1], Token);
        await Assert.ThrowsAsync<GossipSendException>(() => ReceiversAsync(nodes[0].Messages, Target.Silo(second)));
        Assert.Single(await ReceiversAsync(nodes[0].Messages, Target.Silos()));
    }

    [Fact]
    public async Task Member_without_a_silo_is_not_one_of_the_silos()
    {
        await using var cluster = await SiloCluster.StartAloneAsync(AddDesk);
        var silo = NodesOf(cluster)[0];
        await silo.AddTagAsync("web", Token);
        var names = cluster.Service<Microsoft.Extensions.Options.IOptions<GossipClusteringOptions>>(cluster.Test.Silos[0]).Value;
        var options = new GossipOptions
        {
            ClusterName = names.ClusterName,
            ServiceId = names.ServiceId,
            BindAddress = "127.0.0.1:0",
            Seeds = { $"{silo.View.Local.Address}" },
            Tags = { "web" },
        };
        await using var plain = await GossipNode.StartAsync(options, cancellationToken: Token);

        foreach (var sender in new[] { silo, plain })
        {
            await Awaiting.UntilAsync(() => sender.View.WithTag("web").Count() == 2);
            Assert.Single(await ReceiversAsync(sender.Messages, Target.Silos("web")));
            Assert.Single(await ReceiversAsync(sender.Messages, Target.Silos()));
        }
    }

    [Fact]
    public void Class_that_handles_nothing_is_refused()
    {
        var services = new ServiceCollection();

        var error = Assert.Throws<MessageTypeException>(() => services.AddGossipHandler<Note>());

        Assert.StartsWith($"{typeof(Note)} is not a handler", error.Message, StringComparison.Ordinal);
        Assert.Empty(services);
    }

    private static GossipNode[] NodesOf(SiloCluster cluster) =>
        [.. cluster.Test.Silos.Select(cluster.Service<GossipNode>), cluster.Client.ServiceProvider.GetRequiredService<GossipNode>()];

    // A repeated registration must not run the handler again.
    private void AddDesk(ISiloBuilder silo) =>
        silo.AddGossipHandler<Desk>().AddGossipHandler<Desk>().AddGossipHandler<Desk>().Services.AddSingleton(_heard);

    private Task<SiloCluster> StartAsync() =>
        SiloCluster.StartAsync(2, AddDesk, configureClient: client => client.AddGossipHandler<Desk>().Services.AddSingleton(_heard));

    private async Task<string[]> ReceiversAsync(GossipMessaging messages, Target target)
    {
        _heard.Clear();
        var result = await messages.SendAsync(target, new Note(FailsAt: null), Token);
        result.EnsureHandled();
        return [.. _heard.Order(StringComparer.Ordinal)];
    }

    [GenerateSerializer]
    internal sealed record Note(string? FailsAt);

    [GenerateSerializer]
    internal sealed record AskName(string Prefix) : IGossipRequest<string>;

    [GenerateSerializer]
    internal readonly record struct Twice(int Number) : IGossipRequest<int>;

    internal sealed class NoteGrain(IGossipMessaging messages) : Grain, INoteGrain
    {
        public async Task SendAsync(Note note)
        {
            var result = await messages.SendAsync(Target.Silos(), note);
            result.EnsureHandled();
        }
    }

    private sealed class Desk(ConcurrentQueue<string> heard, ILocalSiloDetails? silo = null)
        : IMessageHandler<Note>, IRequestHandler<AskName, string>, IRequestHandler<Twice, int>
    {
        private string Name => silo?.SiloAddress.ToString() ?? Client;

        public ValueTask HandleAsync(Note message, MessageContext context, CancellationToken cancellationToken)
        {
            heard.Enqueue(Name);
            return message.FailsAt == Name ? throw new InvalidOperationException("closed") : default;
        }

        public ValueTask<string> HandleAsync(AskName request, MessageContext context, CancellationToken cancellationToken) => new(request.Prefix + Name);

        ValueTask<int> IRequestHandler<Twice, int>.HandleAsync(Twice request, MessageContext context, CancellationToken cancellationToken) =>
            new(2 * request.Number);
    }
}
