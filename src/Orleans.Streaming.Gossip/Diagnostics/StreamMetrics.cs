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
        Add("gossip.events.unsubscribed", EventOutcome.Unsubscribed, "Events that had no subscriber, or whose subscriber left before it confirmed them.");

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

    public void Count(EventOutcome outcome, StoredBatch batch)
    {
        var name = batch.Stream.GetNamespace() ?? "";
        if (!Namespaces.TryGetValue(name, out var counts))
        {
            var isFull = Namespaces.ContainsKey(Others) || Namespaces.Count >= MaxNamespaces;
            counts = Namespaces.GetOrAdd(isFull ? Others : name, static _ => new long[Enum.GetValues<EventOutcome>().Length]);
        }

        Interlocked.Add(ref counts[(int)outcome], batch.Count);
    }
}
