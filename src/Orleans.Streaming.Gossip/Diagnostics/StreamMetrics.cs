using System.Collections.Concurrent;
using Gossip;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Orleans.Streaming.Gossip;

/// <summary>What has happened to an event. The names are those of the metrics.</summary>
internal enum EventOutcome
{
    Published,
    Delivered,
    Failed,
    Discarded,
    Unsubscribed,
}

/// <summary>The metrics of all stream providers of a node. Thread-safe.</summary>
internal sealed class StreamMetrics
{
    private readonly ConcurrentDictionary<string, ProviderMetrics> _providers = new(StringComparer.Ordinal);

    public StreamMetrics(GossipNode node)
    {
        Add("gossip.events.published", EventOutcome.Published, "Events of streams that this node has stored.");
        Add("gossip.events.delivered", EventOutcome.Delivered, "Events that a subscriber has confirmed to this silo.");
        Add("gossip.events.failed", EventOutcome.Failed, "Events in failed attempts of a delivery. They are delivered again.");
        Add("gossip.events.discarded", EventOutcome.Discarded, "Events that an operator or a program has skipped or discarded.");
        Add("gossip.events.unsubscribed", EventOutcome.Unsubscribed, "Events that had no subscriber, or whose subscriber left before it confirmed them.");

        AddGauge("gossip.events.backlog.size", "By", "Size of the events that wait in the partitions of this silo.", static backlog => backlog.Bytes);
        AddGauge("gossip.events.backlog.age", "s", "Age of the oldest event that waits in the partitions of this silo.", static backlog => backlog.Seconds);

        void AddGauge(string name, string unit, string text, Func<NamespaceBacklog, long> read) => node.Context.Meter.Gauge(name, unit, text, () =>
            from provider in _providers
            from backlog in provider.Value.ReadBacklog()
            select (read(backlog.Value), TagsOf(provider.Key, backlog.Key)));

        void Add(string name, EventOutcome outcome, string description) => node.Context.Meter.Counter(name, "{event}", description, () =>
            from provider in _providers
            from counts in provider.Value.Namespaces
            select (Volatile.Read(ref counts.Value[(int)outcome]), TagsOf(provider.Key, counts.Key)));
    }

    public ProviderMetrics Of(string provider) => _providers.GetOrAdd(provider, static _ => new ProviderMetrics());

    private static Tag[] TagsOf(string provider, string name) => [new("gossip.stream.provider", provider), new("gossip.stream.namespace", name)];
}

/// <summary>The counts of one provider, by namespace. Thread-safe.</summary>
internal sealed class ProviderMetrics
{
    /// <summary>An application may put an id into its namespaces. Those beyond this number share a label.</summary>
    public const int MaxNamespaces = 100;

    public const string Others = "_OTHER";

    public ConcurrentDictionary<string, long[]> Namespaces { get; } = new(StringComparer.Ordinal);

    /// <summary>Lists the batches that wait on this silo. Null on a client.</summary>
    public Func<List<PendingBatch>>? ListWaiting { get; set; }

    public void Count(EventOutcome outcome, StreamId stream, int events) => Interlocked.Add(ref Namespaces[LabelOf(stream)][(int)outcome], events);

    /// <summary>A namespace that has had events keeps its label, with zeros.</summary>
    public Dictionary<string, NamespaceBacklog> ReadBacklog()
    {
        if (ListWaiting?.Invoke() is not { } waiting)
        {
            return new(StringComparer.Ordinal);
        }

        var now = TimeProvider.System.GetUtcNow();
        var backlogs = Namespaces.Keys.ToDictionary(static label => label, static _ => default(NamespaceBacklog), StringComparer.Ordinal);
        foreach (var batch in waiting)
        {
            var label = LabelOf(batch.Stored.Stream);
            var (bytes, seconds) = backlogs.GetValueOrDefault(label);
            backlogs[label] = new(bytes + batch.Stored.Size, Math.Max(seconds, (long)(now - batch.Entry.PublishedAt).TotalSeconds));
        }

        return backlogs;
    }

    private string LabelOf(StreamId stream)
    {
        var name = StreamNames.NamespaceOf(stream);
        if (Namespaces.ContainsKey(name))
        {
            return name;
        }

        var label = Namespaces.ContainsKey(Others) || Namespaces.Count >= MaxNamespaces ? Others : name;
        Namespaces.GetOrAdd(label, static _ => new long[Enum.GetValues<EventOutcome>().Length]);
        return label;
    }
}

internal readonly record struct NamespaceBacklog(long Bytes, long Seconds);
