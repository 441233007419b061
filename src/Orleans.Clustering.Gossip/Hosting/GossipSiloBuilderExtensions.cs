using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Clustering.Gossip;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Orleans.Placement;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace Orleans.Hosting;

/// <summary>Makes silos members of a gossip cluster, beside their clustering provider or in its place.</summary>
public static class GossipSiloBuilderExtensions
{
    /// <summary>
    /// Adds tags, metadata, messages and the quick detection of dead silos to a silo with any clustering provider. It registers no membership table, and can be
    /// rolled out one silo at a time. Options are read from the configuration section <c>Gossip</c>.
    /// </summary>
    /// <remarks>
    /// The gossip node finds the other silos through Orleans. It listens at the silo's address, 400 ports above the silo port, with TCP and UDP. Unless that
    /// address is loopback, it needs <see cref="GossipOptions.EncryptionKeys"/>. The store and locks also need <see cref="TableOptions.InitialNodes"/>.
    /// </remarks>
    /// <param name="builder">The silo builder.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder AddGossip(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        TableChoice.Of(AddNode(builder).Services).IsImplied = false;
        return builder;
    }

    private static ISiloBuilder AddNode(ISiloBuilder builder)
    {
        var services = builder.Services;
        services.AddGossipClustering(builder.Configuration);
        if (services.Any(static service => service.ServiceType == typeof(SiloNode)))
        {
            return builder;
        }

        services.AddGossipNode(
            static (provider, cancellationToken) => provider.GetRequiredService<SiloNode>().StartAsync(cancellationToken),
            static async (provider, cancellationToken) =>
            {
                var nodeToken = provider.GetRequiredService<NodeStop>().GetNodeToken(cancellationToken);
                await provider.GetRequiredService<Silo>().StopAsync(cancellationToken).ConfigureAwait(false);
                await provider.GetRequiredService<GossipNode>().StopAsync(nodeToken).ConfigureAwait(false); // the web server waits for its links
            });
        services.AddSingleton<SiloNode>().AddSingleton<SiloSeeds>().AddSingleton<SplitGuard>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(static provider => provider.GetRequiredService<SiloNode>());
        services.AddSingleton<IHealthCheckParticipant>(static provider => provider.GetRequiredService<SiloNode>());
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, MembershipFeed>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, SiloNameNotice>();
        ReminderChoice.Register(services);
        services.AddSingleton<ReminderTables>();
        services.AddSingleton<VoteWriter>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, DeathReporter>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, DebuggerWatch>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, TableWatch>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, DeathNoticeWatch>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, MajorityWatch>();
        services.AddSingleton<SplitWatch>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(static provider => provider.GetRequiredService<SplitWatch>());
        services.AddSingleton<SiloHealthCheck>(); // it keeps state between runs
        services.AddHealthChecks().AddCheck<SiloHealthCheck>(SiloHealthCheck.Name, tags: [SiloHealthCheck.Tag]);
        services.AddSingleton<IConfigurationValidator, SiloClusteringValidator>();
        services.Insert(
            0, ServiceDescriptor.Singleton<IConfigureOptions<ClusterMembershipOptions>>(
                new ConfigureOptions<ClusterMembershipOptions>(options => ShortenHeartbeatInterval(options, services)))); // first: the user's value wins

        // These are inserted first, so that they run before Orleans picks one of the machine's addresses, and before the user's own PostConfigure.
        services.AddSingleton<SharedAddress>();
        services.Insert(
            0, ServiceDescriptor.Singleton<IPostConfigureOptions<EndpointOptions>>(static provider => provider.GetRequiredService<SharedAddress>()));
        services.Insert(0, ServiceDescriptor.Singleton<IPostConfigureOptions<EndpointOptions>, LoopbackEndpoints>());
        services.AddSingleton<KubernetesPod>();
        services.Insert(
            0, ServiceDescriptor.Singleton<IPostConfigureOptions<EndpointOptions>>(static provider => provider.GetRequiredService<KubernetesPod>()));
        services.AddSingleton<IPostConfigureOptions<GossipClusteringOptions>>(static provider => provider.GetRequiredService<KubernetesPod>());
        services.PostConfigure<GossipClusteringOptions>(options => KeepVersionsRising(options, services));
        services.AddPlacementFilter<RequireTagStrategy, RequireTagDirector>(ServiceLifetime.Transient); // each grain class has its own tags
        services.AddSingleton<IConfigureGrainContextProvider, IgnoredRuleWarning>();
        return GossipProviderBuilder.UsesLeases(builder.Configuration) ? builder.UseGossipLeases() : builder;
    }

    /// <inheritdoc cref="AddGossip(ISiloBuilder)"/>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Sets options in code, which override all configuration.</param>
    public static ISiloBuilder AddGossip(this ISiloBuilder builder, Action<GossipClusteringOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        builder.AddGossip().Services.Configure(configure);
        return builder;
    }

    /// <inheritdoc cref="AddGossip(ISiloBuilder)"/>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Configures the options, for example from injected services.</param>
    public static ISiloBuilder AddGossip(this ISiloBuilder builder, Action<OptionsBuilder<GossipClusteringOptions>> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        configure(builder.AddGossip().Services.AddOptions<GossipClusteringOptions>());
        return builder;
    }

    /// <summary>
    /// Configures the silo to find other silos by gossip, and to keep the membership table in the silos themselves. With the default options, only silos on the
    /// same machine find each other, which suits development. The gossip node starts and stops with the silo. <see cref="GossipNode"/>,
    /// <see cref="GossipMessaging"/> and <see cref="GossipSilos"/> can be injected.
    /// </summary>
    /// <remarks>This is <see cref="AddGossip(ISiloBuilder)"/> plus the table. The silo does not start while a replaced provider lists living silos.</remarks>
    /// <param name="builder">The silo builder.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder UseGossipClustering(this ISiloBuilder builder)
    {
        TableChoice.Of(builder.AddGossip().Services).AddOurs<IMembershipTable, GossipMembershipTable>(isRequested: true);
        return builder;
    }

    /// <inheritdoc cref="UseGossipClustering(ISiloBuilder)"/>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Sets options in code, which override all configuration.</param>
    public static ISiloBuilder UseGossipClustering(this ISiloBuilder builder, Action<GossipClusteringOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        builder.UseGossipClustering().Services.Configure(configure);
        return builder;
    }

    /// <inheritdoc cref="UseGossipClustering(ISiloBuilder)"/>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Configures the options, for example from injected services.</param>
    public static ISiloBuilder UseGossipClustering(this ISiloBuilder builder, Action<OptionsBuilder<GossipClusteringOptions>> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        configure(builder.UseGossipClustering().Services.AddOptions<GossipClusteringOptions>());
        return builder;
    }

    /// <summary>
    /// Adds tags to this silo, and copies them to Orleans' silo metadata. Each tag becomes a key <c>tag:name</c> with the value <c>true</c>. The
    /// entries of the configuration section <c>Orleans:Metadata</c> are included as well. Do not also call <c>UseSiloMetadata</c>: this method calls it, and it
    /// can be called only once. It adds gossip as <see cref="AddGossip(ISiloBuilder)"/> does, and a cluster keeps the membership table that it runs on.
    /// </summary>
    /// <remarks>Later changes to the tags show up only in <see cref="GossipSilos"/>, because Orleans' silo metadata is fixed at startup.</remarks>
    /// <param name="builder">The silo builder.</param>
    /// <param name="tags">The tags.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder UseGossipTagsAsSiloMetadata(this ISiloBuilder builder, params string[] tags)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(tags);
        var metadata = builder.Configuration.GetSection("Orleans:Metadata").GetChildren()
            .Where(static item => item.Value is not null)
            .ToDictionary(static item => item.Key, static item => item.Value!, StringComparer.Ordinal);
        foreach (var tag in tags)
        {
            metadata[TagPrefix + tag] = "true";
        }

        builder.UseSiloMetadata(metadata);
        if (!builder.Services.Any(static service => service.ServiceType == typeof(SiloNode)))
        {
            ImpliedGossip.Register(AddNode(builder).Services);
        }

        return builder.Configure<GossipClusteringOptions>(options =>
        {
            foreach (var tag in tags)
            {
                options.Tags.Add(tag);
            }
        });
    }

    private const string TagPrefix = "tag:";

    /// <summary>
    /// A grain directory may outlive all silos. Orleans then takes an entry for outdated only if the table's version has passed that of the entry.
    /// </summary>
    private static void KeepVersionsRising(GossipClusteringOptions options, IServiceCollection services)
    {
        if (options.Table is { VersionFloor: TableVersionFloor.None } table && services.Any(static service => service.ServiceType == typeof(IGrainDirectory)))
        {
            table.VersionFloor = TableVersionFloor.Clock;
        }
    }

    /// <summary>
    /// Shortens the heartbeat interval, so that a cluster recovers sooner from a power failure. After such a failure, pods restart at new addresses, while the
    /// table still lists the old silos as active. A new silo cannot join until those silos are declared dead, which takes three missed heartbeats. With
    /// Orleans' default interval of 30 s, that is about 100 s. Heartbeats are cheap with this provider.
    /// </summary>
    private static void ShortenHeartbeatInterval(ClusterMembershipOptions options, IServiceCollection services)
    {
        if (TableChoice.Of(services).IsOurs)
        {
            options.IAmAliveTablePublishTimeout = GossipMembershipTable.HeartbeatInterval;
        }
    }
}
