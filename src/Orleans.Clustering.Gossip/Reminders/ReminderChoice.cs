using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>Says which reminder provider a silo uses, without creating any. Ask it only after the container is built.</summary>
internal sealed class ReminderChoice(IServiceCollection services)
{
    /// <summary>A silo has this metadata key while it keeps its reminders in the store.</summary>
    public const string InStoreKey = "orleans.reminders";

    /// <summary>Whether the provider that was registered last, which Orleans uses, is that of this package.</summary>
    public bool IsOurs => Providers.LastOrDefault()?.ImplementationType == typeof(GossipReminderTable);

    /// <summary>The last provider of another package, if any.</summary>
    public ServiceDescriptor? Other => Providers.LastOrDefault(static provider => provider.ImplementationType != typeof(GossipReminderTable));

    private IEnumerable<ServiceDescriptor> Providers =>
        services.Where(static service => !service.IsKeyedService && service.ServiceType == typeof(IReminderTable));

    public static void Register(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(ReminderChoice)))
        {
            return;
        }

        var choice = new ReminderChoice(services);
        services.AddSingleton(choice);
        services.PostConfigure<GossipClusteringOptions>(choice.Announce);
    }

    private void Announce(GossipClusteringOptions options)
    {
        if (IsOurs)
        {
            options.Metadata[InStoreKey] = "store";
        }
    }
}
