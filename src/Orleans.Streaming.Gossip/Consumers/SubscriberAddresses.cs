using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace Orleans.Streaming.Gossip;

/// <summary>Remembers where to call the subscribers of busy streams, because finding that out costs a sixth of a delivery. Thread-safe.</summary>
internal sealed class SubscriberAddresses(SubscriberDirectory directory, IServiceProvider services)
{
    /// <summary>The number of lookups after which all are forgotten.</summary>
    private const int MaxCount = 16 * 1024;

    private readonly IGrainFactory _grains = services.GetRequiredService<IGrainFactory>();
    private readonly IClusterManifestProvider _manifests = services.GetRequiredService<IClusterManifestProvider>();
    private readonly ConcurrentDictionary<(StreamId Stream, Subscriber Subscriber), SubscriberAddress> _known = [];
    private int _count;

    /// <inheritdoc cref="SubscriberDirectory.Locate"/>
    public SubscriberAddress Find(QualifiedStreamId stream, Subscriber subscriber)
    {
        // The manifest says which classes exist, and how they map a stream to a grain.
        var manifest = _manifests.Current.Version;
        if (_known.TryGetValue((stream.StreamId, subscriber), out var known) && known.Manifest == manifest)
        {
            return known;
        }

        if (Interlocked.Increment(ref _count) % MaxCount == 0)
        {
            _known.Clear();
        }

        var (grain, subscription) = directory.Locate(stream, subscriber);
        return _known[(stream.StreamId, subscriber)] = new(grain, subscription, _grains.GetGrain<IEventConsumer>(grain), manifest);
    }
}

internal sealed record SubscriberAddress(GrainId Grain, GuidId Subscription, IEventConsumer Consumer, MajorMinorVersion Manifest);
