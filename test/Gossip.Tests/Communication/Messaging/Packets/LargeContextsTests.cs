using System.Threading.Channels;
using Gossip.Messaging;
using Gossip.Testing;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging.Packets;

[Virtual]
public sealed class LargeContextsTests
{
    private const int Type = 300;

    private static readonly Dictionary<string, string> Largest = HeadersOf(ContextHeader.MaxValueBytes, MessageLimits.MaxHeaders, MessageLimits.MaxHeaderBytes);
    private static readonly SendOptions Reliable = new() { Headers = Largest, Timeout = Awaiting.Silence, MayCompress = false };
    private static readonly SendOptions BestEffort = Reliable with { Delivery = Delivery.BestEffort };
    private static readonly RequestOptions Asking = new() { Headers = Largest, Timeout = Awaiting.Silence, MayCompress = false };

    private readonly Channel<MessageContext> _received = Channel.CreateUnbounded<MessageContext>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Largest_context_arrives_beside_the_largest_headers_and_payload()
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAloneAsync(Encrypt);
        var b = await cluster.JoinAsync(a, Encrypt);
        await cluster.FormedAsync();
        Serve(b);
        var oneFrame = PayloadOf(GossipMessaging.MaxMessageSize);
        var inParts = PayloadOf(GossipMessaging.MaxMessageSize + 1);

        await ExpectAsync(a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, BestEffort, Token).AsTask());
        await ExpectAsync(a.Messages.SendAsync(Target.All, Type, oneFrame, BestEffort, Token).AsTask());
        await ExpectAsync(a.Messages.SendAsync(Target.All, Type, oneFrame, Reliable, Token).AsTask());
        await ExpectAsync(a.Messages.SendAsync(Target.All, Type, inParts, Reliable, Token).AsTask());
        await ExpectAsync(a.Messages.RequestAsync(b.Id, Type, oneFrame, Asking, Token));
        await ExpectAsync(a.Messages.RequestAsync(b.Id, Type, inParts, Asking, Token));

        static void Encrypt(GossipOptions options) =>
            options.EncryptionKeys.Add(Convert.ToBase64String([.. Enumerable.Range(1, 32).Select(static i => (byte)i)]));
    }

    [Fact]
    public async Task Largest_context_passes_a_relay()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "relay");
        Serve(cluster["b"]);
        cluster.Cut("a", "b");

        var sending = cluster["a"].Messages.RequestAsync(cluster.IdOf("b"), Type, PayloadOf(GossipMessaging.MaxMessageSize), Asking, Token);

        await ExpectAsync(cluster.RunAsync(sending, Token));
    }

    [Fact]
    public async Task Members_forward_the_largest_context_to_a_client()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        var client = await cluster.AddAsync("client", static options => options.Client = true, Token);
        Serve(client);
        await cluster.RunAsync(client.Topics.SubscribeAsync("news", _received.Writer.WriteAsync, null, Token), Token);
        await cluster.RunAsync(client.Topics.HandleRequestAsync("quiz", AnswerAsync, null, Token), Token);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5), Token);

        foreach (var sender in (GossipNode[])[cluster["a"], cluster["b"]])
        {
            await ExpectAsync(cluster.RunAsync(sender.Messages.SendAsync(Target.Clients, Type, MessagePayload.Empty, Reliable, Token).AsTask(), Token));
            await ExpectAsync(cluster.RunAsync(sender.Topics.PublishAsync("news", Type, MessagePayload.Empty, Reliable, Token).AsTask(), Token));
            await ExpectAsync(cluster.RunAsync(sender.Topics.RequestAsync("quiz", Type, MessagePayload.Empty, Asking, Token), Token));
        }
    }

    [Theory]
    [InlineData(ContextHeader.MaxValueBytes + 1, 0, 0)]
    [InlineData(1, MessageLimits.MaxHeaders + 1, 1000)]
    [InlineData(1, 1, MessageLimits.MaxHeaderBytes + 1)]
    public void Headers_beyond_a_limit_are_neither_sent_nor_read(int context, int count, int bytes)
    {
        var headers = HeadersOf(context, count, bytes);

        Assert.Throws<MessageTooLargeException>(() => MessageLimits.Check(MessagePayload.Empty, headers, MessageLimits.DefaultTimeout));
        Assert.False(IsRead(headers));
        Assert.True(IsRead(Largest));

        static bool IsRead(Dictionary<string, string> headers) =>
            Envelope.TryReadLong(Envelope.EncodeBroadcast(1, Type, MessagePayload.Empty, DateTimeOffset.UnixEpoch, headers).Span, out _);
    }

    [Fact]
    public void Context_counts_as_memory_and_leaves_room_for_the_largest_payload()
    {
        Assert.True(new MessageContext { Headers = Largest }.HeldBytes > ContextHeader.MaxValueBytes);
        Assert.Equal(GossipMessaging.MaxMessageSize, new MessageContext { Headers = Largest, Payload = PayloadOf(GossipMessaging.MaxMessageSize) }.HeldBytes);
    }

    private static MessagePayload PayloadOf(int size) => MessagePayload.FromBytes(new byte[size]);

    private static Dictionary<string, string> HeadersOf(int context, int count, int bytes)
    {
        var headers = Enumerable.Range(0, count).ToDictionary(static i => $"{i:00}", _ => new string('h', (bytes / count) - 2), StringComparer.Ordinal);
        headers[ContextHeader.Key] = new string('c', context);
        return headers;
    }

    private void Serve(GossipNode node)
    {
        node.Messages.Handle(Type, _received.Writer.WriteAsync);
        node.Messages.HandleRequest(Type, AnswerAsync);
    }

    private async ValueTask<MessagePayload> AnswerAsync(MessageContext context, CancellationToken token)
    {
        await _received.Writer.WriteAsync(context, token);
        return MessagePayload.Empty;
    }

    private async Task ExpectAsync(Task sending)
    {
        await sending;
        Assert.Equal(Largest, (await _received.NextAsync()).Headers);
    }
}
