using System.Diagnostics.Metrics;
using Gossip;
using Gossip.Caching;
using Gossip.Runtime;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the cluster's cache to a service collection.</summary>
public static class GossipCacheServiceCollectionExtensions
{
    private const string LogCategory = "Gossip.Caching";

    /// <summary>
    /// Adds a cache that lives in the memory of all nodes that call this method. It serves <see cref="IDistributedCache"/>,
    /// <see cref="IBufferDistributedCache"/>, sessions, output caching and <see cref="HybridCache"/>, in place of those that were registered before.
    /// Also adds a gossip node, if there is none, and the health check <c>gossip-cache</c>.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Sets options in code, after they are read from the section <c>GossipCache</c>. Default: none.</param>
    /// <returns>The service collection.</returns>
    /// <remarks>After a write or removal has returned, no node serves the old value. A value can have at most 4 MiB.</remarks>
    public static IServiceCollection AddGossipCache(this IServiceCollection services, Action<GossipCacheOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (!services.Any(static service => service.ServiceType == typeof(CacheNode)))
        {
            AddNode(services);
            AddAdapters(services);
        }

        HybridRegistration.Add(services);
        return configure is null ? services : services.Configure(configure);
    }

    private static void AddNode(IServiceCollection services)
    {
        services.AddGossipApplication("cache", needsMember: true).AddMetrics().AddLogging();
        services.AddOptions<GossipCacheOptions>()
            .BindGossipSection(GossipCacheOptions.SectionName, static (section, options) =>
            {
                options.MaxBytes = section.Size(nameof(options.MaxBytes)) ?? options.MaxBytes;
                options.Copies = section.Number(nameof(options.Copies)) ?? options.Copies;
                options.Timeout = section.Time(nameof(options.Timeout)) ?? options.Timeout;
                options.AllowStaleValues = section.Flag(nameof(options.AllowStaleValues)) ?? options.AllowStaleValues;
            })
            .Validate(static options => options.MaxBytes >= GossipCacheOptions.MinBytes, "GossipCache:MaxBytes must be at least 8MiB.")
            .Validate(static options => options.Copies is >= 1 and <= GossipCacheOptions.MaxCopies, "GossipCache:Copies must be from 1 to 8.")
            .Validate(static options => options.Timeout is { Ticks: > 0, TotalHours: <= 1 }, "GossipCache:Timeout must be above zero, and at most 1h.")
            .ValidateOnStart();
        services.AddSingleton(static provider => new CacheNode(
            provider.GetRequiredService<GossipNode>(),
            provider.GetRequiredService<IOptions<GossipCacheOptions>>().Value,
            provider.GetRequiredService<IOptions<GossipOptions>>().Value.ApplicationName ?? "",
            Math.Max(0, provider.GetRequiredService<IOptions<OutputCacheOptions>>().Value.SizeLimit),
            provider.GetRequiredService<IMeterFactory>().Create("Gossip"),
            new SafeLogger(provider.GetRequiredService<ILoggerFactory>().CreateLogger(LogCategory)),
            provider.GetRequiredService<GossipNode>().Time));
        services.AddHostedService(static provider => provider.GetRequiredService<CacheNode>());
        services.AddHealthChecks().AddCheck<CacheNode>("gossip-cache", tags: ["ready"]);
    }

    /// <summary>MVC and <c>AddOutputCache</c> add their defaults only if there is none, so the calls may come in any order.</summary>
    private static void AddAdapters(IServiceCollection services)
    {
        services.AddSingleton(Cache);
        services.AddSingleton<IBufferDistributedCache>(
            static provider => new GossipDistributedCache(Cache(provider), provider.GetRequiredService<GossipNode>().Time));
        services.RemoveAll<IDistributedCache>().AddSingleton<IDistributedCache>(static provider => provider.GetRequiredService<IBufferDistributedCache>());
        services.RemoveAll<IOutputCacheStore>().AddSingleton<IOutputCacheStore>(static provider => new GossipOutputCacheStore(Cache(provider)));

        static ClusterCache Cache(IServiceProvider provider) => provider.GetRequiredService<CacheNode>().Cache;
    }
}
