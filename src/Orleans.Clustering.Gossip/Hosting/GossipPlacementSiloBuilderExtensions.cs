using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Clustering.Gossip;

namespace Orleans.Hosting;

/// <summary>Turns on cordons, drains, and tags that grains compute.</summary>
public static class GossipPlacementSiloBuilderExtensions
{
    /// <summary>
    /// Lets this silo be cordoned and drained (see <see cref="GossipSilos"/>), and move its grains. The silo must also call <c>AddGossip</c> or
    /// <c>UseGossipClustering</c>. A rolling update can add or remove this call.
    /// </summary>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Sets the options, or null for the defaults.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder AddGossipPlacement(this ISiloBuilder builder, Action<GossipPlacementOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        if (configure is not null)
        {
            services.Configure(configure);
        }

        if (services.Any(static service => service.ServiceType == typeof(GrainMover)))
        {
            return builder;
        }

        services.TryAddSingleton(typeof(SafeLogger<>)); // so that a missing node gets its own error
        AddObservers(services);
        services.AddSingleton<GrainClasses>();
        services.AddSingleton<StateInspector>().AddSingleton<SiloManifests>();
        ShapePublisher.Register(services);
        AddressCaches.Register(services);
        services.AddSingleton(static provider => new MoveRateLimiter(RequireRate(provider), TimeProvider.System));
        services.AddSingleton(Create<MigrationTargetSelector>).AddSingleton<MovePlanner>();
        services.AddSingleton(Create<AddressCacheInvalidator>).AddSingleton(Create<GrainMover>);
        services.AddSingleton(Create<StoppingSilos>).AddSingleton<DrainOnStop>().AddSingleton<CancelledStop>().AddSingleton<RepartitionerPause>();
        services.AddParticipant<SiloDrain>().AddParticipant<MisplacedGrains>().AddParticipant<SiloCommandHandler>();
        services.AddParticipant<StrayGrainMover>().AddParticipant<RebalancerPause>().AddParticipant<SiloShutdownPreparer>();
        services.AddHostedService(static provider => provider.GetRequiredService<SiloShutdownPreparer>());
        return builder;
    }

    /// <summary>Adds the services that follow each activation.</summary>
    private static void AddObservers(IServiceCollection services)
    {
        services.AddSingleton<LocalGrains>();
        services.AddSingleton<IActivationWorkingSetObserver>(static provider => provider.GetRequiredService<LocalGrains>());
        TrackingStateFactory.Register(services);

        // As the first filter, it also sees a call that waits in another one.
        services.Insert(0, ServiceDescriptor.Singleton<IIncomingGrainCallFilter, CallCounter>());
    }

    private static IServiceCollection AddParticipant<T>(this IServiceCollection services)
        where T : class, ILifecycleParticipant<ISiloLifecycle> =>
        services.AddSingleton(Create<T>).AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(static provider => provider.GetRequiredService<T>());

    /// <summary>Creates a service that needs the node. The container's own error would name an internal type, and no remedy.</summary>
    private static T Create<T>(IServiceProvider provider) => provider.GetService<GossipSilos>() is null
        ? throw new OrleansConfigurationException("AddGossipPlacement() needs a gossip node. Also call silo.AddGossip() or silo.UseGossipClustering().")
        : ActivatorUtilities.CreateInstance<T>(provider);

    private static int RequireRate(IServiceProvider provider)
    {
        var rate = provider.GetRequiredService<IOptions<GossipPlacementOptions>>().Value.MaxMovesPerSecond;
        return rate > 0 ? rate : throw new OrleansConfigurationException($"GossipPlacementOptions.MaxMovesPerSecond is {rate}. Set it to 1 or more.");
    }
}
