using Gossip.Runtime;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.Caching;

/// <summary>Replaces .NET's implementation of <see cref="HybridCache"/>. Any other one, such as FusionCache, is the application's choice and stays.</summary>
internal static class HybridRegistration
{
    /// <summary>A further call replaces the keyed caches that were added since.</summary>
    public static void Add(IServiceCollection services)
    {
        services.AddHybridCache(); // for its options and serializers
        services.TryAddSingleton(static provider => new HybridLocalCache(
            provider.GetRequiredService<ClusterCache>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<IOptions<GossipCacheOptions>>().Value,
            provider.GetRequiredService<IOptions<MemoryCacheOptions>>().Value.SizeLimit));
        services.AddHostedService(provider => new OrderCheck(services, provider));
        foreach (var service in services.Where(IsDefault).ToList())
        {
            services[services.IndexOf(service)] = service.IsKeyedService
                ? ServiceDescriptor.KeyedSingleton<HybridCache>(service.ServiceKey, (provider, key) => CreateKeyed(provider, service, key))
                : ServiceDescriptor.Singleton<HybridCache>(
                    static provider => Create(provider, provider.GetRequiredService<IOptions<HybridCacheOptions>>().Value));
        }
    }

    private static bool IsDefault(ServiceDescriptor service)
    {
        if (service.ServiceType != typeof(HybridCache))
        {
            return false;
        }

        var implementation = service.IsKeyedService ? service.KeyedImplementationFactory?.Target?.GetType() : service.ImplementationType;
        return implementation?.Assembly == typeof(HybridCacheOptions).Assembly;
    }

    private static SafeLogger Logger(IServiceProvider provider) => new(provider.GetRequiredService<ILoggerFactory>().CreateLogger("Gossip.Caching"));

    private static GossipHybridCache Create(IServiceProvider provider, HybridCacheOptions options) => new(
        provider.GetRequiredService<ClusterCache>(),
        provider.GetRequiredService<HybridLocalCache>(),
        new HybridValueSerializer(provider, provider.GetRequiredService<TimeProvider>(), Logger(provider)),
        options,
        Logger(provider));

    /// <summary>A keyed cache that names its own distributed cache keeps it.</summary>
    private static HybridCache CreateKeyed(IServiceProvider provider, ServiceDescriptor service, object? key) =>
        OptionsOf(provider, service) is { DistributedCacheServiceKey: null } options
            ? Create(provider, options)
            : (HybridCache)service.KeyedImplementationFactory!(provider, key);

    /// <summary>Only the factory of a keyed cache knows the name of its options. It runs in an empty container, which notes the name.</summary>
    private static HybridCacheOptions OptionsOf(IServiceProvider provider, ServiceDescriptor service)
    {
        var asked = new OptionsName();
        using var empty = new ServiceCollection().AddMemoryCache().AddSingleton<IPostConfigureOptions<HybridCacheOptions>>(asked).BuildServiceProvider();
        _ = service.KeyedImplementationFactory!(empty, service.ServiceKey);
        return provider.GetRequiredService<IOptionsMonitor<HybridCacheOptions>>().Get(asked.Name);
    }

    private sealed class OptionsName : IPostConfigureOptions<HybridCacheOptions>
    {
        public string? Name { get; private set; }

        public void PostConfigure(string? name, HybridCacheOptions options) => Name = name;
    }

    /// <summary>The last registration of a key wins, so a keyed cache that is added later can only be refused.</summary>
    private sealed class OrderCheck(IServiceCollection services, IServiceProvider provider) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            foreach (var service in services)
            {
                if (service.IsKeyedService && IsDefault(service) && OptionsOf(provider, service).DistributedCacheServiceKey is null)
                {
                    throw new InvalidOperationException(
                        $"The keyed HybridCache '{service.ServiceKey}' would serve values that other nodes have removed. "
                            + "Call AddGossipCache after AddKeyedHybridCache.");
                }
            }

            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
