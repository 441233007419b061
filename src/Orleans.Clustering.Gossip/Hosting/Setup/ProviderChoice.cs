using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Notes the builder's calls that choose a membership table. They come in any order, so only the built container has their <see cref="TableMode"/>.
/// </summary>
internal sealed class ProviderChoice(IServiceCollection services)
{
    private ServiceDescriptor? _ours;
    private bool _isRequested;
    private bool _isOursResolved;

    public static ProviderChoice Of(IServiceCollection services) =>
        (ProviderChoice)services.First(static service => service.ServiceType == typeof(ProviderChoice)).ImplementationInstance!;

    public static void Register(IServiceCollection services)
    {
        var choice = new ProviderChoice(services);
        services.AddSingleton(choice);
        services.AddSingleton(_ => choice.Resolve());
        services.AddSingleton<IConfigurationValidator, ReplacedClusteringCheck>();
    }

    /// <summary>Registers the provider of this package, once.</summary>
    /// <param name="isRequested">Whether the application asked for it. Otherwise it is a default, of which a later provider leaves nothing.</param>
    public void AddOurs<TService, TOurs>(bool isRequested)
        where TService : class
        where TOurs : class, TService
    {
        _isRequested |= isRequested;
        if (_ours is null)
        {
            _ours = ServiceDescriptor.Singleton<TService>(provider =>
            {
                _isOursResolved = true;
                return provider.GetRequiredService<TOurs>();
            });
            services.AddSingleton<TOurs>().Add(_ours);
        }
    }

    /// <summary>Registers our table as a default, unless there is a provider.</summary>
    public void AddDefaultTable()
    {
        if (!services.Any(static service => !service.IsKeyedService && service.ServiceType == typeof(IMembershipTable)))
        {
            AddOurs<IMembershipTable, GossipMembershipTable>(isRequested: false);
        }
    }

    /// <summary>Gets the provider that Orleans uses although the application has asked for ours, or null. A decorator of ours does not count.</summary>
    public object? FindReplacement(IServiceProvider provider)
    {
        if (!_isRequested || provider.GetRequiredService<TableMode>().IsOurs)
        {
            return null;
        }

        var used = provider.GetService(_ours!.ServiceType);
        return _isOursResolved ? null : used;
    }

    /// <summary>Orleans uses the provider that was registered last.</summary>
    private TableMode Resolve()
    {
        var providers = services.Where(service => !service.IsKeyedService && service.ServiceType == _ours?.ServiceType).ToList();
        var isOurs = _ours is not null && providers.LastOrDefault() == _ours;
        return new TableMode(isOurs, IsExternal: !_isRequested && !isOurs, ReplacesAnother: isOurs && providers.Count > 1);
    }
}
