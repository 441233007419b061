using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement.Filtering;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// The manifest from which Orleans reads placement filters. Orleans keeps the first filters that it finds, which in a rolling update can be those of an old
/// silo. So the silo's own class counts wherever <see cref="RequireTagAttribute"/> is involved. Thread-safe.
/// </summary>
/// <remarks>Such a class also brings its other filters, because filters of two releases could have the same order, which Orleans refuses.</remarks>
internal sealed class LocalTagManifest(IClusterManifestProvider cluster) : IClusterManifestProvider
{
    private Snapshot? _latest;

    public GrainManifest LocalGrainManifest => cluster.LocalGrainManifest;

    public IAsyncEnumerable<ClusterManifest> Updates => cluster.Updates.Select(Merge);

    public ClusterManifest Current
    {
        get
        {
            var source = cluster.Current;
            var latest = _latest;
            if (latest is null || latest.Source != source)
            {
                latest = new Snapshot(source, Merge(source));
                _latest = latest;
            }

            return latest.Merged;
        }
    }

    /// <summary>Replaces Orleans' resolver of filters. One that the application has registered stays.</summary>
    public static void Register(IServiceCollection services)
    {
        if (services.FirstOrDefault(static service => service.ImplementationType == typeof(PlacementFilterStrategyResolver)) is { } original)
        {
            services[services.IndexOf(original)] = ServiceDescriptor.Singleton(CreateResolver);
        }
    }

    private static PlacementFilterStrategyResolver CreateResolver(IServiceProvider services)
    {
        var manifests = new LocalTagManifest(services.GetRequiredService<IClusterManifestProvider>());
        return new PlacementFilterStrategyResolver(services, new GrainPropertiesResolver(manifests));
    }

    private static bool RequiresTag(GrainProperties? grain) => grain is not null && RequireTagStrategy.IsListedIn(grain.Properties);

    private ClusterManifest Merge(ClusterManifest source)
    {
        var firstFound = source.AllGrainManifests.SelectMany(static silo => silo.Grains).DistinctBy(static grain => grain.Key).ToImmutableDictionary();
        var own = LocalGrainManifest.Grains.Where(grain => RequiresTag(grain.Value) || RequiresTag(firstFound.GetValueOrDefault(grain.Key)));
        var merged = new GrainManifest(firstFound.SetItems(own), LocalGrainManifest.Interfaces);
        return new ClusterManifest(source.Version, ImmutableDictionary<SiloAddress, GrainManifest>.Empty.Add(SiloAddress.Zero, merged));
    }

    private sealed record Snapshot(ClusterManifest Source, ClusterManifest Merged);
}
