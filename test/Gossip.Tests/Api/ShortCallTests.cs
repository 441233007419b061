using System.Reflection;
using Gossip.Messaging;
using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Api;

/// <summary>The calls that a new user tries first: without options, and without type numbers.</summary>
[Virtual]
public sealed class ShortCallTests
{
    private const int Ask = 200;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Method_with_options_has_a_form_with_only_a_token()
    {
        var types = typeof(GossipNode).Assembly.GetExportedTypes();
        var extensions = types.SelectMany(static type => type.GetMethods(BindingFlags.Public | BindingFlags.Static))
            .Select(static method => Describe(method, method.GetParameters().Select(static parameter => parameter.ParameterType)))
            .ToHashSet(StringComparer.Ordinal);
        var wanted = types.Where(static type => type.IsInterface).SelectMany(static type => type.GetMethods())
            .Where(static method => method.GetParameters() is [.., { Name: "options" }, { Name: "cancellationToken" }])
            .Select(static method => Describe(
                method,
                method.GetParameters()
                    .Where(static parameter => parameter.Name != "options")
                    .Select(static parameter => parameter.ParameterType)
                    .Prepend(method.DeclaringType!)))
            .ToList();

        Assert.NotEmpty(wanted);
        Assert.All(wanted, signature => Assert.Contains(signature, extensions));

        static string Describe(MethodInfo method, IEnumerable<Type> parameters) => $"{method.Name}({string.Join(", ", parameters)})";
    }

    /// <summary>These calls compile only while they are not ambiguous. Each one must reach the method of the class.</summary>
    [Fact]
    public async Task Calls_with_default_and_null_keep_their_meaning()
    {
#pragma warning disable xUnit1051 // the missing tokens are the subject
        await using var cluster = await StartAsync();
        var node = cluster["a"];

        using var first = await cluster.RunAsync(node.Locks.AcquireAsync("first", default)); // as a timeout of zero, this could throw
        var second = node.Locks.AcquireAsync("first", default);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.False(second.IsCompleted);
        first.Dispose();
        (await cluster.RunAsync(second)).Dispose();
        (await cluster.RunAsync(node.Locks.AcquireAsync("other", null))).Dispose();

        Assert.Equal(0, await cluster.RunAsync(node.Store.IncrementAsync("n", default)));
        Assert.NotNull(await cluster.RunAsync(node.Store.SetAsync("k", "v", default)));
        Assert.NotNull(await cluster.RunAsync(node.Store.SetAsync("k", default, null)));
        Assert.True((await node.Messages.SendAsync(Target.Tag("none"), Ask, default, null)).IsEmpty);
        Assert.True((await cluster.RunAsync(node.Topics.PublishAsync("t", Ask, default, null).AsTask())).IsEmpty);

        // A null Target would be refused.
        await Assert.ThrowsAsync<MemberUnreachableException>(() => cluster.RunAsync(node.Messages.RequestAsync(default, Ask, default)));
        await Assert.ThrowsAsync<MemberUnreachableException>(() => cluster.RunAsync(node.Messages.RequestAsync<string, string>(default, "tea")));
#pragma warning restore xUnit1051
    }

    [Fact]
    public async Task Request_with_two_replies_is_sent_as_the_type_whose_handler_gives_the_asked_one()
    {
        var messages = DispatchProxy.Create<IGossipMessaging, TypeMock>();
        var mock = (TypeMock)messages;

        await messages.RequestAsync<int>(Target.All, new CountHits(), Token);
        await messages.RequestAsync<string>(Target.All, new CountHits(), Token);
        await messages.RequestAsync<int>(Target.All, new CountNewHits(), Token);
        await messages.RequestAsync<string>(Target.All, new CountNewHits(), Token);
        await messages.RequestAsync(Target.All, new NarrowSearch(), Token);

        Assert.Equal([typeof(CountHits), typeof(NarrowSearch), typeof(CountNewHits), typeof(NarrowSearch), typeof(NarrowSearch)], mock.Requests);
    }

