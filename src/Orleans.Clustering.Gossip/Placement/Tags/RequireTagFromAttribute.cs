using Orleans.Metadata;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Places each grain of a class on a silo with the tag that a rule computes from the grain's key or the <see cref="RequestContext"/>. If no silo has that tag,
/// the call fails and names it.
/// </summary>
/// <typeparam name="TRule">The rule, which can be the grain class itself.</typeparam>
[AttributeUsage(AttributeTargets.Class)]
public sealed class RequireTagFromAttribute<TRule> : Attribute, IGrainPropertiesProviderAttribute
    where TRule : IGrainTagRule
{
    /// <inheritdoc/>
    void IGrainPropertiesProviderAttribute.Populate(
        IServiceProvider services, Type grainClass, GrainType grainType, Dictionary<string, string> properties) =>
        properties.TryAdd(TagRules.Property, TagRules.NameOf(typeof(TRule))); // the rule of a class comes before that of its base class
}
