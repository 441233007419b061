using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Google.Protobuf.WellKnownTypes;
using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Messaging.Replies;

/// <summary>Tests the type and the headers of replies.</summary>
[Virtual]
public sealed class MessageReplyTests
{
    private const int Type = MessagingCluster.Type;

    private static readonly Dictionary<string, string> Headers = new() { ["etag"] = "ä7", ["empty"] = "" };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Reply_of_another_type_throws_and_names_both()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        foreach (var node in cluster.Nodes)
        {
            node.Types.RegisterProtobuf<Duration>(210);
            node.Types.RegisterProtobuf<BoolValue>(211);
        }

        using var handler = b.Messages.HandleRequest<Order, Duration>((_, _, _) => new(new Duration { Seconds = 1 }));
        var order = new Order(1, "tea");

        var error = await Assert.ThrowsAsync<PayloadException>(() => cluster.Run(a.Messages.RequestAsync<Order, BoolValue>(b.Id, order, Token)));
        var gathered = Assert.Single(await cluster.Run(a.Messages.RequestEachAsync<Order, BoolValue>(Target.All, order, Token).ToListAsync(Token).AsTask()));

        Assert.StartsWith(
            $"The reply is {typeof(Duration)} (message type 210), but {typeof(BoolValue)} (message type 211) was",
            error.Message,
            StringComparison.Ordinal);
        Assert.Equal(error.Message, Assert.IsType<PayloadException>(gathered.Error).Message);
        Assert.Equal(1, (await cluster.Run(a.Messages.RequestAsync<Order, Duration>(b.Id, order, Token))).Seconds);
    }

    [Fact]
    public async Task Reply_of_a_derived_type_reaches_a_caller_that_expects_its_base()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var handler = b.Messages.HandleRequest<Order, Discounted>((_, _, _) => new(new Discounted("tea", 10)));

        var reply = await cluster.Run(a.Messages.RequestAsync<Order, Tariff>(b.Id, new Order(1, "tea"), Token));

        Assert.Equal(new Discounted("tea", 10), reply);
    }

    [Fact]
    public async Task Payload_of_a_raw_handler_is_checked_only_if_it_has_a_type()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var untyped = MessagePayload.From(new Receipt(1, 2), MessagePackCodec.Default, TestJson.Default.Receipt); // what released nodes send
        var reply = untyped;
        using var handler = b.Messages.HandleRequest(200, (_, _) => new(reply));

        Assert.Equal(new Receipt(1, 2), await AskAsync<Receipt>());
        var any = await AskAsync<MessageReply>();
        Assert.False(any.TryRead<Receipt>(out _));
        Assert.Equal(new Receipt(1, 2), any.Read<Receipt>());
        Assert.Empty(any.Headers);

        reply = b.Messages.Payload(new Order(1, "tea"));
        Assert.Contains("Order (message type 200)", (await Assert.ThrowsAsync<PayloadException>(AskAsync<Receipt>)).Message, StringComparison.Ordinal);
        Assert.Contains("but System.String was", (await Assert.ThrowsAsync<PayloadException>(AskAsync<string>)).Message, StringComparison.Ordinal);
        reply = untyped.WithReplyType(999);
        Assert.Contains("not registered (message type 999)", (await Assert.ThrowsAsync<PayloadException>(AskAsync<Receipt>)).Message, StringComparison.Ordinal);

        Task<T> AskAsync<T>() => cluster.Run(a.Messages.RequestAsync<Order, T>(b.Id, new Order(1, "tea"), Token));
    }

    [Fact]
    public async Task Handler_answers_with_one_of_several_types_and_with_headers()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var handler = b.Messages.HandleRequest<Order, MessageReply>((order, _, _) => new(order.Number switch
        {
            1 => MessageReply.From(new Receipt(1, 2), Headers),
            2 => MessageReply.From(order),
            3 => MessageReply.From("sold out"),
            _ => MessageReply.From(new Stack<int>()),
        }));

        var first = await AskAsync<MessageReply>(1);
        Assert.False(first.TryRead<Order>(out _) || first.TryRead<string>(out _));
        Assert.True(first.TryRead(out Receipt? receipt));
        Assert.Equal(new Receipt(1, 2), receipt);
        Assert.Equal(Headers, first.Headers);
        Assert.Throws<PayloadException>(first.Read<Order>);
        Assert.Throws<MessageTypeException>(() => first.TryRead<Stack<int>>(out _));

        Assert.True((await AskAsync<MessageReply>(2)).TryRead<Order>(out _));
        Assert.True((await AskAsync<MessageReply>(3)).TryRead<string>(out _));
        Assert.Equal(receipt, await AskAsync<Receipt>(1));
        await Assert.ThrowsAsync<PayloadException>(() => AskAsync<Receipt>(2));
        Assert.Equal(typeof(MessageTypeException).FullName, (await Assert.ThrowsAsync<RemoteHandlerException>(() => AskAsync<MessageReply>(4))).RemoteType);

        Task<T> AskAsync<T>(int number) => cluster.Run(a.Messages.RequestAsync<Order, T>(b.Id, new Order(number, "tea"), Token));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(10_000, true)]
    [InlineData(GossipMessaging.MaxMessageSize, false)]
    [InlineData(GossipMessaging.MaxMessageSize + 1, false)]
    public async Task Type_and_largest_headers_arrive_with_a_reply_of_any_size(int size, bool isCompressed)
    {
        var options = new MessagingOptions();
        options.Compressors.Clear();
        if (isCompressed)
        {
            options.Compressors.Add(BrotliCompressor.Default);
        }

        var cluster = MessagingCluster.Of(2, options: options);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var headers = Enumerable.Range(10, 32).ToDictionary(static i => $"{i}", static _ => new string('x', 126));
        using var handler = b.Messages.HandleRequest(Type, (_, _) => new(MessagePayload.FromBytes(new byte[size]).WithReplyType(MessageTypeNumber.Max)));
        using var middleware = b.Messages.Use(async (context, next, token) => (await next(context, token)).WithReplyHeaders(headers));

        var reply = await cluster.Run(a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, new RequestOptions { Timeout = TimeSpan.FromHours(1) }, Token));

        Assert.Equal((size, MessageTypeNumber.Max), (reply.Size, reply.ReplyType));
        Assert.Equal(headers, reply.ReplyHeaders);
    }

    [Fact]
    public async Task Type_and_headers_reach_a_client_and_pass_a_relay()
    {
        await using var cluster = await MemoryNodes.StartAsync(
            ["a", "b", "relay"],
            static options =>
            {
                options.MessageTypes.Register(200, TestJson.Default.Order);
                options.MessageTypes.Register(201, TestJson.Default.Receipt);
            },
            cancellationToken: Token);
        var client = await cluster.AddAsync("client", static options => options.Client = true, Token);
        cluster["b"].Messages.HandleRequest<Order, MessageReply>(static (_, _, _) => new(MessageReply.From(new Receipt(1, 2), Headers)));
        await cluster.UntilAsync(() => client.View.Find(cluster.IdOf("b")) is not null, cancellationToken: Token);
        cluster.Cut("a", "b");

        foreach (var node in new[] { client, cluster["a"] })
        {
            var options = new RequestOptions { Timeout = TimeSpan.FromHours(1) };
            var reply = await cluster.RunAsync(node.Messages.RequestAsync<Order, MessageReply>(cluster.IdOf("b"), new Order(1, "tea"), options, Token), Token);
            Assert.True(reply.TryRead<Receipt>(out _));
            Assert.Equal(Headers, reply.Headers);
        }

        Assert.NotEqual(0, cluster["relay"].Messages.Service.Counters.Relayed.Value);
    }

    [Fact]
    public void Headers_are_checked_and_copied_when_they_are_set()
    {
        var headers = new Dictionary<string, string>(Headers);
        var bytes = new byte[] { 1, 2 };
        var reply = MessagePayload.FromBytes(bytes).WithReplyHeaders(headers);
        headers["large"] = new string('x', 4096);

        Assert.Equal(Headers, reply.WithReplyType(200).ReplyHeaders);
        Assert.True(MemoryMarshal.TryGetArray(reply.Encoded, out var segment) && segment.Array == bytes);
        Assert.Empty(reply.WithReplyHeaders(null).ReplyHeaders);
        Assert.Empty(MessagePayload.FromBytes(reply.Encoded).ReplyHeaders);
        Assert.Throws<MessageTooLargeException>(() => reply.WithReplyHeaders(headers));
        Assert.Throws<MessageTooLargeException>(() => MessageReply.From("tea", headers));
        Assert.Throws<MessageTypeException>(() => reply.WithReplyType(MessageTypeNumber.Max + 1));
    }

    [Fact]
    public void Reply_of_a_handler_can_be_read_without_a_node()
    {
        var reply = MessageReply.From(new Receipt(1, 2), Headers);

        Assert.Equal(new Receipt(1, 2), reply.Read<Receipt>());
        Assert.False(reply.TryRead<Order>(out _));
        Assert.Throws<PayloadException>(reply.Read<Order>);
    }

    [Fact]
    public void Payload_has_no_room_of_its_own_for_type_and_headers() =>
        Assert.Equal(Unsafe.SizeOf<ReadOnlyMemory<byte>>() + sizeof(long), Unsafe.SizeOf<MessagePayload>());

    internal record Tariff(string Product);

    internal sealed record Discounted(string Product, int Percent) : Tariff(Product);
}
