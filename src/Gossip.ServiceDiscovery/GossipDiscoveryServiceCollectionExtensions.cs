using System.Diagnostics.Metrics;
using Gossip;
using Gossip.Runtime;
using Gossip.ServiceDiscovery;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Finds web servers by the tags of their nodes.</summary>
public static class GossipDiscoveryServiceCollectionExtensions
{
    /// <summary>
    /// Lets <c>http://orders</c> reach the ready members with the tag <c>orders</c>, in each <see cref="HttpClient"/> of the factory. If this application
    /// has a web server, it also offers that to the other members. Adds a gossip node, if there is none.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Says how this node is offered. Default: at the addresses of its server, for as long as that listens.</param>
    /// <returns>The service collection.</returns>
    /// <remarks>For YARP, also call <c>AddReverseProxy().AddServiceDiscoveryDestinationResolver()</c>.</remarks>
    public static IServiceCollection AddGossipServiceDiscovery(this IServiceCollection services, Action<GossipDiscoveryOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.Configure(configure ?? (static _ => { }));
        if (services.Any(static service => service.ServiceType == typeof(MemberUrls)))
        {
            return services;
        }

        services.AddGossip().AddMetrics().AddLogging();
        services.AddOptions<GossipDiscoveryOptions>()
            .Validate(
                static options => options.Urls.All(static url => url is { IsAbsoluteUri: true, Scheme: "http" or "https", PathAndQuery: "/" }),
                "Each of GossipDiscoveryOptions.Urls must begin with http:// or https://, and have no path.")
            .Validate(
                static options => options.DrainTime is { Ticks: >= 0, TotalMinutes: <= 1 }, "GossipDiscoveryOptions.DrainTime must be from 0 to 1 minute.")
            .ValidateOnStart();
        services.AddSingleton(static provider => new MemberUrls(
            provider.GetRequiredService<IGossipMembers>(),
            provider.GetRequiredService<IGossipMessaging>(),
            provider.GetRequiredService<IOptions<ServiceDiscoveryOptions>>().Value,
            provider.GetRequiredService<IMeterFactory>().Create("Gossip"),
            provider.GetRequiredService<SafeLogger<MemberUrls>>()));
        services.AddHostedService(static provider => provider.GetRequiredService<MemberUrls>()).AddHostedService<UrlPublisher>();
        services.AddSingleton<LazyNodeStarter>();
        services.PostConfigureAll<HttpClientFactoryOptions>(static options => options.HttpMessageHandlerBuilderActions.Add(MemberHttpHandler.Install));

        // First, because the provider that passes a name on to DNS takes every name that has no endpoint yet.
        services.Insert(0, ServiceDescriptor.Singleton<IServiceEndpointProviderFactory, MemberEndpointProviderFactory>());
        return services.AddServiceDiscovery().ConfigureHttpClientDefaults(static http => http.AddServiceDiscovery());
    }
}
