using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>Says whose membership table a silo or client uses. Builder calls come in any order, so ask it only after the container is built.</summary>
internal sealed class TableChoice(IServiceCollection services)
{
    private ServiceDescriptor? _ours;
    private bool _isRequested;
    private volatile TableSearch _search;

    /// <summary>
    /// Whether only <c>UseGossipTagsAsSiloMetadata</c> has added gossip. That call means <c>UseGossipClustering()</c> in programs for version 0.4, and
    /// <c>AddGossip()</c> in later ones.
    /// </summary>
    public bool IsImplied { get; set; }

    /// <summary>What <see cref="InheritedTable"/> has found. Until it finds our table, the silo counts as beside the other provider.</summary>
    public TableSearch Search { get => _search; set => _search = value; }

    /// <summary>Whether Orleans uses the table of this package. It uses the provider that was registered last.</summary>
    public bool IsOurs => Search == TableSearch.FoundOurs || (_ours is not null && Providers.LastOrDefault() == _ours);

    /// <summary>Whether gossip only runs beside another provider. Its addresses and seeds then come from Orleans, and it needs no voters.</summary>
    public bool IsBeside => !_isRequested && !IsOurs;

    /// <summary>Whether the table of this package takes the place of a provider that was registered before it.</summary>
    public bool ReplacesAnother => IsOurs && Providers.Skip(1).Any();

    private IEnumerable<ServiceDescriptor> Providers => services.Where(service => !service.IsKeyedService && service.ServiceType == _ours?.ServiceType);

    public static TableChoice Of(IServiceCollection services) =>
        (TableChoice)services.First(static service => service.ServiceType == typeof(TableChoice)).ImplementationInstance!;

    /// <summary>Registers the provider of this package, once.</summary>
    /// <param name="isRequested">Whether the application asked for it. Otherwise it is a default, of which a later provider leaves nothing.</param>
    public void AddOurs<TService, TOurs>(bool isRequested)
        where TService : class
        where TOurs : class, TService
    {
        _isRequested |= isRequested;
        if (_ours is null)
        {
            services.AddSingleton<TOurs>().Add(_ours = ServiceDescriptor.Singleton<TService>(static provider => provider.GetRequiredService<TOurs>()));
        }
    }
}

/// <summary>The state of the search for the table that a cluster runs on.</summary>
internal enum TableSearch
{
    /// <summary>The program's calls decide.</summary>
    Needless,
    Open,
    FoundOurs,
    FoundOther,
}
