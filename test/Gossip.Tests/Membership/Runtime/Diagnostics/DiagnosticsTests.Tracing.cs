using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Diagnostics;

/// <content>Traces: the spans and the baggage of messages.</content>
public sealed partial class DiagnosticsTests
{
    [Fact]
    public async Task Handler_span_is_a_child_of_the_request_span()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = Listen(spans);
        await using var first = await StartAsync();
        await using var second = await StartAsync(first);
        string? header = null;
        using var handler = second.Messages.HandleRequest(TextType, (context, _) =>
        {
            header = context.Headers.GetValueOrDefault("traceparent");
            return ValueTask.FromResult(MessagePayload.FromText("reply"));
        });

        using var root = new Activity("test").Start();
        await first.Messages.RequestAsync(second.Id, TextType, MessagePayload.FromText("question"), cancellationToken: Cancellation);

        await UntilHandledAsync(spans, root, 1);
        var request = Assert.Single(spans, span => span.TraceId == root.TraceId && span.OperationName == "gossip.request");
        var handle = Assert.Single(spans, span => span.TraceId == root.TraceId && span.OperationName == "gossip.handle");
        Assert.Equal(request.SpanId, handle.ParentSpanId);
        Assert.Equal(request.Id, header);
    }

    [Fact]
    public async Task Handler_spans_are_children_of_a_send_and_a_publication()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = Listen(spans);
        await using var first = await StartAsync();
        await using var second = await StartAsync(first);
        using var handler = second.Messages.Handle(TextType, static (_, _) => default);
        await using var subscription = await second.Topics.SubscribeAsync("t", static (_, _) => default, cancellationToken: Cancellation);

        using var root = new Activity("test").Start();
        Assert.True((await first.Messages.SendAsync(Target.Node(second.Id), TextType, MessagePayload.Empty, cancellationToken: Cancellation)).Succeeded);
        await UntilHandledAsync(spans, root, 1);
        Assert.True((await first.Topics.PublishAsync("t", TextType, MessagePayload.Empty, cancellationToken: Cancellation)).Succeeded);

        await UntilHandledAsync(spans, root, 2);
        var sent = spans.Where(span => span.TraceId == root.TraceId && span.OperationName == "gossip.send").Select(static span => span.SpanId).ToList();
        Assert.Equal(2, sent.Count);
        Assert.Equal(sent, spans.Where(span => span.TraceId == root.TraceId && span.OperationName == "gossip.handle").Select(static span => span.ParentSpanId));
    }

    [Fact]
    public async Task Baggage_reaches_the_activity_of_the_handler()
    {
        using var listener = Listen(new ConcurrentQueue<Activity>());
        await using var first = await StartAsync();
        await using var second = await StartAsync(first);
        List<KeyValuePair<string, string?>>? arrived = null;
        using var handler = second.Messages.HandleRequest(TextType, (context, _) =>
        {
            arrived = [.. Activity.Current!.Baggage];
            return ValueTask.FromResult(context.Payload);
        });

        using (var root = new Activity("test").AddBaggage("tenant", "Käse, süß").AddBaggage("user", "7").Start())
        {
            await first.Messages.RequestAsync(second.Id, TextType, MessagePayload.Empty, cancellationToken: Cancellation);
            Assert.Equal(root.Baggage, arrived);
        }

        // What does not fit beside the other headers is left out, and the message arrives.
        using (var root =
            new Activity("test").AddBaggage("large", new string('x', 3000)).AddBaggage("larger", new string('y', 1500)).AddBaggage("user", "7").Start())
        {
            var options = new RequestOptions { Headers = new Dictionary<string, string> { ["own"] = new('z', 800) } };
            await first.Messages.RequestAsync(second.Id, TextType, MessagePayload.Empty, options, Cancellation);
            Assert.Equal(["user", "larger"], arrived!.Select(static item => item.Key));
        }
    }

    [Theory]
    [InlineData(true, "Failed", "System.FormatException")]
    [InlineData(false, "NoHandler", null)]
    public async Task Spans_of_failed_messages_carry_the_error(bool hasHandler, string error, string? handlerError)
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = Listen(spans);
        await using var first = await StartAsync();
        await using var second = await StartAsync(first);
        using var handler = hasHandler ? second.Messages.HandleRequest(TextType, (_, _) => throw new FormatException("no figure")) : null;

        using var root = new Activity("test").Start();
        await Assert.ThrowsAnyAsync<RequestException>(
            () => first.Messages.RequestAsync(second.Id, TextType, MessagePayload.Empty, cancellationToken: Cancellation));
        Assert.False((await first.Messages.SendAsync(Target.Node(second.Id), TextType + 1, MessagePayload.Empty, cancellationToken: Cancellation)).Succeeded);

        Assert.Equal((ActivityStatusCode.Error, error, "request"), Describe("gossip.request"));
        Assert.Equal((ActivityStatusCode.Error, "NoHandler", "send"), Describe("gossip.send"));
        if (handlerError is not null)
        {
            await UntilHandledAsync(spans, root, 1);
            Assert.Equal((ActivityStatusCode.Error, handlerError, "handle"), Describe("gossip.handle"));
        }

        (ActivityStatusCode Status, object? Error, object? Operation) Describe(string name)
        {
            var span = Assert.Single(spans, span => span.TraceId == root.TraceId && span.OperationName == name);
            Assert.Equal(name == "gossip.handle" ? "process" : "send", span.GetTagItem("messaging.operation.type"));
            Assert.Equal($"{span.GetTagItem("gossip.message.type")}", span.GetTagItem("messaging.destination.name"));
            return (span.Status, span.GetTagItem("error.type"), span.GetTagItem("messaging.operation.name"));
        }
    }

    [Fact]
    public async Task Publication_to_the_own_node_has_spans_and_baggage()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = Listen(spans);
        await using var node = await StartAsync();
        List<KeyValuePair<string, string?>>? arrived = null;
        await using var subscription = await node.Topics.SubscribeAsync(
            "t",
            (_, _) =>
            {
                arrived = [.. Activity.Current?.Baggage ?? []];
                return ValueTask.FromException(new FormatException("no figure"));
            },
            cancellationToken: Cancellation);

        using var root = new Activity("test").AddBaggage("tenant", "7").Start();
        Assert.False((await node.Topics.PublishAsync("t", TextType, MessagePayload.Empty, cancellationToken: Cancellation)).Succeeded);

        Assert.Equal(root.Baggage, arrived);
        await Awaiting.UntilAsync(() => spans.Count(span => span.TraceId == root.TraceId) == 2);
        var (sent, handled) = (Find("gossip.send"), Find("gossip.handle"));
        Assert.Equal((root.SpanId, sent.SpanId), (sent.ParentSpanId, handled.ParentSpanId));
        Assert.All([sent, handled], static span => Assert.Equal((ActivityStatusCode.Error, "t"), (span.Status, span.GetTagItem("messaging.destination.name"))));
        Assert.Equal(("Failed", "System.FormatException"), (sent.GetTagItem("error.type"), handled.GetTagItem("error.type")));

        Activity Find(string name) => Assert.Single(spans, span => span.TraceId == root.TraceId && span.OperationName == name);
    }

    /// <summary>Waits for spans of handlers, which can end after their answers have arrived.</summary>
    private static Task UntilHandledAsync(ConcurrentQueue<Activity> spans, Activity root, int count) =>
        Awaiting.UntilAsync(() => spans.Count(span => span.TraceId == root.TraceId && span.OperationName == "gossip.handle") >= count);

    private static ActivityListener Listen(ConcurrentQueue<Activity> spans)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Gossip",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
