using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Gives Orleans its placement directors, each behind the <see cref="SiloPlacer"/>. A placement filter would appear in the manifest that all silos share, and a
/// silo without that filter would then fail each placement. This changes nothing that another silo sees.
/// </summary>
internal sealed class PlacementDirectorDecorators(IServiceProvider services) : IKeyedServiceProvider
{
    private readonly ConcurrentDictionary<object, Director> _byStrategy = new();

    public object? GetService(Type serviceType) => services.GetService(serviceType);

    public object? GetKeyedService(Type serviceType, object? serviceKey) => ((IKeyedServiceProvider)services).GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) => serviceType == typeof(IPlacementDirector) && serviceKey is not null
        ? _byStrategy.GetOrAdd(serviceKey, CreateDirector, services)
        : services.GetRequiredKeyedService(serviceType, serviceKey);

    private static Director CreateDirector(object strategy, IServiceProvider services) =>
        new(services.GetRequiredKeyedService<IPlacementDirector>(strategy), services.GetRequiredService<SiloPlacer>());

    private sealed class Director(IPlacementDirector inner, SiloPlacer placer) : IPlacementDirector
    {
        public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
            placer.PlaceAsync(inner, strategy, target, context);
    }
}
