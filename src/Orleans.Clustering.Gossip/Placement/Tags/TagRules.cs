using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace Orleans.Clustering.Gossip;

/// <inheritdoc cref="IGrainTagRule.TagOf"/>
internal delegate string? TagRule(GrainId grain, IReadOnlyDictionary<string, object> requestContext);

/// <summary>Finds the <see cref="IGrainTagRule"/> of a grain type, also if only other silos have its class. Thread-safe.</summary>
internal sealed class TagRules(IServiceProvider services)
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
            found = new Found(version, FindName(type) is { } name ? Load(name) : null);
            _byType[type] = found;
        }

        return found.Rule;
    }

    /// <summary>Whether silos have different attributes for tags on a class, as in a rolling update that changes them.</summary>
    public bool IsChanging(GrainType type) => ListProperties(type).Select(DescribeTags).Distinct(StringComparer.Ordinal).Skip(1).Any();

    private static string DescribeTags(GrainProperties grain) => string.Join('\n', grain.Properties
        .Where(static property => property.Key == Property || property.Key.Contains(nameof(RequireTagStrategy), StringComparison.Ordinal))
        .OrderBy(static property => property.Key, StringComparer.Ordinal));

    private string? FindName(GrainType type) => ListProperties(type).FirstOrDefault()?.Properties.GetValueOrDefault(Property);

    /// <summary>Lists what the silos with a class say about it, this silo first.</summary>
    private IEnumerable<GrainProperties> ListProperties(GrainType type)
    {
        var key = GenericGrainType.TryParse(type, out var generic) ? generic.GetUnconstructedGrainType().GrainType : type;
        var manifests = Manifests.Current.AllGrainManifests.Prepend(Manifests.LocalGrainManifest);
        return manifests.Select(manifest => manifest.Grains.GetValueOrDefault(key)).OfType<GrainProperties>();
    }

    private static TagRule? Load(string name)
    {
        if (Type.GetType(name, throwOnError: false) is not { } rule || !rule.IsAssignableTo(typeof(IGrainTagRule)))
        {
            return null; // the silo that is chosen has the rule, and sends the grain on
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
