using System.Collections.Concurrent;
using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>Tests requests to topics, between whole nodes in virtual time.</summary>
[Virtual]
public sealed class TopicRequestTests : IAsyncLifetime
{
    private const int Type = 300;

    private static readonly RequestOptions Patient = new() { Timeout = TimeSpan.FromMinutes(10) };
    private static readonly SubscribeOptions Subscribing = new() { Timeout = TimeSpan.FromMinutes(10) };

    private readonly ConcurrentQueue<string> _begun = [];
    private GossipTestCluster _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _cluster = await MemoryNodes.StartAsync(
        ["a", "b", "c"],
        static options =>
        {
            options.MessageTypes.Register(200, TestJson.Default.Order);
            options.MessageTypes.Register(201, TestJson.Default.Receipt);
        },
        cancellationToken: Token);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Each_request_is_answered_once_and_the_handlers_take_turns()
    {
        await AnswerAsync("a");
        await AnswerAsync("b");
        await AnswerAsync("c", "prices.>");

        List<string> replies = [];
        for (var i = 0; i < 6; i++)
        {
            replies.Add(await AskAsync("a"));
        }

        Assert.Equal(["a", "a", "b", "b", "c", "c"], replies.Order(StringComparer.Ordinal));
        Assert.Equal(replies, _begun);
    }

    [Theory]
    [InlineData("b", "c")]
    [InlineData("b", "b")]
    public async Task Handlers_take_turns_for_each_topic_while_subscriptions_change(string one, string other)
    {
        await AnswerAsync(one, reply: _ => new(MessagePayload.FromText("one")));
        await AnswerAsync(other, reply: _ => new(MessagePayload.FromText("other")));

        HashSet<(string, string)> pairs = [];
        foreach (var topic in new[] { "prices.tea", "prices.milk", "prices.tea", "prices.milk" })
        {
            pairs.Add((topic, await RunAsync(_cluster["a"].Topics.RequestAsync<string, string>(topic, "?", Patient, Token))));
            await AnswerAsync(one, $"unrelated.{pairs.Count}");
        }

        Assert.Equal(4, pairs.Count);
    }

    [Fact]
    public async Task Malformed_request_and_publication_to_the_reserved_level_reach_no_handler()
    {
        await AnswerAsync("b");
        var a = _cluster["a"];

        var (_, answer) = await RunAsync(
            a.Messages.Service.Sender.Requests.RequestAsync(_cluster.IdOf("b"), MessageTypeNumber.Publication, MessagePayload.Empty, Patient, Token).AsTask());
        var result = await RunAsync(a.Topics.PublishAsync("$request.prices.tea", "?", new SendOptions { Timeout = Patient.Timeout }, Token).AsTask());

        Assert.Equal((SendOutcome.Refused, SendOutcome.NoHandler), (answer.Outcome, Assert.Single(result.Targets).Outcome));
        Assert.Empty(_begun);
    }

    [Fact]
    public async Task Request_passes_over_a_node_whose_queue_is_full()
    {
        var full = await _cluster.AddAsync("full", static options => options.Messaging.HandlerBytes = GossipMessaging.MaxMessageSize, Token);
        await _cluster.UntilAsync(() => full.View.Find(_cluster.IdOf("a")) is not null, cancellationToken: Token);
        await AnswerAsync("full", reply: NeverAsync);
        _ = AskLargeAsync();
        await _cluster.UntilAsync(() => !_begun.IsEmpty, cancellationToken: Token);

        await Assert.ThrowsAsync<RequestRefusedException>(() => RunAsync(AskLargeAsync()));
        await AnswerAsync("c");

        Assert.Equal(["c", "c"], new[] { await RunAsync(AskLargeAsync()), await RunAsync(AskLargeAsync()) });

        Task<string> AskLargeAsync() =>
            _cluster["a"].Topics.RequestAsync<byte[], string>("prices.tea", new byte[GossipMessaging.MaxMessageSize * 3 / 5], Patient, Token);
    }

    [Fact]
    public async Task Requests_and_publications_reach_only_their_own_subscriptions()
    {
        var heard = new ConcurrentQueue<string>();
        await RunAsync(_cluster["c"].Topics.SubscribeAsync(">", TopicActs.Hearing(heard, "c"), Subscribing with { QueueGroup = "audit" }, Token));
        await AssertNoSubscriberAsync();
        var handler = await AnswerAsync("b");

        Assert.Equal("b", await AskAsync("a"));
        var result = await RunAsync(_cluster["a"].Topics.PublishAsync("prices.tea", "?", new SendOptions { Timeout = Patient.Timeout }, Token).AsTask());

        Assert.Equal("audit", Assert.Single(result.Targets).QueueGroup);
        Assert.Equal(["c prices.tea"], heard);
        Assert.Equal(["b"], _begun);
        await _cluster.RunAsync(handler.DisposeAsync().AsTask(), Token);
        await AssertNoSubscriberAsync();

        async Task AssertNoSubscriberAsync() => Assert.Equal("prices.tea", (await Assert.ThrowsAsync<NoSubscriberException>(() => AskAsync("a"))).Topic);
    }

