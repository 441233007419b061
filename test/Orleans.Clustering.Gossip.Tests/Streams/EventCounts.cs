using System.Diagnostics.Metrics;
using Gossip;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>Reads the metrics of one node's streams.</summary>
internal sealed class EventCounts : IDisposable
{
    private const string Prefix = "gossip.events.";

    private readonly MeterListener _listener = new();
    private readonly List<(string Name, long Value, Dictionary<string, object?> Tags)> _values = [];

    public EventCounts(GossipNode node)
    {
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name.StartsWith(Prefix, StringComparison.Ordinal))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
        {
            if (tags.ToArray().Contains(node.Context.Meter.NodeTag))
            {
                _values.Add((instrument.Name[Prefix.Length..], value, new(tags.ToArray(), StringComparer.Ordinal)));
            }
        });
        _listener.Start();
    }

    /// <summary>Sums a metric over all namespaces, or reads it for one.</summary>
    public long Read(string name, string? space = null)
    {
        _values.Clear();
        _listener.RecordObservableInstruments();
        return _values.Where(each => each.Name == name && (space is null || space.Equals(each.Tags["gossip.stream.namespace"]))).Sum(static each => each.Value);
    }

    public void Dispose() => _listener.Dispose();
}
