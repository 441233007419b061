using System.Collections.Concurrent;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Every message that a node sends or handles passes its middleware in the order of registration.</summary>
[Virtual]
public sealed class MiddlewareOfEveryVerbTests
{
    private const int Type = 300;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<string> Verbs => [.. Actions.Keys];

    private static Dictionary<string, Func<GossipNode, GossipNode, Task>> Actions { get; } = new()
    {
        ["send"] = async (a, b) => Assert.True((await a.Messages.SendAsync(Target.Node(b.Id), Type, Text, cancellationToken: Token)).Succeeded),
        ["broadcast"] = async (a, _) =>
            Assert.True((await a.Messages.SendAsync(Target.All, Type, Text, new SendOptions { Delivery = Delivery.BestEffort }, Token)).Succeeded),
        ["request"] = async (a, b) =>
            Assert.Equal("reply, changed on its way", (await a.Messages.RequestAsync(b.Id, Type, Text, cancellationToken: Token)).ReadText()),
        ["publish"] = async (a, _) => Assert.Single((await a.Topics.PublishAsync("news", Type, Text, cancellationToken: Token)).Targets),
        ["stream"] = async (a, b) =>
        {
            await using var stream = await a.Streams.OpenAsync(b.Id, Type, cancellationToken: Token);
            await stream.Output.CompleteAsync();
            await stream.Input.CopyToAsync(Stream.Null, Token);
        },
    };

    private static MessagePayload Text { get; } = MessagePayload.FromText("text");

    /// <summary>A grain call filter that tries again is the usual case.</summary>
    [Fact]
    public async Task Second_try_does_not_run_a_handler_on_half_a_stream()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        var runs = 0;
        b.Streams.Handle(Type, (_, _) => ++runs == 1 ? throw new IOException("The disk is busy.") : Task.CompletedTask);
        b.Messages.Use(async (context, next, token) =>
        {
            await Record.ExceptionAsync(() => next(context, token).AsTask());
            return await next(context, token);
        });

        Assert.NotNull(await Record.ExceptionAsync(() => Actions["stream"](a, b)));
        Assert.Equal(1, runs);
    }

    [Theory]
    [MemberData(nameof(Verbs))]
    public async Task Every_kind_of_message_passes_the_middleware_of_both_sides(string verb)
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        ConcurrentQueue<string> happened = [];
        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        b.Messages.Handle(Type, (context, _) => Handle(context.Headers));
        b.Messages.HandleRequest(Type, async (context, _) =>
        {
            await Handle(context.Headers);
            return MessagePayload.FromText("reply");
        });
        b.Streams.Handle(Type, (stream, _) => Handle(stream.Headers).AsTask());
        await b.Topics.SubscribeAsync("news", (context, _) => Handle(context.Headers), cancellationToken: Token);
        foreach (var name in new[] { "first", "second" })
        {
            a.Messages.UseOutbound((message, next, token) =>
            {
                happened.Enqueue($"{name} out");
                var headers = new Dictionary<string, string>(message.Headers ?? new Dictionary<string, string>()) { [name] = "was here" };
                return next(message with { Headers = headers }, token);
            });
            b.Messages.Use(async (context, next, token) =>
            {
                happened.Enqueue($"{name} in");
                var reply = await next(context, token);
                return name == "first" && context.Verb == MessageVerb.Request ? MessagePayload.FromText($"{reply.ReadText()}, changed on its way") : reply;
            });
        }

        await Actions[verb](a, b).InTime();
        await handled.Task.InTime();

        Assert.Equal(["first out", "second out", "first in", "second in", "handled with 2 headers"], happened);

        ValueTask Handle(IReadOnlyDictionary<string, string> headers)
        {
            happened.Enqueue($"handled with {headers.Count} headers");
            handled.TrySetResult();
            return default;
        }
    }

    [Fact]
    public async Task Stream_refused_by_middleware_fails_for_its_opener()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        b.Streams.Handle(Type, (_, _) => throw new InvalidOperationException("The handler must not run."));
        b.Messages.Use((context, next, token) => context.Verb == MessageVerb.Stream ? throw new UnauthorizedAccessException("not you") : next(context, token));

        await using var stream = await a.Streams.OpenAsync(b.Id, Type, cancellationToken: Token);
        var error = await Assert.ThrowsAsync<StreamAbortedException>(() => stream.Input.CopyToAsync(Stream.Null, Token).InTime());

        Assert.Contains("not you", error.Message, StringComparison.Ordinal);
    }
}
