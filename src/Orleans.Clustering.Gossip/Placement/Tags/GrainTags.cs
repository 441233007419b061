using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Knows the tags that grains require. A tag from the key is computed whenever it is needed. An activation keeps a tag from the
/// <see cref="RequestContext"/> and takes it along, because a migration lacks the context of the first call. Thread-safe.
/// </summary>
internal sealed class GrainTags(TagRules rules) : IConfigureGrainContextProvider, IConfigureGrainContext
{
    private readonly ConcurrentDictionary<Type, string[]> _ofClasses = new();
    private readonly ConcurrentDictionary<GrainType, bool> _typesThatReadContext = new();

    /// <summary>Gets the tag for the placement of a new grain, or null. An exception of the rule fails the call.</summary>
    public string? ComputeFor(PlacementTarget target)
    {
        if (rules.Find(target.GrainIdentity.Type) is not { } rule)
        {
            return null;
        }

        IReadOnlyDictionary<string, object>? context = target.RequestContextData;
        return rule(target.GrainIdentity, context ?? ImmutableDictionary<string, object>.Empty);
    }

    /// <summary>Gets the tags that a grain of this silo requires: those of <see cref="RequireTagAttribute"/>, and the computed one.</summary>
    public string[] RequiredBy(IGrainContext grain)
    {
        var declared = grain.GrainInstance is { } instance ? _ofClasses.GetOrAdd(instance.GetType(), ReadAttributes) : [];
        return FindComputed(grain) is { } computed ? [.. declared, computed] : declared;
    }

    public bool TryGetConfigurator(GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        configurator = rules.Find(grainType) is null ? null : this;
        return configurator is not null;
    }

    /// <summary>Gets the computed tag of a grain of this silo, or null.</summary>
    public string? FindComputed(IGrainContext grain)
    {
        if (rules.Find(grain.GrainId.Type) is not { } rule)
        {
            return null;
        }

        if (FindKept(grain) is { } kept)
        {
            return kept.Tag;
        }

        return RequestContextProbe.TryComputeFromKey(rule, grain.GrainId, out var tag) ? tag : null;
    }

    /// <summary>
    /// The grain's constructor may be running on another thread. <c>SetComponent</c> and <c>AddMigrationParticipant</c> are safe then, but a subscription to
    /// the lifecycle is not.
    /// </summary>
    public void Configure(IGrainContext context)
    {
        if (NeedsContext(context.GrainId) && context.GetComponent<PlacementStrategy>() is { IsUsingGrainDirectory: true })
        {
            var kept = new KeptTag();
            context.SetComponent(kept);
            context.ObservableLifecycle.AddMigrationParticipant(kept);
        }
    }

    /// <summary>
    /// Gets the tags that a new activation requires, by the <see cref="RequestContext"/> of its first call. An exception of the rule fails that call.
    /// </summary>
    public string[] RequiredByNew(IGrainContext grain)
    {
        if (FindKept(grain) is { } kept)
        {
            kept.Tag = rules.Find(grain.GrainId.Type)?.Invoke(grain.GrainId, RequestContext.Entries.ToDictionary(StringComparer.Ordinal));
        }

        return RequiredBy(grain);
    }

    private static string[] ReadAttributes(Type grainClass) =>
        [.. grainClass.GetCustomAttributes<RequireTagAttribute>(inherit: true).Select(static attribute => attribute.Tag)];

    private KeptTag? FindKept(IGrainContext grain) => _typesThatReadContext.ContainsKey(grain.GrainId.Type) ? grain.GetComponent<KeptTag>() : null;

    /// <summary>
    /// Whether a grain's tag rule reads the request context. Only such grains keep their tag, because that makes each activation more expensive.
    /// </summary>
    private bool NeedsContext(GrainId grain)
    {
        if (_typesThatReadContext.ContainsKey(grain.Type))
        {
            return true;
        }

        if (rules.Find(grain.Type) is not { } rule || RequestContextProbe.TryComputeFromKey(rule, grain, out _))
        {
            return false;
        }

        _typesThatReadContext[grain.Type] = true; // the rule may throw for an empty context, which is slow
        return true;
    }

    private sealed class KeptTag : IGrainMigrationParticipant
    {
        /// <summary>The key of the tag in the migration context. An empty text means no tag.</summary>
        private const string Key = "gossip.tag";

        public string? Tag { get; set; }

        public void OnDehydrate(IDehydrationContext dehydrationContext) => dehydrationContext.TryAddValue(Key, Tag ?? "");

        public void OnRehydrate(IRehydrationContext rehydrationContext)
        {
            rehydrationContext.TryGetValue(Key, out string? tag);
            Tag = tag is "" ? null : tag;
        }
    }
}
