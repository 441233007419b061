using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Metrics count every call, and record a sample of the durations.</summary>
[Virtual]
public sealed class MessageSeriesTests : IDisposable
{
    private const int Type = MessagingCluster.Type, Count = 4000;

    private readonly MessagingCluster _cluster = new() { HoldsTime = true, Meter = new Meter(nameof(MessageSeriesTests)) };
    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<string, long> _values = new(StringComparer.Ordinal);
    private readonly TestNode _a;
    private readonly TestNode _b;

    public MessageSeriesTests()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == _cluster.Meter && instrument.Name.StartsWith("messaging.", StringComparison.Ordinal))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => _values[instrument.Name] = value);
        _listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) =>
            _values.AddOrUpdate(
                $"{instrument.Name} {tags.ToArray().FirstOrDefault(static tag => tag.Key == "error.type").Value}".Trim(),
                1,
                static (_, count) => count + 1));
        _listener.Start();
        (_a, _b) = (_cluster.Add([]), _cluster.Add([]));
        _cluster.Nodes.ForEach(static node => node.Meter.Begin(node.Id.Prefix));
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _listener.Dispose();
        _cluster.Meter!.Dispose();
    }

    [Fact]
    public async Task Histograms_get_every_failure_and_a_sample_of_a_burst()
    {
        await _cluster.Run(_b.Topics.SubscribeAsync<int>(
            "t",
            static (number, _, _) => number % 400 == 399 ? throw new InvalidOperationException() : default,
            cancellationToken: Token));
        await PublishAsync(Count);

        _listener.RecordObservableInstruments();
        Assert.Equal((Count, Count), (_values["messaging.client.sent.messages"], _values["messaging.client.consumed.messages"]));
        Assert.Equal((10, 10), (_values["messaging.client.operation.duration Failed"], _values["messaging.process.duration Failed"]));
        Assert.InRange(_values["messaging.client.operation.duration"], MessageSeries.FullRate, Count / 3);
        Assert.InRange(_values["messaging.process.duration"], MessageSeries.FullRate, Count / 3);

        // The first sample of a later second lets all calls into the histograms again.
        _cluster.Clock.Advance(TimeSpan.FromSeconds(1));
        await PublishAsync(MessageSeries.Stride);
        _values.Clear();
        await PublishAsync(100);
        Assert.Equal(100, _values["messaging.client.operation.duration"]);

        Task PublishAsync(int count) =>
            _cluster.Run(Task.WhenAll(Enumerable.Range(0, count).Select(i => _a.Topics.PublishAsync("t", i, cancellationToken: Token).AsTask())));
    }

    [Fact]
    public async Task Inline_handlers_and_posts_are_counted_on_their_own_path()
    {
        var (handled, queued) = (0, 0);
        using var handler = _b.Messages.HandleInline(Type, (_, _) => (handled, queued) = (handled + 1, queued + (HandlerSlot.Current is null ? 0 : 1)));
        for (var posted = 0; posted < Count;)
        {
            await _cluster.RunUntil(() => _a.Messages.TryPost(_b.Id, Type, MessagePayload.Empty) && ++posted > 0);
        }

        await _cluster.RunUntil(() => handled == Count);

        _listener.RecordObservableInstruments();
        Assert.Equal((Count, Count, 0), (_values["messaging.client.sent.messages"], _values["messaging.client.consumed.messages"], queued));
        Assert.InRange(_values["messaging.process.duration"], MessageSeries.FullRate, Count / 3);
    }
}
