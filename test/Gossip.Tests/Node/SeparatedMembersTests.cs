using System.Net;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Two members that a firewall separates, and a third one that reaches both.</summary>
[Real]
public sealed class SeparatedMembersTests
{
    private const int Type = 300;
    private const int Messages = 50;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Messages_and_requests_are_relayed_by_a_third_member()
    {
        await using var cluster = new LocalCluster();
        var (near, middle, far) = await DivideAsync(cluster);
        middle.Messages.Handle(Type, (_, _) => throw new InvalidOperationException("It is for somebody else."));
        List<int> handled = [];
        far.Messages.Handle(
            Type,
            (context, _) =>
            {
                Assert.Equal(near.Instance, context.Sender);
                handled.Add(int.Parse(context.ReadText(), null));
                return default;
            },
            new HandlerOptions { Ordering = MessageOrdering.BySender });
        far.Messages.HandleRequest(Type, (context, _) => new(MessagePayload.FromText($"re: {context.ReadText()}")));

        var sends = Enumerable.Range(0, Messages)
            .Select(i => near.Messages.SendAsync(Target.Node(far.Id), Type, MessagePayload.FromText($"{i}"), Patient, Token).AsTask());
        var results = await Task.WhenAll(sends).InTime();
        var reply =
            await near.Messages.RequestAsync(far.Id, Type, MessagePayload.FromText("there?"), new RequestOptions { Timeout = Patient.Timeout }, Token).InTime();

        Assert.All(results, result => Assert.True(result.Succeeded, $"{result.Targets[0]}"));
        Assert.Equal(Enumerable.Range(0, Messages), handled);
        Assert.Equal("re: there?", reply.ReadText());
        Assert.True(middle.Messages.Service.Counters.Relayed.Value > 0);
        Assert.Equal(0, middle.Messages.Service.Counters.Received.Value);
    }

    [Fact]
    public async Task Message_fails_if_the_third_member_does_not_relay()
    {
        await using var cluster = new LocalCluster();
        var (near, middle, far) = await DivideAsync(cluster, relayBytes: 0);
        far.Messages.Handle(Type, (_, _) => default);

        var result = await near.Messages
            .SendAsync(Target.Node(far.Id), Type, MessagePayload.Empty, new SendOptions { Timeout = TimeSpan.FromSeconds(1) }, Token)
            .AsTask()
            .InTime();

        Assert.False(result.Succeeded);
        Assert.Equal(0, middle.Messages.Service.Counters.Relayed.Value);
        Assert.Equal(0, far.Messages.Service.Counters.Received.Value);
    }

    [Fact]
    public async Task Request_is_relayed_when_an_open_connection_falls_silent()
    {
        await using var links = new CuttableLinks();
        await using var cluster = new LocalCluster();
        var (near, middle, far) = (await AddAsync(), await AddAsync(), await AddAsync());
        await cluster.FormedAsync();
        far.Messages.HandleRequest(Type, static (context, _) => new(context.Payload));
        await AskAsync("before");

        links.Cut(near.Id, far.Id);

        Assert.Equal("during", (await AskAsync("during")).ReadText());
        Assert.True(middle.Messages.Service.Counters.Relayed.Value > 0);

        Task<MessagePayload> AskAsync(string text) =>
            near.Messages.RequestAsync(far.Id, Type, MessagePayload.FromText(text), new RequestOptions { Timeout = Patient.Timeout }, Token).InTime();

        async Task<GossipNode> AddAsync()
        {
            var relay = links.Add();
            var node = await cluster.AddAsync(options => (options.TcpOnly, options.AdvertiseAddress) = (true, relay.Address));
            relay.ForwardTo(node.Id, node.Runtime.Transport.LocalEndpoint.ToIPEndPoint());
            return node;
        }
    }

    private static SendOptions Patient { get; } = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static async Task<(GossipNode Near, GossipNode Middle, GossipNode Far)> DivideAsync(LocalCluster cluster, int? relayBytes = null)
    {
        var middle = await cluster.AddAsync(options => options.Messaging.RelayBytes = relayBytes ?? options.Messaging.RelayBytes);
        var firewall = new Firewall(middle.View.Local.Address);
        var near = await cluster.AddAsync(options => options.Dialer = firewall);
        var far = await cluster.AddAsync(options => options.Dialer = firewall);
        await cluster.FormedAsync();
        return (near, middle, far);
    }

    /// <summary>Lets connections through to one address only. Datagrams pass, so all know each other.</summary>
    private sealed class Firewall(IPEndPoint open) : IGossipDialer
    {
        public ValueTask<Stream?> DialAsync(IPEndPoint? address, Uri? webAddress, CancellationToken cancellationToken) =>
            open.Equals(address) ? ValueTask.FromResult<Stream?>(null) : throw new IOException("The firewall lets nothing through.");
    }
}
