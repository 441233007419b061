using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Clustering.Gossip;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Orleans.Hosting;

/// <summary>Connects Orleans clients to silos through a gossip cluster.</summary>
public static class GossipClientBuilderExtensions
{
    /// <summary>
    /// Lets a client with any clustering provider send and handle messages, and see the silos' tags and metadata. The silos must call <c>AddGossip</c> too. The
    /// client finds them through Orleans, and only makes outbound connections. Options are read from the configuration section <c>Gossip</c>.
    /// </summary>
    /// <param name="builder">The client builder.</param>
    /// <returns>The client builder.</returns>
    public static IClientBuilder AddGossip(this IClientBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        services.AddGossipClustering(builder.Configuration);
        if (services.Any(static service => service.ServiceType == typeof(ClientNode)))
        {
            return builder;
        }

        services.AddGossipNode(
            static (provider, cancellationToken) => provider.GetRequiredService<ClientNode>().StartAsync(cancellationToken),
            static (provider, cancellationToken) => provider.GetRequiredService<GossipNode>().StopAsync(cancellationToken));
        services.AddSingleton<ClientNode>().AddSingleton<ClientStartup>().AddSingleton<ClientMembership>().AddSingleton<MembershipFetcher>();
        services.AddSingleton<GatewayMonitor>();
        services.Insert(0, Default<TypeManagementOptions>(ShortenTypeMapRefreshInterval));
        services.AddSingleton<ILifecycleParticipant<IClusterClientLifecycle>>(static provider => provider.GetRequiredService<ClientNode>());
        services.AddOptions<GossipClusteringOptions>().PostConfigure<IEnumerable<GossipApplicationPart>, TableMode>(ChooseRole);
        services.AddSingleton<IConfigurationValidator, ClusteringOptionsValidator>();
        return builder;
    }

    /// <inheritdoc cref="AddGossip(IClientBuilder)"/>
    /// <param name="builder">The client builder.</param>
    /// <param name="configure">Sets options in code, which override configuration. Lists, such as the keys, keep their configured entries first.</param>
    public static IClientBuilder AddGossip(this IClientBuilder builder, Action<GossipClusteringOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        builder.AddGossip().Services.Configure(configure);
        return builder;
    }

    /// <inheritdoc cref="AddGossip(IClientBuilder)"/>
    /// <param name="builder">The client builder.</param>
    /// <param name="configure">Configures the options, for example from injected services.</param>
    public static IClientBuilder AddGossip(this IClientBuilder builder, Action<OptionsBuilder<GossipClusteringOptions>> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        configure(builder.AddGossip().Services.AddOptions<GossipClusteringOptions>());
        return builder;
    }

    /// <summary>
    /// Configures the client to find the silos' gateways through the gossip cluster. The client is not a member (see
    /// <see cref="GossipOptions.Client"/>): it only makes outbound connections, so silos need not be able to reach it. Its gossip node starts when
    /// Orleans first looks for gateways. <see cref="GossipNode"/>, <see cref="GossipMessaging"/> and <see cref="GossipSilos"/> can be injected.
    /// </summary>
    /// <remarks>With the cluster's cache or SignalR backplane, the node is a member that never votes. Other members must then be able to reach it.</remarks>
    /// <param name="builder">The client builder.</param>
    /// <returns>The client builder.</returns>
    public static IClientBuilder UseGossipClustering(this IClientBuilder builder)
    {
        var services = builder.AddGossip().Services;
        ProviderChoice.Of(services).AddOurs<IGatewayListProvider, GossipGatewayListProvider>(isRequested: true);
        services.Insert(0, Default<GatewayOptions>(ShortenGatewayRefreshPeriod));
        return builder;
    }

    /// <inheritdoc cref="UseGossipClustering(IClientBuilder)"/>
    /// <param name="builder">The client builder.</param>
    /// <param name="configure">Sets options in code, which override configuration. Lists, such as the keys, keep their configured entries first.</param>
    public static IClientBuilder UseGossipClustering(this IClientBuilder builder, Action<GossipClusteringOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        builder.UseGossipClustering().Services.Configure(configure);
        return builder;
    }

    /// <inheritdoc cref="UseGossipClustering(IClientBuilder)"/>
    /// <param name="builder">The client builder.</param>
    /// <param name="configure">Configures the options, for example from injected services.</param>
    public static IClientBuilder UseGossipClustering(this IClientBuilder builder, Action<OptionsBuilder<GossipClusteringOptions>> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        configure(builder.UseGossipClustering().Services.AddOptions<GossipClusteringOptions>());
        return builder;
    }

    /// <summary>Insert it first, so that the user's own value wins.</summary>
    private static ServiceDescriptor Default<TOptions>(Action<TOptions> configure)
        where TOptions : class => ServiceDescriptor.Singleton<IConfigureOptions<TOptions>>(new ConfigureOptions<TOptions>(configure));

    /// <summary>With Orleans' default, a client cannot call the grains of a new kind of silo for a minute. A gateway answers from its memory.</summary>
    private static void ShortenTypeMapRefreshInterval(TypeManagementOptions options) => options.TypeMapRefreshInterval = TimeSpan.FromSeconds(4);

    private static void ChooseRole(GossipClusteringOptions options, IEnumerable<GossipApplicationPart> parts, TableMode mode)
    {
        options.ClientSeedsMustResolve = options.SeedsMustResolve;
        options.SeedsMustResolve = false;
        options.Table ??= mode.IsExternal ? null : new TableOptions();
        options.Client |= !parts.Any(static part => part.NeedsMember);
        if (!options.Client)
        {
            options.Metadata[SiloMetadata.PausedKey] = SiloMetadata.Starting; // until HandlerLifecycle deletes it
        }

        if (options is { Client: false, Table: { } table })
        {
            // Clients often share the configuration of the silos, but must neither vote nor take a silo's data directory.
            table.Votes = false;
            table.DataDirectory = null;
            table.Founding = TableFounding.Never;
        }
    }

    /// <summary>
    /// Shortens the refresh period of the gateway list. With Orleans' default of one minute, a rolling restart could replace every gateway that a client knows
    /// before its next refresh. A refresh reads the table only if gossip shows a change.
    /// </summary>
    private static void ShortenGatewayRefreshPeriod(GatewayOptions options) => options.GatewayListRefreshPeriod = TimeSpan.FromSeconds(1);
}
