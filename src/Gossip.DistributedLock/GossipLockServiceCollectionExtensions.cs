using Gossip;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the providers of DistributedLock.Core to a service collection.</summary>
public static class GossipLockServiceCollectionExtensions
{
    /// <summary>
    /// Registers the cluster's locks as <see cref="IDistributedLockProvider"/>, <see cref="IDistributedSemaphoreProvider"/> and
    /// <see cref="IDistributedReaderWriterLockProvider"/>. They replace earlier registrations. Locks need <see cref="GossipOptions.Table"/>, so if that
    /// option is null, this method enables the table with default options.
    /// </summary>
    /// <param name="services">The service collection. It must also contain a gossip node, or a silo that uses gossip clustering.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddGossipDistributedLocks(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.PostConfigure<GossipOptions>(static options => options.Table ??= new TableOptions());
        services.TryAddSingleton<GossipLockProvider>();
        services.Replace(ServiceDescriptor.Singleton<IDistributedLockProvider>(static provider => provider.GetRequiredService<GossipLockProvider>()));
        services.Replace(ServiceDescriptor.Singleton<IDistributedSemaphoreProvider>(static provider => provider.GetRequiredService<GossipLockProvider>()));
        services.Replace(
            ServiceDescriptor.Singleton<IDistributedReaderWriterLockProvider>(static provider => provider.GetRequiredService<GossipLockProvider>()));
        return services;
    }
}
