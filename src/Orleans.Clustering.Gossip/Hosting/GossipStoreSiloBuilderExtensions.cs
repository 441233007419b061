using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Clustering.Gossip;
using Orleans.LeaseProviders;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Storage;

namespace Orleans.Hosting;

/// <summary>
/// Stores reminders, stream subscriptions and leases in the silos themselves, without a database. All three share the cluster's
/// <see cref="GossipStore"/>. The silo must also call <c>AddGossip</c> or <c>UseGossipClustering</c>.
/// </summary>
public static class GossipStoreSiloBuilderExtensions
{
    /// <summary>
    /// Stores reminders in the silos. Set <see cref="TableOptions.DataDirectory"/>, so that reminders survive a shutdown of all silos. There is room
    /// for 250 000 reminders.
    /// </summary>
    /// <param name="builder">The silo builder.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder UseGossipReminders(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.AddReminders().Services;
        AddStore(services);
        ReminderProviderLookup.Register(services);
        services.AddSingleton<IReminderTable, GossipReminderTable>(); // the last registration wins, as with Orleans' own providers
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigurationValidator, SiloDirectoryValidator.OfReminders>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigurationValidator, ReplacedRemindersWarning>());
        return builder;
    }

    /// <summary>
    /// Adds a grain storage provider that keeps small, rarely written state in the silos. It is intended for <c>PubSubStore</c>, which holds stream
    /// subscriptions. Each state is limited to 1 MiB, and the whole store to 64 MiB, so keep the state of other grains in a database.
    /// </summary>
    /// <param name="builder">The silo builder.</param>
    /// <param name="name">The name of the storage, such as <c>PubSubStore</c>.</param>
    /// <returns>The silo builder.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="builder"/> or <paramref name="name"/> is null.</exception>
    /// <exception cref="ArgumentException"><paramref name="name"/> is empty.</exception>
    public static ISiloBuilder AddGossipGrainStorage(this ISiloBuilder builder, string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        AddStore(builder.Services);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigurationValidator, SiloDirectoryValidator.OfGrainStorage>());
        builder.Services.AddGrainStorage(name, static (services, storage) => ActivatorUtilities.CreateInstance<GossipGrainStorage>(services, storage));
        ProviderSection.GrainStorage(name).Use<GossipGrainStorageOptions>(
            builder.Services, builder.Configuration, name, GossipGrainStorageProviderBuilder.Bind);
        builder.Services.AddOptions<GossipGrainStorageOptions>(name).ValidateOnStart();
        builder.Services.TryAddEnumerable(ServiceDescriptor.Transient<
            IPostConfigureOptions<GossipGrainStorageOptions>, DefaultStorageProviderSerializerOptionsConfigurator<GossipGrainStorageOptions>>());
        return builder;
    }

    /// <inheritdoc cref="AddGossipGrainStorage(ISiloBuilder, string)"/>
    /// <param name="builder">The silo builder.</param>
    /// <param name="name">The name of the storage, such as <c>PubSubStore</c>.</param>
    /// <param name="configure">Sets the storage's options.</param>
    public static ISiloBuilder AddGossipGrainStorage(this ISiloBuilder builder, string name, Action<GossipGrainStorageOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        builder.AddGossipGrainStorage(name).Services.Configure(name, configure);
        return builder;
    }

    /// <inheritdoc cref="AddGossipGrainStorage(ISiloBuilder, string)"/>
    /// <param name="builder">The silo builder.</param>
    /// <param name="name">The name of the storage, such as <c>PubSubStore</c>.</param>
    /// <param name="configure">Configures the storage's options, for example from injected services.</param>
    public static ISiloBuilder AddGossipGrainStorage(this ISiloBuilder builder, string name, Action<OptionsBuilder<GossipGrainStorageOptions>> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        configure(builder.AddGossipGrainStorage(name).Services.AddOptions<GossipGrainStorageOptions>(name));
        return builder;
    }

    /// <summary>
    /// Adds <see cref="AddGossipGrainStorage(ISiloBuilder, string)"/> as the storage of all grain state that names none. The whole store is limited to 64 MiB,
    /// and does not grow with more silos.
    /// </summary>
    /// <param name="builder">The silo builder.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder AddGossipGrainStorageAsDefault(this ISiloBuilder builder) =>
        builder.AddGossipGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME);

    /// <inheritdoc cref="AddGossipGrainStorageAsDefault(ISiloBuilder)"/>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Sets the storage's options.</param>
    public static ISiloBuilder AddGossipGrainStorageAsDefault(this ISiloBuilder builder, Action<GossipGrainStorageOptions> configure) =>
        builder.AddGossipGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <inheritdoc cref="AddGossipGrainStorageAsDefault(ISiloBuilder)"/>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Configures the storage's options, for example from injected services.</param>
    public static ISiloBuilder AddGossipGrainStorageAsDefault(this ISiloBuilder builder, Action<OptionsBuilder<GossipGrainStorageOptions>> configure) =>
        builder.AddGossipGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Adds a lease provider, which <c>LeaseBasedQueueBalancer</c> uses to distribute stream queues among silos.</summary>
    /// <param name="builder">The silo builder.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder UseGossipLeases(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddStore(builder.Services);
        builder.Services.AddSingleton<ILeaseProvider, GossipLeaseProvider>();
        return builder;
    }

    internal static void AddStore(IServiceCollection services)
    {
        services.TryAddSingleton<SiloStore>();

        // The store comes first, because it explains a missing node, which the logger needs too.
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, StoreStart>(
            static provider => new StoreStart(provider.GetRequiredService<SiloStore>(), provider.GetRequiredService<SafeLogger<StoreStart>>())));
    }
}
