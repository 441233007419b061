using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>The spans of an event.</summary>
[Real]
public sealed class StreamTracingTests
{
    [Fact]
    public async Task Trace_goes_on_from_the_publisher_to_each_attempt_of_the_consumer()
    {
        await using var site = await StreamSite.StartAsync();
        using var request = new Activity("request").Start();
        ConcurrentQueue<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == GossipTracing.SourceName,
            Sample = (ref options) => options.TraceId == request.TraceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        ConcurrentQueue<ActivitySpanId?> current = [];
        site.OnEvent = (_, _) =>
        {
            current.Enqueue(Activity.Current?.SpanId);
            return current.Count == 1 ? throw new InvalidOperationException("once") : Task.CompletedTask;
        };

        await site.Implicit("traced").OnNextAsync(0);

        await Awaiting.UntilAsync(() => Named("process").Count == 2 && Named("send").Count == 1);
        var send = Named("send")[0];
        Assert.Equal((ActivityKind.Producer, request.SpanId, "gossip"), (send.Kind, send.ParentSpanId, send.GetTagItem("messaging.system")));
        Assert.All(Named("process"), span => Assert.Equal((ActivityKind.Consumer, send.SpanId), (span.Kind, span.ParentSpanId)));
        Assert.Equal([ActivityStatusCode.Error, ActivityStatusCode.Unset], Named("process").Select(static span => span.Status));
        Assert.Equal(Named("process").Select(static span => (ActivitySpanId?)span.SpanId), current);

        List<Activity> Named(string operation) =>
            [.. spans.Where(span => span.TraceId == request.TraceId && span.DisplayName == $"{operation} {ImplicitReader.Namespace}")];
    }
}
