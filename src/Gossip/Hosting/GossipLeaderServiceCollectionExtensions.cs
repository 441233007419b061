using System.Diagnostics.CodeAnalysis;
using Gossip;
using Gossip.Hosting;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers services that run on one node of the cluster.</summary>
public static class GossipLeaderServiceCollectionExtensions
{
    /// <summary>
    /// Runs a background service on one node of the cluster at a time: the elected leader. Another node takes over within 2 seconds of the service's end
    /// at a clean stop, and within 12 seconds of a crash. Call this method on every node that may run the service, in addition to
    /// <see cref="GossipServiceCollectionExtensions.AddGossip"/> or Orleans' <c>UseGossipClustering</c>.
    /// </summary>
    /// <typeparam name="TService">
    /// The service, usually a <see cref="BackgroundService"/>. Its constructor can take a <see cref="GossipLock"/>, which provides the fencing token. The
    /// service's stopping token is cancelled when the node loses leadership.
    /// </typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The name of the election, which must be the same on all nodes. <see cref="GossipLocks.WatchAsync"/> reports the leader.</param>
    /// <param name="options">Which nodes may lead. Default: all nodes that register the service.</param>
    /// <returns>The service collection.</returns>
    /// <remarks>
    /// Each time a node becomes the leader, it creates the service in a new scope. If the service throws, the node logs the exception and lets another node
    /// lead. Elections need a table, so this method sets <see cref="GossipOptions.Table"/> to its defaults if it is null.
    /// </remarks>
    /// <example>
    /// <code>
    /// builder.AddGossip();
    /// builder.Services.AddGossipLeaderService&lt;BillingService&gt;("billing");
    /// </code>
    /// </example>
    public static IServiceCollection AddGossipLeaderService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService>(
            this IServiceCollection services, string name, LeadOptions? options = null)
        where TService : class, IHostedService
    {
        ArgumentNullException.ThrowIfNull(services);
        CoordinationLimitException.ValidateName(name, "the name of an election");
        services.PostConfigure<GossipOptions>(static options => options.Table ??= new TableOptions());
        services.TryAddScoped<TService>();
        services.TryAddScoped<LeaderScope>();
        services.TryAddScoped(static provider => provider.GetRequiredService<LeaderScope>().Leadership
            ?? throw new InvalidOperationException("Only services run by AddGossipLeaderService can inject GossipLock. Others call GossipLocks.AcquireAsync."));
        return services.AddSingleton<IHostedService>(provider => new LeaderService<TService>(
            provider.GetRequiredService<GossipNode>().Locks,
            provider.GetRequiredService<IServiceScopeFactory>(),
            provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance,
            provider.GetService<GossipNode>()?.Time ?? TimeProvider.System,
            name,
            options));
    }
}
