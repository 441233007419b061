using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Orleans.Runtime.Placement.Filtering;

namespace Orleans.Clustering.Gossip;

/// <summary>Finds the application's code that the silo's services attach to a grain class. Each method describes its first find, or returns null.</summary>
internal sealed class SiloServices(IServiceCollection registrations, IServiceProvider services)
{
    /// <summary>Such a service begins and ends with the activation, and may save when it is disposed.</summary>
    public string? FindScopedDependency(Type grainClass)
    {
        var injected = ClassParts.ParametersOf(grainClass).Where(static each => !ClassParts.IsFacet(each) && each.ParameterType != typeof(IGrainContext));
        var scoped = injected.FirstOrDefault(parameter => !IsSingleton(parameter));
        return scoped is null ? null : $"its parameter '{scoped.Name}' is no singleton, and so ends with the activation";
    }

    public string? FindHook(LocalGrain grain)
    {
        if (grain.Context.GetComponent<IGrainActivator>() is { } activator && !TypeOrigin.IsOrleans(activator.GetType()))
        {
            return $"{activator.GetType().Name} creates and disposes it";
        }

        var properties = services.GetRequiredService<GrainPropertiesResolver>().GetGrainProperties(grain.Id.Type);
        var foreign = services.GetServices<IConfigureGrainContextProvider>().Where(static each => !TypeOrigin.IsOrleansOrOurs(each.GetType()));
        var hook = foreign.FirstOrDefault(each => each.TryGetConfigurator(grain.Id.Type, properties, out _));
        return hook is null ? null : $"{hook.GetType().Name} may take part in its lifecycle";
    }

    /// <summary>The application's directors and filters may read the <see cref="RequestContext"/>, which a migration lacks.</summary>
    public string? FindOwnPlacement(LocalGrain grain)
    {
        var director = services.GetRequiredKeyedService<IPlacementDirector>(grain.Strategy.GetType());
        var filters = services.GetRequiredService<PlacementFilterStrategyResolver>().GetPlacementFilterStrategies(grain.Id.Type);
        var types = filters.Select(static filter => filter.GetType()).Prepend(director.GetType());
        var own = types.FirstOrDefault(static type => !TypeOrigin.IsOrleansOrOurs(type));
        return own is null ? null : $"{own.Name} places it";
    }

    private bool IsSingleton(ParameterInfo parameter)
    {
        var type = parameter.ParameterType;
        var key = parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key;
        if (FindRegistrations(type, key).LastOrDefault() is { } registration)
        {
            return registration.Lifetime == ServiceLifetime.Singleton;
        }

        // The container provides these two without a registration.
        if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IEnumerable<>))
        {
            return FindRegistrations(type.GenericTypeArguments[0], key).All(static each => each.Lifetime == ServiceLifetime.Singleton);
        }

        return type == typeof(IServiceScopeFactory);
    }

    /// <summary>Lists the registrations of a type's generic definition first, because the container prefers those of the type itself.</summary>
    private IEnumerable<ServiceDescriptor> FindRegistrations(Type type, object? key)
    {
        Type[] names = type.IsGenericType ? [type.GetGenericTypeDefinition(), type] : [type];
        return names.SelectMany(name => registrations.Where(each => each.ServiceType == name && Equals(each.ServiceKey, key)));
    }
}