    [Fact]
    public async Task Lock_is_awaited_until_the_timeout_or_the_cancellation()
    {
        await using var cluster = await StartAsync();
        using var held = await cluster.RunAsync(cluster["a"].Locks.AcquireAsync("job", TimeSpan.FromSeconds(30), Token), Token);
        using var cancellation = new CancellationTokenSource();
        var waiting = cluster["b"].Locks.AcquireAsync("job", cancellation.Token);

        var error = await Assert.ThrowsAsync<TimeoutException>(
            () => cluster.RunAsync(cluster["b"].Locks.AcquireAsync("job", TimeSpan.FromSeconds(1), Token), Token));
        Assert.Contains("'job'", error.Message, StringComparison.Ordinal);
        Assert.False(waiting.IsCompleted);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.RunAsync(waiting, Token));
    }

    [Fact]
    public async Task Request_to_a_target_asks_one_matching_member()
    {
        await using var cluster = await StartAsync("c");
        var asked = 0;
        foreach (var (name, node) in cluster.Nodes)
        {
            node.Messages.HandleRequest<string, string>((_, _, _) =>
            {
                Interlocked.Increment(ref asked);
                return ValueTask.FromResult(name);
            });
        }

        await cluster.RunAsync(cluster["a"].AddTagAsync("a", Token), Token);
        await cluster.RunAsync(cluster["c"].AddTagAsync("c", Token), Token);
        await cluster.RunAsync(cluster["a"].WaitForViewAsync(static view => view.WithTag("c").Any(), Token), Token);
        var inTurn = Target.RoundRobin(Target.All);
        Assert.Equal("c", await AskAsync(Target.Tag("c")));
        Assert.Equal("b", await AskAsync(Target.Node(cluster.IdOf("b"))));
        Assert.Equal(["b", "c"], new[] { await AskAsync(inTurn), await AskAsync(inTurn) }.Order(StringComparer.Ordinal));
        Assert.NotEqual(
            "a",
            (await cluster.RunAsync(cluster["a"].Messages.RequestAsync(Target.All, Ask, MessagePayload.FromText("?"), Token), Token)).ReadText());
        Assert.Contains(
            "No other member matches",
            (await Assert.ThrowsAsync<MemberUnreachableException>(() => AskAsync(Target.Tag("a")))).Message,
            StringComparison.Ordinal);
        Assert.Equal(5, asked);

        Task<string> AskAsync(Target target) => cluster.RunAsync(cluster["a"].Messages.RequestAsync<string, string>(target, "?", Token), Token);
    }

    [Fact]
    public async Task Members_of_a_test_cluster_stand_for_silos()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        foreach (var (name, node) in cluster.Nodes)
        {
            node.Messages.HandleRequest<AskName, string>((_, _, _) => ValueTask.FromResult(name));
        }

        await cluster.RunAsync(cluster["a"].AddTagAsync("web", Token), Token);

        Assert.Equal(["a", "b"], await AskAsync(Target.Silos()));
        Assert.Equal(["a"], await AskAsync(Target.Silos("web")));

        Task<List<string>> AskAsync(Target target) => cluster.RunAsync(
            cluster["a"].Messages.RequestEachAsync(target, new AskName(1), Token)
                .Select(static each => each.Reply)
                .Order(StringComparer.Ordinal)
                .ToListAsync(Token)
                .AsTask(),
            Token);
    }

    [Fact]
    public async Task Typed_request_reaches_a_mock_as_the_long_call()
    {
        var messages = DispatchProxy.Create<IGossipMessaging, Mock>();
        var options = new RequestOptions { IsIdempotent = true };

        Assert.Equal("AskName, String", await messages.RequestAsync(Target.Silos("web"), new AskName(1), options, Token));
        Assert.Equal([Target.Silos("web"), new AskName(1), options, Token], ((Mock)messages).Arguments);
    }

    [Fact]
    public void Interface_of_a_typed_request_does_not_travel() => Assert.Empty(MessageTypeNames.OfValue(typeof(AskName), typeof(AskName)));

    [Fact]
    public async Task Publication_needs_no_registered_type()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        List<object> heard = [];
        await SubscribeAsync<string>("text");
        await SubscribeAsync<int>("number");
        await SubscribeAsync<Order>("order");

        Assert.Equal(SendOutcome.Handled, await PublishAsync("text", "hello"));
        Assert.Equal(SendOutcome.Handled, await PublishAsync("text", MessagePayload.FromText("encoded")));
        Assert.Equal(SendOutcome.Handled, await PublishAsync("number", 42));
        Assert.Equal(SendOutcome.Handled, await PublishAsync("order", new Order("tea", 2)));
        Assert.Equal(SendOutcome.Failed, await PublishAsync("order", "tea"));
        cluster["a"].Messages.Service.Types.Register<Order>(Ask);
        Assert.Equal(SendOutcome.Handled, await PublishAsync("order", new Order("milk", 1)));
        Assert.Equal(["hello", "encoded", 42, new Order("tea", 2), new Order("milk", 1)], heard);

        Task SubscribeAsync<T>(string topic) => cluster.RunAsync(
            cluster["b"].Topics.SubscribeAsync<T>(
                topic,
                (value, _, _) =>
                {
                    heard.Add(value!);
                    return default;
                },
                Token),
            Token);

        async Task<SendOutcome> PublishAsync<T>(string topic, T value) =>
            Assert.Single((await cluster.RunAsync(cluster["a"].Topics.PublishAsync(topic, value, Token).AsTask(), Token)).Targets).Outcome;
    }

    [Fact]
    public void Context_of_a_test_reads_an_object()
    {
        MessagePayload[] payloads =
        [
            MessagePayload.From(new Order("tea", 2)),
            MessagePayload.FromJson(System.Text.Json.JsonSerializer.SerializeToElement(new Order("tea", 2))),
            MessagePayload.FromValue(new Dictionary<string, object> { ["Item"] = "tea", ["Count"] = 2 }),
        ];

        Assert.All(payloads, static payload => Assert.Equal(new Order("tea", 2), new MessageContext { Payload = payload }.Read<Order>()));
    }

    [Fact]
    public void View_and_snapshot_of_a_test_find_what_they_were_given()
    {
        ClusterMember[] members =
        [
            .. Enumerable.Range(0, 9).Select(static index => new ClusterMember(NodeId.Derive("test", $"{index}")) { IsLocal = index == 4 }),
        ];
        TableRow[] rows = [new("c", new byte[1]), new("b", new byte[1], new TableVersion(1, "7")), new("a", new byte[1])];
        var (view, snapshot) = (new ClusterView(members), new TableSnapshot(default, rows));

        Assert.All(members, member => Assert.Same(member, view.Find(member.Id)));
        Assert.Same(members[4], view.Local);
        Assert.All(rows, row => Assert.Same(row, snapshot.Find(row.Key)));
        Assert.Equal("7", rows[1].Etag);
    }

    private static Task<GossipTestCluster> StartAsync(params string[] more) => MemoryNodes.StartAsync(
        ["a", "b", .. more],
        static options =>
        {
            options.Table = new TableOptions();
            options.MessageTypes.Register<string>(Ask);
        },
        cancellationToken: Token);

    private sealed record Order(string Item, int Count);

    private sealed record AskName(int Number) : IGossipRequest<string>;

    private record Search : IGossipRequest<string>;

    private record NarrowSearch : Search;

    private record CountHits : NarrowSearch, IGossipRequest<int>;

    private sealed record CountNewHits : CountHits;

    public class TypeMock : DispatchProxy
    {
        internal List<Type> Requests { get; } = [];

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var types = targetMethod!.GetGenericArguments();
            Requests.Add(types[0]);
            return types[1] == typeof(int) ? Task.FromResult(0) : Task.FromResult("");
        }
    }

    public class Mock : DispatchProxy
    {
        internal object?[] Arguments { get; private set; } = [];

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Arguments = args!;
            return Task.FromResult(string.Join(", ", targetMethod!.GetGenericArguments().Select(static type => type.Name)));
        }
    }
}
