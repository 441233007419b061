using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Metadata;

namespace Orleans.Clustering.Gossip;

/// <inheritdoc cref="IGrainTagRule.TagOf"/>
internal delegate string? TagRule(GrainId grain, IReadOnlyDictionary<string, object> requestContext);

/// <summary>Finds the <see cref="IGrainTagRule"/> of a grain type, also if only other silos have its class. Thread-safe.</summary>
internal sealed partial class TagRules(IServiceProvider services, ILogger<TagRules> logger)
{
    /// <summary>The grain property with the name of the rule's type. Silos that do not know it ignore it.</summary>
    public const string Property = "gossip.tag-rule";

    private readonly ConcurrentDictionary<GrainType, Found> _byType = new();

    /// <summary>Resolved late, because Orleans creates the users of this class while it builds that provider.</summary>
    private IClusterManifestProvider Manifests => field ??= services.GetRequiredService<IClusterManifestProvider>();

    public static string NameOf(Type rule) => $"{rule.FullName}, {rule.Assembly.GetName().Name}";

    public TagRule? Find(GrainType type)
    {
        var version = Manifests.Current.Version;
        if (!_byType.TryGetValue(type, out var found) || found.Version != version)
        {
            found = new Found(version, FindName(type) is { } name ? Load(name, type) : null);
            _byType[type] = found;
        }

        return found.Rule;
    }

    [LoggerMessage(81, LogLevel.Warning, "This silo places grains of type {GrainType} without their tags, because it lacks the rule {Rule}. They move after "
        + "their first call. Unless a rolling update is under way, put the rule into an assembly that all silos have.")]
    private static partial void LogMissing(ILogger logger, GrainType grainType, string rule);

    private string? FindName(GrainType type)
    {
        var key = GenericGrainType.TryParse(type, out var generic) ? generic.GetUnconstructedGrainType().GrainType : type;
        var manifests = Manifests.Current.AllGrainManifests.Prepend(Manifests.LocalGrainManifest);
        var properties = manifests.Select(manifest => manifest.Grains.GetValueOrDefault(key)).FirstOrDefault(static found => found is not null);
        return properties?.Properties.GetValueOrDefault(Property);
    }

    private TagRule? Load(string name, GrainType type)
    {
        if (Type.GetType(name, throwOnError: false) is not { } rule || !rule.IsAssignableTo(typeof(IGrainTagRule)))
        {
            LogMissing(logger, type, name);
            return null;
        }

        return typeof(Caller<>).MakeGenericType(rule).GetMethod(nameof(Caller<>.TagOf), BindingFlags.Public | BindingFlags.Static)!.CreateDelegate<TagRule>();
    }

    private static class Caller<TRule>
        where TRule : IGrainTagRule
    {
        public static string? TagOf(GrainId grain, IReadOnlyDictionary<string, object> requestContext) => TRule.TagOf(grain, requestContext);
    }

    private sealed record Found(MajorMinorVersion Version, TagRule? Rule);
}
