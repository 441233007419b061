using Gossip;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the providers of DistributedLock.Core to a service collection.</summary>
public static class GossipLockServiceCollectionExtensions
{
    /// <summary>
    /// Adds the locks of the cluster as <see cref="IDistributedLockProvider"/>, <see cref="IDistributedSemaphoreProvider"/> and
    /// <see cref="IDistributedReaderWriterLockProvider"/>, each unless it is registered already. The node gets a <see cref="GossipOptions.Table"/> if it has
    /// none.
    /// </summary>
    /// <param name="services">The service collection, with a gossip node or a silo of this library.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddGossipDistributedLocks(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.PostConfigure<GossipOptions>(static options => options.Table ??= new TableOptions());
        services.TryAddSingleton<GossipLockProvider>();
        services.TryAddSingleton<IDistributedLockProvider>(static provider => provider.GetRequiredService<GossipLockProvider>());
        services.TryAddSingleton<IDistributedSemaphoreProvider>(static provider => provider.GetRequiredService<GossipLockProvider>());
        services.TryAddSingleton<IDistributedReaderWriterLockProvider>(static provider => provider.GetRequiredService<GossipLockProvider>());
        return services;
    }
}