    [Fact]
    public async Task Request_without_a_handler_fails_while_time_stands_still()
    {
        await Assert.ThrowsAsync<NoSubscriberException>(() => AskAsync("a")); // the first request fetches the subscriptions

        await Assert.ThrowsAsync<NoSubscriberException>(() => _cluster["a"].Topics.RequestAsync<string, string>("prices.tea", "?", Token));
    }

    [Theory]
    [InlineData("b", "b")]
    [InlineData("a", "b")]
    [InlineData("client", "b")]
    [InlineData("a", "client")]
    public async Task Handler_and_middleware_see_the_request_and_the_caller_sees_the_reply(string from, string to)
    {
        await AddClientAsync("client");
        var (caller, callee) = (_cluster[from], _cluster[to]);
        var headers = new Dictionary<string, string> { ["k"] = "v" };
        MessageContext? seen = null;
        await RunAsync(callee.Topics.HandleRequestAsync<Order, MessageReply>(
            "orders.*", (order, context, _) => new(MessageReply.From(new Receipt(order.Number, 2), context.Headers)), Subscribing, Token));
        callee.Messages.Use((context, next, token) => next(seen = context, token));
        caller.Messages.UseOutbound((message, next, token) => next(message with { Topic = message.Topic + ".eu", Headers = headers }, token));

        var reply = await RunAsync(caller.Topics.RequestAsync<Order, MessageReply>("orders", new Order(1, "tea"), Patient, Token));

        Assert.True(reply.TryRead(out Receipt? receipt));
        Assert.Equal((new Receipt(1, 2), "v"), (receipt, reply.Headers["k"]));
        Assert.Equal(("orders.eu", MessageVerb.Request, 200, caller.Id), (seen!.Topic, seen.Verb, seen.Type, seen.Sender.Id));
        await Assert.ThrowsAsync<PayloadException>(() => RunAsync(caller.Topics.RequestAsync<Order, Order>("orders", new Order(1, "tea"), Patient, Token)));
        var wrong = await Assert.ThrowsAsync<RemoteHandlerException>(
            () => RunAsync(caller.Topics.RequestAsync<Receipt, Receipt>("orders", receipt!, Patient, Token)));
        Assert.Equal(typeof(PayloadException).FullName, wrong.RemoteType);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    [InlineData("client")]
    public async Task Large_reply_arrives_whole(string to)
    {
        await AddClientAsync("client");
        var large = new byte[GossipMessaging.MaxMessageSize + 1];
        new Random(1).NextBytes(large);
        await AnswerAsync(to, reply: _ => new(MessagePayload.FromBytes(large)));

        var reply = await RunAsync(_cluster["a"].Topics.RequestAsync("prices.tea", Type, MessagePayload.Empty, Patient, Token));

        Assert.True(reply.Encoded.Span.SequenceEqual(large));
    }

    [Theory]
    [InlineData("b", "c")]
    [InlineData("client", "other")]
    public async Task Request_passes_over_a_handler_that_cannot_be_reached(string lost, string alive)
    {
        await AddClientAsync("client");
        await AddClientAsync("other");
        await AnswerAsync(lost);
        await AnswerAsync(alive);
        await _cluster.KillAsync(lost);

        Assert.Equal([alive, alive], new[] { await AskAsync("a"), await AskAsync("a") });
    }

    [Theory]
    [InlineData("b")]
    [InlineData("c")]
    public async Task Waiting_request_passes_to_another_handler_when_its_subscription_ends(string other)
    {
        var release = new TaskCompletionSource<MessagePayload>(TaskCreationOptions.RunContinuationsAsynchronously);
        var busy = await AnswerAsync("b", reply: _ => new(release.Task), options: Subscribing with { MaxConcurrency = 1 });
        var running = Ask("a");
        await _cluster.UntilAsync(() => !_begun.IsEmpty, cancellationToken: Token);
        await AnswerAsync(other, reply: _ => new(MessagePayload.FromText("other")));
        Task<string>[] later = [Ask("a"), Ask("a")];
        await _cluster.UntilAsync(() => _begun.Count == 2 && _cluster["b"].Messages.Service.WaitingMessages == 1, cancellationToken: Token);

        var ending = busy.DisposeAsync().AsTask();

        Assert.Equal(["other", "other"], await RunAsync(Task.WhenAll(later)));
        Assert.False(ending.IsCompleted);
        release.SetResult(MessagePayload.FromText("b"));
        Assert.Equal("b", await RunAsync(running));
        await _cluster.RunAsync(ending, Token);
    }

    [Theory]
    [InlineData(false, typeof(RemoteHandlerException))]
    [InlineData(true, typeof(UnknownEncodingException))] // a refusal, although the handler has run
    public async Task Request_whose_handler_has_run_is_not_passed_on(bool isUnreadable, System.Type expected)
    {
        foreach (var name in new[] { "b", "c" })
        {
            await AnswerAsync(name, reply: _ => isUnreadable ? new(new MessagePayload((PayloadKind)9, default)) : throw new InvalidOperationException());
        }

        await Assert.ThrowsAsync(expected, () => AskAsync("a"));
        Assert.Single(_begun);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_an_idempotent_request_is_passed_on_after_a_crash_of_its_handler(bool isIdempotent)
    {
        await AnswerAsync("b", reply: NeverAsync);
        var asking = Ask("a", Patient with { IsIdempotent = isIdempotent });
        await _cluster.UntilAsync(() => !_begun.IsEmpty, cancellationToken: Token);
        await AnswerAsync("c");

        await _cluster.KillAsync("b");

        if (isIdempotent)
        {
            Assert.Equal("c", await RunAsync(asking));
        }
        else
        {
            await Assert.ThrowsAsync<MemberUnreachableException>(() => RunAsync(asking));
            Assert.Equal(["b"], _begun);
        }
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData("a", false)]
    [InlineData("b", true)]
    [InlineData("client", true)]
    [InlineData("client", false)]
    public async Task Cancellation_and_timeout_reach_the_handler(string to, bool cancels)
    {
        await AddClientAsync("client");
        var handlerToken = new TaskCompletionSource<CancellationToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        await AnswerAsync(to, reply: token =>
        {
            handlerToken.SetResult(token);
            return NeverAsync(token);
        });
        using var cancellation = new CancellationTokenSource();
        var options = cancels ? Patient : new RequestOptions { Timeout = TimeSpan.FromSeconds(30) };
        var asking = _cluster["a"].Topics.RequestAsync<string, string>("prices.tea", "?", options, cancellation.Token);
        var token = await RunAsync(handlerToken.Task);

        if (cancels)
        {
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RunAsync(asking));
        }
        else
        {
            await Assert.ThrowsAsync<RequestTimeoutException>(() => RunAsync(asking));
        }

        await _cluster.UntilAsync(() => token.IsCancellationRequested, TimeSpan.FromMinutes(1), Token);
    }

    [Fact]
    public async Task Bad_arguments_are_refused()
    {
        var topics = _cluster["a"].Topics;

        await Assert.ThrowsAsync<TopicException>(() => topics.RequestAsync<string, string>("prices.*", "?", Token));
        await Assert.ThrowsAsync<TopicException>(() => topics.RequestAsync<string, string>(new string('x', 248), "?", Token));
        await Assert.ThrowsAsync<TopicException>(() => AnswerAsync("a", string.Join('.', Enumerable.Repeat("x", 32))));
        await Assert.ThrowsAsync<MessageTypeException>(() => topics.RequestAsync<string, Stack<int>>("prices.tea", "?", Token));
        await Assert.ThrowsAsync<MessageTypeException>(() => topics.RequestAsync("prices.tea", 1, MessagePayload.Empty, Token));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Ask("a", new RequestOptions { Timeout = TimeSpan.Zero }));
        await AnswerAsync("b", new string('x', 247));
        Assert.Equal("b", await RunAsync(topics.RequestAsync<string, string>(new string('x', 247), "?", Patient, Token)));
    }

