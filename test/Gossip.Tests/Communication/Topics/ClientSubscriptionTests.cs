using Gossip.Messaging;
using Gossip.Topics;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>The messages between a client (<c>ClientSubscriptions</c>) and the member that subscribes for it (<c>ClientProxies</c>).</summary>
[Virtual]
public sealed class ClientSubscriptionTests
{
    private const int Type = MessagingCluster.Type;
    private const int Many = 1000;

    private readonly MessagingCluster _cluster = MessagingCluster.Of(1);
    private readonly TestNode _member;
    private readonly TestNode _client;
    private long _bytes;

    public ClientSubscriptionTests()
    {
        _member = _cluster.Nodes[0];
        _client = _cluster.Add([]);
        _client.IsClient = true;
        _member.Client = _client.Self;
        _cluster.Publish();
        _cluster.Network.Cut = (_, _, packet) =>
        {
            _bytes += packet.Length;
            return false;
        };
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Cost_of_a_clients_subscription_does_not_grow_with_their_number()
    {
        const int Single = 20;
        await _cluster.Run(Task.WhenAll(Enumerable.Range(0, Many - Single).Select(i => Subscribing($"topic.{i:0000}"))));
        var all = InterestFormat.Encode(InterestPage.List(1, Enumerable.Range(0, Many).Select(static i => new Interest($"topic.{i:0000}", null)))).Size;
        _bytes = 0;
        for (var i = Many - Single; i < Many; i++)
        {
            await SubscribeAsync($"topic.{i:0000}");
        }

        Assert.InRange(_bytes, 1, all);
        _bytes = 0;
        await _cluster.Run(Task.Delay(ClientProxies.Lease * 4, _cluster.Clock, Token));
        Assert.InRange(_bytes, 1, all); // for 20 renewals
        Assert.Equal(Many, _member.Topics.SubscriptionCount);
    }

    [Fact]
    public async Task Subscriptions_of_a_client_follow_its_changes()
    {
        _cluster.Publish();
        var first = await SubscribeAsync("a.*");
        var second = await SubscribeAsync("a.b");
        Assert.Equal("1 1 0", await PublishAsync("a.b", "a.c", "d"));
        await _cluster.Run(first.DisposeAsync().AsTask());
        await SubscribeAsync("d");
        Assert.Equal("1 0 1", await PublishAsync("a.b", "a.c", "d"));
        await _cluster.Run(second.DisposeAsync().AsTask());
        Assert.Equal("0 0 1", await PublishAsync("a.b", "a.c", "d"));
    }

    [Fact]
    public async Task Member_that_lost_the_subscriptions_of_a_client_gets_them_again()
    {
        await SubscribeAsync("a");
        await SubscribeAsync("b");
        _member.Client = null; // the connection is lost
        await _cluster.RunUntil(() => _member.Topics.SubscriptionCount == 0);
        _member.Client = _client.Self;
        await SubscribeAsync("c");
        Assert.Equal("1 1 1", await PublishAsync("a", "b", "c"));
    }

    [Fact]
    public async Task Refused_subscription_of_a_client_names_the_limit_of_the_member()
    {
        var own = await _cluster.Run(Task.WhenAll(
            Enumerable.Range(0, GossipTopics.MaxSubscriptions)
                .Select(i => _member.Topics.SubscribeAsync($"own.{i}", static (_, _) => default, cancellationToken: Token))));
        var error = await Assert.ThrowsAsync<SubscribeException>(() => SubscribeAsync("a", seconds: 30));
        Assert.Contains($"{_member.Self} refused: ", error.Message, StringComparison.Ordinal);
        Assert.Contains($"at most {GossipTopics.MaxSubscriptions} are allowed", error.Message, StringComparison.Ordinal);
        await _cluster.Run(own[0].DisposeAsync().AsTask());
        await SubscribeAsync("b");
        Assert.Equal("0 1", await PublishAsync("a", "b"));
    }

    [Fact]
    public async Task Clients_whose_requests_were_refused_leave_room_for_others()
    {
        _member.HasDeafClients = true;
        var local = new LocalSubscriptions();
        var proxies = new ClientProxies(_member, sender: null!, local, new InterestAnnouncer(_member, sender: null!, local, Token), Token);
        for (var i = 0; i < ClientProxies.MaxClients; i++)
        {
            // The first five are missing.
            await Assert.ThrowsAsync<AnswerException>(() => proxies.OnPageAsync(Request(i, new InterestPage(5, [])), isChanges: true).AsTask());
        }

        var interests = InterestPage.List(1, [new Interest("a", null)]);
        await Assert.ThrowsAsync<AnswerException>(() => proxies.OnPageAsync(Request(ClientProxies.MaxClients, interests), isChanges: false).AsTask());
        await _cluster.Run(Task.Delay(ClientProxies.Lease * 2, _cluster.Clock, Token));
        await _cluster.Run(proxies.OnPageAsync(Request(ClientProxies.MaxClients, interests), isChanges: false).AsTask());
        Assert.Equal(1, local.Count);
    }

    [Fact]
    public async Task Equal_subscriptions_of_two_clients_count_twice_towards_their_limit()
    {
        _member.HasDeafClients = true;
        var local = new LocalSubscriptions();
        var proxies =
            new ClientProxies(_member, sender: null!, local, new InterestAnnouncer(_member, sender: null!, local, Token), Token) { MaxSubscriptions = 3 };
        var two = InterestPage.List(1, [new Interest("a", null), new Interest("b", null)]);
        await SendAsync(1, two);
        var error = await Assert.ThrowsAsync<AnswerException>(() => SendAsync(2, two));
        Assert.Contains("3 subscriptions for its clients", error.Answer.Error, StringComparison.Ordinal);
        await SendAsync(1, InterestPage.List(2, []));
        await SendAsync(2, two);
        Assert.Equal(2, local.Count);

        Task SendAsync(int client, InterestPage page) => proxies.OnPageAsync(Request(client, page), isChanges: false).AsTask();
    }

    private static MessageContext Request(int client, InterestPage page) =>
        new() { Sender = new NodeInstance(new NodeId((UInt128)(client + 1000)), 1), Payload = InterestFormat.Encode(page) };

    private Task<IAsyncDisposable> SubscribeAsync(string pattern, int seconds = 300) => _cluster.Run(Subscribing(pattern, seconds));

    private Task<IAsyncDisposable> Subscribing(string pattern, int seconds = 300) =>
        _client.Topics.SubscribeAsync(pattern, static (_, _) => default, new SubscribeOptions { Timeout = TimeSpan.FromSeconds(seconds) }, Token);

    /// <summary>Publishes to each topic, and returns the numbers of subscribers that handled it.</summary>
    private async Task<string> PublishAsync(params string[] topics)
    {
        List<int> handled = [];
        foreach (var topic in topics)
        {
            var result = await _cluster.Run(_member.Topics.PublishAsync(topic, Type, MessagePayload.Empty, cancellationToken: Token).AsTask());
            handled.Add(result.Targets.Count(static target => target.Succeeded));
        }

        return string.Join(' ', handled);
    }
}
