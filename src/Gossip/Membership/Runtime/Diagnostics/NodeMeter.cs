using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Gossip.Runtime;

/// <summary>
/// A node's part of the <c>Gossip</c> meter, on which each feature registers its own instruments. Most are observable, so nothing is measured until a listener
/// asks. Each measurement has the tag <c>gossip.node</c>, which distinguishes several nodes in one process, so there are none before the node starts.
/// </summary>
internal sealed class NodeMeter(Meter meter, ILogger logger) : IDisposable
{
    public const string Name = "Gossip";

    private volatile string? _node;

    public Tag NodeTag => new("gossip.node", _node);

    /// <param name="node">The node's <see cref="ClusterMember.Name"/>.</param>
    public void Begin(string node) => _node = node;

    public void Counter(string name, string unit, string description, Func<long> read) => Counter<long>(name, unit, description, () => [(read(), [])]);

    /// <summary>Adds a counter with one measurement for each set of further tags.</summary>
    public Instrument Counter<T>(string name, string unit, string description, Func<IEnumerable<(T Value, Tag[] Tags)>> read)
        where T : struct => meter.CreateObservableCounter(name, () => Measure(read), unit, description);

    public void Gauge(string name, string unit, string description, Func<long> read) => Gauge(name, unit, description, () => [(read(), [])]);

    /// <summary>Adds a gauge with one measurement for each set of further tags.</summary>
    public void Gauge(string name, string unit, string description, Func<IEnumerable<(long Value, Tag[] Tags)>> read) =>
        meter.CreateObservableGauge(name, () => Measure(read), unit, description);

    /// <summary>Adds a gauge that sums up the values with the same label.</summary>
    public void Gauge(string name, string unit, string description, string tag, Func<IEnumerable<(string Label, int Value)>> read) => Gauge(
        name, unit, description, () => read().GroupBy(static item => item.Label, static item => (long)item.Value, StringComparer.Ordinal)
            .Select(group => (group.Sum(), new Tag[] { new(tag, group.Key) })));

    public SafeInstrument<T> Histogram<T>(string name, string unit, string description, IReadOnlyList<T> buckets)
        where T : struct =>
        new(meter.CreateHistogram(name, unit, description, tags: null, new InstrumentAdvice<T> { HistogramBucketBoundaries = buckets }), logger);

    public void Dispose() => meter.Dispose();

    private IEnumerable<Measurement<T>> Measure<T>(Func<IEnumerable<(T Value, Tag[] Tags)>> read)
        where T : struct => _node is null ? [] : read().Select(item => new Measurement<T>(item.Value, [NodeTag, .. item.Tags]));
}