    private static async ValueTask<MessagePayload> NeverAsync(CancellationToken cancellationToken) =>
        await new TaskCompletionSource<MessagePayload>().Task.WaitAsync(cancellationToken);

    private Task<IAsyncDisposable> AnswerAsync(
        string name, string pattern = "prices.*", Func<CancellationToken, ValueTask<MessagePayload>>? reply = null, SubscribeOptions? options = null) =>
        RunAsync(_cluster[name].Topics.HandleRequestAsync(
            pattern,
            (_, token) =>
            {
                _begun.Enqueue(name);
                return reply?.Invoke(token) ?? new(MessagePayload.FromText(name));
            },
            options ?? Subscribing,
            Token));

    private async Task AddClientAsync(string name)
    {
        var client = await _cluster.AddAsync(name, static options => options.Client = true, Token);
        await _cluster.UntilAsync(
            () => client.View.Find(_cluster.IdOf("a")) is not null && client.View.Find(_cluster.IdOf("b")) is not null, cancellationToken: Token);
    }

    private Task<string> Ask(string from, RequestOptions? options = null) =>
        _cluster[from].Topics.RequestAsync<string, string>("prices.tea", "?", options ?? Patient, Token);

    private Task<string> AskAsync(string from) => RunAsync(Ask(from));

    private Task<T> RunAsync<T>(Task<T> task) => _cluster.RunAsync(task, Token);
}
