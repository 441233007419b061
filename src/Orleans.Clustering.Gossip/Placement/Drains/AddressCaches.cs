using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime.GrainDirectory;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Removes a cordoned silo from this silo's caches of grain addresses. Orleans keeps such an address until the silo is dead, but a stopping silo rejects
/// calls before that. Thread-safe.
/// </summary>
internal sealed class AddressCaches(IServiceProvider provider)
{
    private readonly ConcurrentQueue<IGrainDirectoryCache> _caches = new();

    private IGrainDirectoryCache OfApplication => field ??= provider.GetRequiredService<IGrainDirectoryCache>();

    /// <summary>Creates Orleans' usual caches on its behalf, because it gives no access to its own. A cache of the application stays as it is.</summary>
    public static void Register(IServiceCollection services)
    {
        var ours = ServiceDescriptor.Transient(static each => each.GetRequiredService<AddressCaches>().Create(each));
        services.AddSingleton<AddressCaches>().TryAdd(ours);
        services.PostConfigure<GrainDirectoryOptions>(options =>
        {
            var isOurs = services.Last(static service => service.ServiceType == typeof(IGrainDirectoryCache)) == ours;
            if (isOurs && options.CachingStrategy != GrainDirectoryOptions.CachingStrategyType.None)
            {
                options.CachingStrategy = GrainDirectoryOptions.CachingStrategyType.Custom;
            }
        });
    }

    /// <summary>Whether Orleans' usual caches are in use, and have no address of a grain.</summary>
    public bool Lack(GrainId grain) => !_caches.IsEmpty && !_caches.Any(cache => cache.LookUp(grain, out _, out _));

    public void Forget(SiloAddress silo)
    {
        foreach (var cache in _caches)
        {
            foreach (var (address, _) in cache.KeyValues.Where(entry => silo.Equals(entry.ActivationAddress.SiloAddress)))
            {
                cache.Remove(address.GrainId);
            }
        }
    }

    /// <summary>Removes one grain, if its address names a silo. That also works with a cache of the application.</summary>
    public void Forget(SiloAddress silo, GrainId grain)
    {
        foreach (var cache in _caches.IsEmpty ? [OfApplication] : _caches.AsEnumerable())
        {
            if (cache.LookUp(grain, out var address, out _) && silo.Equals(address.SiloAddress))
            {
                cache.Remove(grain);
            }
        }
    }

    private IGrainDirectoryCache Create(IServiceProvider services)
    {
        var options = services.GetRequiredService<IOptions<GrainDirectoryOptions>>().Value;
        var usual = new GrainDirectoryOptions { CacheSize = options.CacheSize, MaximumCacheTTL = options.MaximumCacheTTL };
        var cache = GrainDirectoryCacheFactory.CreateGrainDirectoryCache(services, usual);
        _caches.Enqueue(cache);
        return cache;
    }
}
