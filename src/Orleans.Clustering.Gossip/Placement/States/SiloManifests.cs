using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Metadata;

namespace Orleans.Clustering.Gossip;

/// <summary>Reads from Orleans' manifests which grains and states another silo can take. Thread-safe.</summary>
internal sealed class SiloManifests(IClusterManifestProvider manifests, GrainInterfaceTypeResolver interfaces, IServiceProvider services)
{
    private static readonly GrainInterfaceType ShapesHolder = GrainInterfaceType.Create(ShapePublisher.Shapes);

    private readonly ConditionalWeakTable<GrainManifest, HashSet<string>> _shapes = [];
    private readonly ConcurrentDictionary<Type, (GrainInterfaceType Type, ushort Version)> _newestInterfaces = new();
    private readonly ConcurrentDictionary<Type, string[]> _neededShapes = new();

    /// <summary>Whether a silo calls <c>AddGossipPlacement</c>.</summary>
    public bool PublishesShapes(SiloAddress silo) => Find(silo) is { } manifest && manifest.Interfaces.ContainsKey(ShapesHolder);

    /// <summary>Gets the interface of a grain that has the highest version. The version is 0 if no interface has one.</summary>
    public (GrainInterfaceType Type, ushort Version) NewestInterfaceOf(LocalGrain grain) => _newestInterfaces.GetOrAdd(grain.Instance.GetType(), FindNewest);

    /// <summary>Whether a silo has a grain's class. A silo with an older version of its interface would deactivate the grain at the next call.</summary>
    public bool CanHost(SiloAddress silo, LocalGrain grain)
    {
        if (Find(silo) is not { } manifest || !manifest.Grains.ContainsKey(KeyOf(grain)))
        {
            return false;
        }

        var (type, version) = NewestInterfaceOf(grain);
        var text = manifest.Interfaces.GetValueOrDefault(type)?.Properties.GetValueOrDefault(WellKnownGrainInterfaceProperties.Version);
        return version == 0 || (ushort.TryParse(text, CultureInfo.InvariantCulture, out var theirs) && theirs >= version);
    }

    /// <summary>Whether a silo's class declares the same states as this silo's, and all types in them have the same shape there.</summary>
    public bool CanTake(SiloAddress silo, LocalGrain grain, MigrationState state)
    {
        var ours = SignatureOf(manifests.LocalGrainManifest, grain);
        if (ours is null || Find(silo) is not { } manifest || SignatureOf(manifest, grain) != ours)
        {
            return false;
        }

        var theirs = _shapes.GetValue(manifest, ReadShapes);
        return state.Types.All(type => theirs.IsSupersetOf(_neededShapes.GetOrAdd(type, ListNeededShapes)));
    }

    private static GrainType KeyOf(LocalGrain grain) =>
        GenericGrainType.TryParse(grain.Id.Type, out var generic) ? generic.GetUnconstructedGrainType().GrainType : grain.Id.Type;

    private static string? SignatureOf(GrainManifest manifest, LocalGrain grain) =>
        manifest.Grains.GetValueOrDefault(KeyOf(grain))?.Properties.GetValueOrDefault(ShapePublisher.Signature);

    private static HashSet<string> ReadShapes(GrainManifest manifest)
    {
        var all = manifest.Interfaces.GetValueOrDefault(ShapesHolder)?.Properties.GetValueOrDefault(ShapePublisher.Shapes) ?? "";
        return all.Chunk(TypeShapes.Length).Select(static shape => new string(shape)).ToHashSet(StringComparer.Ordinal);
    }

    private static ushort VersionOf(Type grainInterface) => grainInterface.GetCustomAttribute<VersionAttribute>()?.Version ?? 0;

    private GrainManifest? Find(SiloAddress silo) => manifests.Current.Silos.GetValueOrDefault(silo);

    private string[] ListNeededShapes(Type type) => [.. services.GetRequiredService<TypeShapes>().NeededFor(type)];

    private (GrainInterfaceType Type, ushort Version) FindNewest(Type grainClass)
    {
        if (grainClass.GetInterfaces().Where(static each => VersionOf(each) > 0).MaxBy(VersionOf) is not { } newest)
        {
            return default;
        }

        var definition = newest.IsGenericType ? newest.GetGenericTypeDefinition() : newest;
        return (interfaces.GetGrainInterfaceType(definition), VersionOf(newest));
    }
}
