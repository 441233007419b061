using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Guards on the way from a member, through another member, to a client.</summary>
[Virtual]
public sealed class ClientGuardTests : IAsyncDisposable
{
    private readonly LocalCluster _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(Delivery.Reliable, 1)]
    [InlineData(Delivery.Reliable, 5 << 20)]
    [InlineData(Delivery.BestEffort, 1)]
    public async Task Guard_of_a_client_judges_the_node_that_has_sent_to_all_clients(Delivery delivery, int size)
    {
        var (admin, other, client) = await StartAsync();
        List<NodeId?> judged = [];
        List<NodeId> forwarders = [];
        client.Messages.Handle<Wipe>(static (_, _, _) => default);
        client.Messages.Authorize(client.Messages.NumberOf<Wipe>(), (context, sender) =>
        {
            judged.Add(sender?.Id);
            forwarders.Add(context.Sender.Id);
            return true;
        });

        foreach (var (count, sender) in new[] { admin, other }.Index())
        {
            await sender.Messages.SendAsync(Target.Clients, new Wipe(new byte[size]), new SendOptions { Delivery = delivery }, Token);
            await Awaiting.UntilAsync(() => judged.Count > count);
        }

        Assert.Equal([admin.Id, other.Id], judged);
        Assert.NotEqual([admin.Id, other.Id], forwarders);
    }

    [Fact]
    public async Task Client_lets_the_first_message_of_a_new_member_pass()
    {
        var (_, _, client) = await StartAsync();
        client.Messages.Handle<Wipe>(static (_, _, _) => default);
        client.Messages.RequireSenderTag(client.Messages.NumberOf<Wipe>(), "admin");
        var added = await _cluster.AddAsync(static options => options.Tags.Add("admin"));
        Assert.Null(client.View.Find(added.Id));

        var result = await added.Messages.SendAsync(Target.Clients, new Wipe([]), cancellationToken: Token);

        Assert.Equal(SendOutcome.Handled, Assert.Single(result.Targets).Outcome);
    }

    [Fact]
    public async Task Guard_of_a_member_covers_its_own_subscription_but_not_its_client()
    {
        var (admin, other, client) = await StartAsync();
        List<GossipNode> reached = [];
        admin.Messages.RequireSenderTag(admin.Messages.NumberOf<Wipe>(), "admin");
        other.Messages.RequireSenderTag(other.Messages.NumberOf<Wipe>(), "admin");
        foreach (var node in new[] { admin, other, client })
        {
            await node.Topics.SubscribeAsync<Wipe>("ops", (_, _, _) => Reach(node), cancellationToken: Token);
        }

        await other.Topics.PublishAsync("ops", new Wipe([]), cancellationToken: Token);

        Assert.Equal([client], reached);

        ValueTask Reach(GossipNode node)
        {
            reached.Add(node);
            return default;
        }
    }

    private async Task<(GossipNode Admin, GossipNode Other, GossipNode Client)> StartAsync()
    {
        var admin = await _cluster.AddAsync(static options => options.Tags.Add("admin"));
        var other = await _cluster.AddAsync();
        await _cluster.FormedAsync();
        var client = await _cluster.AddAsync(static options => (options.Client, options.BindAddress) = (true, null));
        await Awaiting.UntilAsync(() => client.View.Find(other.Id) is not null && client.View.Find(admin.Id) is not null);
        return (admin, other, client);
    }

    public sealed record Wipe(byte[] Reason);
}
