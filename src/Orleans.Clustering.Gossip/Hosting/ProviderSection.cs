using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// The configuration section of a provider, such as <c>Orleans:Clustering</c>. It holds this package's options, unless its <c>ProviderType</c> names another
/// provider. The container has an instance for each provider of this package that the application uses.
/// </summary>
internal sealed record ProviderSection(string Path)
{
    /// <summary>The configuration key that Orleans uses to select a provider.</summary>
    public const string ProviderType = "ProviderType";

    /// <summary>The provider type that Orleans assumes if a section has none.</summary>
    public const string DefaultType = "Default";

    public static ProviderSection Clustering { get; } = new("Orleans:Clustering");

    public static ProviderSection GrainStorage(string name) => new($"Orleans:GrainStorage:{name}");

    /// <summary>Gets the section. Returns null if it is missing, or belongs to another provider.</summary>
    public IConfigurationSection? Find(IConfiguration? configuration) =>
        configuration?.GetSection(Path) is { } section && section.Exists() && (section[ProviderType] ?? DefaultType) is "Gossip" or DefaultType
            ? section
            : null;

    /// <summary>
    /// Makes the section the first source of some options, so that code overrides it. The section is read when the options are created, because a source
    /// of configuration may be added after <c>UseOrleans</c>. Further calls have no effect.
    /// </summary>
    /// <param name="services">The services of the silo or client.</param>
    /// <param name="configuration">The configuration of Orleans' builder. It is empty after <c>AddOrleans</c>, so the host's is tried as well.</param>
    /// <param name="name">The name of the options.</param>
    /// <param name="bind">Reads the section, which is a part of the given configuration.</param>
    public void Use<TOptions>(
        IServiceCollection services, IConfiguration configuration, string name, Action<TOptions, IConfigurationSection, IConfiguration, IServiceProvider> bind)
        where TOptions : class
    {
        if (services.Any(service => service.ServiceType == typeof(ProviderSection) && Equals(service.ImplementationInstance)))
        {
            return;
        }

        services.AddOptions().AddSingleton(this);
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<TOptions>>(provider => new ConfigureNamedOptions<TOptions>(name, options =>
        {
            var source = configuration.GetSection(Path).Exists() ? configuration : provider.GetService<IConfiguration>();
            if (Find(source) is { } section)
            {
                bind(options, section, source!, provider);
            }
        })));
    }
}
