using Gossip;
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
    /// Configures the client to find the silos' gateways through the gossip cluster. The client is not a member (see
    /// <see cref="GossipOptions.Client"/>): it only makes outbound connections, so silos need not be able to reach it. Its gossip node starts when
    /// Orleans first looks for gateways. <see cref="GossipNode"/>, <see cref="GossipMessaging"/> and <see cref="GossipSilos"/> can be injected.
    /// </summary>
    /// <remarks>With the cluster's cache or SignalR backplane, the node is a member that never votes. Other members must then be able to reach it.</remarks>
    /// <param name="builder">The client builder.</param>
    /// <returns>The client builder.</returns>
    public static IClientBuilder UseGossipClustering(this IClientBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        services.AddGossipClustering(builder.Configuration);
        if (services.Any(static service => service.ServiceType == typeof(GossipGatewayListProvider)))
        {
            return builder;
        }

        // First, so that the user's own value wins.
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<GatewayOptions>>(new ConfigureOptions<GatewayOptions>(ShortenGatewayRefreshPeriod)));
        services.AddGossipNode(
            static (provider, cancellationToken) => provider.GetRequiredService<GossipGatewayListProvider>().StartNodeAsync(cancellationToken),
            static (provider, cancellationToken) => provider.GetRequiredService<GossipNode>().StopAsync(cancellationToken));
        services.AddSingleton<GossipGatewayListProvider>();
        services.AddSingleton<IGatewayListProvider>(static provider => provider.GetRequiredService<GossipGatewayListProvider>());
        services.AddSingleton<ILifecycleParticipant<IClusterClientLifecycle>>(static provider => provider.GetRequiredService<GossipGatewayListProvider>());
        services.AddOptions<GossipClusteringOptions>().PostConfigure<IEnumerable<GossipApplicationPart>>(ChooseRole);
        services.AddSingleton<IConfigurationValidator, ClusteringOptionsValidator>();
        return builder;
    }

    /// <inheritdoc cref="UseGossipClustering(IClientBuilder)"/>
    /// <param name="builder">The client builder.</param>
    /// <param name="configure">Sets options in code, which override all configuration.</param>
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

    private static void ChooseRole(GossipClusteringOptions options, IEnumerable<GossipApplicationPart> parts)
    {
        (options.ClientSeedsMustResolve, options.SeedsMustResolve) = (options.SeedsMustResolve, false);
        var table = options.Table ??= new TableOptions();
        options.Client |= !parts.Any(static part => part.NeedsMember);
        if (!options.Client)
        {
            // Clients often share the configuration of the silos, and must take neither their seats nor their directories.
            (table.Votes, table.DataDirectory, table.Founding, table.Expect, table.ExpectOf) = (false, null, TableFounding.Never, 0, 0);
            options.Metadata[IMessageHost.PausedKey] = "starting"; // until HandlerLifecycle deletes it
        }
    }

    /// <summary>
    /// Shortens the refresh period of the gateway list. With Orleans' default of one minute, a rolling restart could replace every gateway that a client knows
    /// before its next refresh. Reading the membership table this often is cheap.
    /// </summary>
    private static void ShortenGatewayRefreshPeriod(GatewayOptions options) => options.GatewayListRefreshPeriod = TimeSpan.FromSeconds(2);
}
