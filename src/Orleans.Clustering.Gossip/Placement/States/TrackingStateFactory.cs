using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>Records each <see cref="IPersistentState{TState}"/> with its grain, because Orleans does not list the states that it will migrate.</summary>
internal sealed class TrackingStateFactory(IPersistentStateFactory inner, LocalGrains grains) : IPersistentStateFactory
{
    /// <summary>Wraps the silo's factory. If a later registration replaces this one, <see cref="StateInspector"/> misses the states, and says so.</summary>
    public static void Register(IServiceCollection services)
    {
        if (services.LastOrDefault(static each => each.ServiceType == typeof(IPersistentStateFactory) && !each.IsKeyedService) is not { } registered)
        {
            return;
        }

        services.Add(ServiceDescriptor.Describe(typeof(IPersistentStateFactory), Wrap, registered.Lifetime));

        object Wrap(IServiceProvider provider)
        {
            var inner = registered.ImplementationInstance
                ?? registered.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, registered.ImplementationType!);
            return new TrackingStateFactory((IPersistentStateFactory)inner, provider.GetRequiredService<LocalGrains>());
        }
    }

    public IPersistentState<TState> Create<TState>(IGrainContext context, IPersistentStateConfiguration config)
    {
        var state = inner.Create<TState>(context, config);
        var grain = grains.FindOrAdd(context);
        grain.Facets = [.. grain.Facets, new InjectedPersistentState<TState>(state, config.StateName)];
        return state;
    }
}
