using System.Diagnostics;
using Gossip.Messaging;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging;

[Virtual]
public sealed class GossipTracingTests
{
    private const int TextType = 300;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(MessageLimits.MaxHeaders)]
    [InlineData(MessageLimits.MaxHeaders - 1)]
    public async Task Message_with_the_most_headers_arrives_when_traced(int count)
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Gossip",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        using var root = new Activity("test").AddBaggage("key", "value").Start();
        root.TraceStateString = "key=value";
        await using var cluster = new LocalCluster();
        var from = await cluster.AddAloneAsync();
        var to = await cluster.JoinAsync(from);
        var arrived = new TaskCompletionSource<IReadOnlyDictionary<string, string>>();
        using var handler = to.Messages.Handle(TextType, (context, _) =>
        {
            arrived.TrySetResult(context.Headers);
            return ValueTask.CompletedTask;
        });
        var headers = Enumerable.Range(0, count).ToDictionary(i => $"header{i}", i => $"{i}");

        var result = await from.Messages.SendAsync(
            Target.Node(to.Id), TextType, MessagePayload.FromText("hello"), new SendOptions { Headers = headers }, Cancellation);

        Assert.True(result.Succeeded, string.Join(", ", result.Targets));
        Assert.Equal(headers, await arrived.Task.InTime());
    }

    [Fact]
    public async Task Own_traffic_continues_a_trace_and_begins_none()
    {
        const int OfSignalR = 121;
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Gossip",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        await using var cluster = new LocalCluster();
        await cluster.FormAsync(2);
        List<Activity?> spans = [];
        using var handler = cluster[1].Messages.Handle(OfSignalR, (_, _) =>
        {
            spans.Add(Activity.Current);
            return ValueTask.CompletedTask;
        });

        Activity.Current = null;
        await cluster[0].Messages.SendAsync(Target.All, OfSignalR, MessagePayload.Empty, cancellationToken: Cancellation);
        using var root = new Activity("test").Start();
        await cluster[0].Messages.SendAsync(Target.All, OfSignalR, MessagePayload.Empty, cancellationToken: Cancellation);

        Assert.Equal([null, root.TraceId], spans.Select(static span => span?.TraceId));
        Assert.Equal("gossip.signalr", spans[1]!.GetTagItem("gossip.message.type"));
        Assert.Equal(cluster[0].View.Local.Name, spans[1]!.GetTagItem("gossip.sender"));
    }
}
