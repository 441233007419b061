using System.Reflection;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Providers;

namespace Orleans.Clustering.Gossip;

/// <summary>Holds the shapes of a silo's types in Orleans' manifest, which has properties only for grain classes and interfaces.</summary>
[GrainInterfaceType(ShapePublisher.Shapes)]
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1040", Justification = "Only its entry in the manifest is needed.")]
internal interface IStateShapes;

/// <summary>
/// Writes into this silo's manifest which states it can take. Orleans spreads manifests itself, also while gossip is blocked. <see cref="SiloManifests"/>
/// reads them.
/// </summary>
internal sealed partial class ShapePublisher(IServiceProvider services, SafeLogger<ShapePublisher> logger)
    : IGrainPropertiesProvider, IGrainInterfacePropertiesProvider
{
    /// <summary>The id of <see cref="IStateShapes"/>, and its property with all shapes in a row.</summary>
    public const string Shapes = "gossip.shapes";

    /// <summary>The property of a grain class with a hash of its states, and of whether it has code for its activation.</summary>
    public const string Signature = "gossip.signature";

    public static void Register(IServiceCollection services)
    {
        services.AddSingleton(static provider =>
            new TypeShapes(provider.GetRequiredService<IOptions<Serialization.Configuration.TypeManifestOptions>>().Value));
        services.AddSingleton<IGrainPropertiesProvider, ShapePublisher>().AddSingleton<IGrainInterfacePropertiesProvider, ShapePublisher>();
        services.PostConfigure<GrainTypeOptions>(static options => options.Interfaces.Add(typeof(IStateShapes)));
    }

    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties) =>
        TryAdd(properties, Signature, grainClass, () => ComputeSignature(grainClass));

    public void Populate(Type interfaceType, GrainInterfaceType grainInterfaceType, Dictionary<string, string> properties)
    {
        if (interfaceType == typeof(IStateShapes))
        {
            TryAdd(properties, Shapes, interfaceType, ListShapes);
        }
    }

    private static string ComputeSignature(Type grainClass)
    {
        List<string> parts = [$"{!GrainClassInspector.HasActivationCode(grainClass)}"];
        parts.Add(
            $"{GrainClassInspector.InheritedStateOf(grainClass)} in {grainClass.GetCustomAttribute<StorageProviderAttribute>(inherit: true)?.ProviderName}");
        foreach (var parameter in GrainClassInspector.ParametersOf(grainClass).Where(GrainClassInspector.IsPersistentState))
        {
            var place = parameter.GetCustomAttribute<PersistentStateAttribute>()!;
            parts.Add($"{parameter.ParameterType} as {place.StateName} in {place.StorageName}");
        }

        return TypeShapes.Hash(string.Join(';', parts));
    }

    /// <summary>A state may have a serializer that Orleans' list lacks, such as its codec for JSON.</summary>
    private static IEnumerable<Type> StatesOf(Type grainClass)
    {
        var facets =
            GrainClassInspector.ParametersOf(grainClass).Where(GrainClassInspector.IsPersistentState).Select(static parameter => parameter.ParameterType);
        return facets.Append(GrainClassInspector.InheritedStateOf(grainClass) ?? typeof(object));
    }

    private string ListShapes()
    {
        var classes = services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes;
        return string.Concat(services.GetRequiredService<TypeShapes>().ListAll(classes.SelectMany(StatesOf)));
    }

    /// <summary>Without the property, other silos deactivate their grains and send none here. That must not keep this silo from starting.</summary>
    private void TryAdd(Dictionary<string, string> properties, string key, Type subject, Func<string> compute)
    {
        try
        {
            properties[key] = compute();
        }
        catch (Exception e)
        {
            LogFailed(subject, e);
        }
    }

    [LoggerMessage(92, LogLevel.Warning, "This silo could not describe {Subject}, so drains of other silos may deactivate grains that could migrate here. "
        + "Check that it has all assemblies that its grains and their states use.")]
    private partial void LogFailed(Type subject, Exception error);
}
