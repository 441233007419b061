using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>Says which reminder provider a silo uses, without creating any. Ask it only after the container is built.</summary>
internal sealed class ReminderProviderLookup(IServiceCollection services)
{
    /// <summary>The metadata key of a silo's <see cref="ReminderHome"/>. Silos without reminders lack it.</summary>
    private const string HomeKey = "orleans.reminders";

    /// <summary>Whether the provider that was registered last, which Orleans uses, is that of this package.</summary>
    public bool IsOurs => Providers.LastOrDefault()?.ImplementationType == typeof(GossipReminderTable);

    /// <summary>The last provider of another package, if any.</summary>
    public ServiceDescriptor? Other => Providers.LastOrDefault(static provider => provider.ImplementationType != typeof(GossipReminderTable));

    private IEnumerable<ServiceDescriptor> Providers =>
        services.Where(static service => !service.IsKeyedService && service.ServiceType == typeof(IReminderTable));

    public static void Register(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(ReminderProviderLookup)))
        {
            return;
        }

        var choice = new ReminderProviderLookup(services);
        services.AddSingleton(choice);
        services.PostConfigure<GossipClusteringOptions>(choice.Announce);
    }

    /// <summary>Whether a silo has announced that it keeps its reminders in another place.</summary>
    public static bool UsesOtherThan(ReminderHome home, global::Gossip.ClusterMember silo) =>
        silo.Metadata.TryGetValue(HomeKey, out var announced) && announced != home.ToString();

    private void Announce(GossipClusteringOptions options)
    {
        if (IsOurs)
        {
            options.Metadata[HomeKey] = nameof(ReminderHome.GossipStore);
        }
        else if (Other is not null)
        {
            options.Metadata[HomeKey] = nameof(ReminderHome.Database);
        }
    }
}
