using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Metadata;

namespace Orleans.Clustering.Gossip;

/// <summary>Warns at the first activation of a class whose tag rule this silo ignores. A refusal would fail calls while the feature is rolled out.</summary>
internal sealed partial class IgnoredRuleWarning(IServiceProvider services, ILogger<IgnoredRuleWarning> logger) : IConfigureGrainContextProvider
{
    public bool TryGetConfigurator(GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        if (properties.Properties.ContainsKey(TagRules.Property) && services.GetService<TagRules>() is null)
        {
            LogIgnored(grainType);
        }

        configurator = null;
        return false;
    }

    [LoggerMessage(80, LogLevel.Warning, "This silo ignores the [RequireTagFrom] of the grain type {GrainType}. Call silo.AddGossipPlacement().")]
    private partial void LogIgnored(GrainType grainType);
}
