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
    /// Runs a background service on exactly one node of the cluster. Another node starts it within 2 seconds of a clean stop, and within 12 seconds of a
    /// crash. Register the service on all nodes that may run it, beside <see cref="GossipServiceCollectionExtensions.AddGossip"/> or Orleans'
    /// <c>UseGossipClustering</c>.
    /// </summary>
    /// <typeparam name="TService">
    /// The service, usually a <see cref="BackgroundService"/>. Its constructor can take a <see cref="GossipLock"/>, which has the fencing token. Its
    /// stopping token is cancelled when the node loses the leadership.
    /// </typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The name of the election, equal on all nodes. <see cref="GossipLocks.WatchAsync"/> shows who leads.</param>
    /// <param name="options">Which nodes may lead. Default: all that register the service.</param>
    /// <returns>The service collection.</returns>
    /// <remarks>
    /// Each time that a node leads, it creates the service in a new scope. If the service throws, the node logs it and lets another node lead. The node
    /// gets a <see cref="GossipOptions.Table"/> if it has none.
    /// </remarks>
    /// <example>
    /// <code>
    /// builder.AddGossip();
    /// builder.Services.AddGossipLeaderService&lt;BillingService&gt;("billing");
    /// </code>
    /// </example>
    public static IServiceCollection AddGossipLeaderService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService>(this IServiceCollection services, string name, LeadOptions? options = null)
        where TService : class, IHostedService
    {
        ArgumentNullException.ThrowIfNull(services);
        CoordinationLimitException.Checked(name, "the name of an election");
        services.PostConfigure<GossipOptions>(static options => options.Table ??= new TableOptions());
        services.TryAddScoped<TService>();
        services.TryAddScoped<LeaderScope>();
        services.TryAddScoped(static provider => provider.GetRequiredService<LeaderScope>().Leadership
            ?? throw new InvalidOperationException("Only services of AddGossipLeaderService can take a GossipLock. Take GossipLocks, and call AcquireAsync."));
        return services.AddSingleton<IHostedService>(provider => new LeaderService<TService>(
            provider.GetRequiredService<GossipNode>().Locks,
            provider.GetRequiredService<IServiceScopeFactory>(),
            provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance,
            TimeProvider.System,
            name,
            options));
    }
}
