using System.Diagnostics.Metrics;
using Gossip;
using Gossip.Fusion;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using ZiggyCreatures.Caching.Fusion;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Connects FusionCache to the cluster.</summary>
public static class GossipFusionCacheBuilderExtensions
{
    /// <summary>Tells the other nodes of each change of this cache, in place of a Redis backplane. Also adds a gossip node, if there is none.</summary>
    /// <param name="builder">The result of <c>AddFusionCache()</c>.</param>
    /// <returns>The same builder.</returns>
    public static IFusionCacheBuilder WithGossipBackplane(this IFusionCacheBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddGossipApplication("cache", needsMember: true).AddMetrics().TryAddSingleton(static provider => new NotificationBus(
            provider.GetRequiredService<IGossipMembers>(),
            provider.GetRequiredService<IGossipMessaging>(),
            provider.GetRequiredService<IMeterFactory>().Create("Gossip"),
            new SafeLogger(provider.GetRequiredService<ILoggerFactory>().CreateLogger("Gossip.FusionCache")),
            provider.GetService<GossipNode>()?.Time ?? TimeProvider.System)
        {
            Application = provider.GetRequiredService<IOptions<GossipOptions>>().Value.ApplicationName,
            StartNode = provider.GetService<GossipNode>() is { } node ? () => node.EnsureStartedAsync(CancellationToken.None) : () => Task.CompletedTask,
        });
        builder.Services.AddHostedService(static provider => provider.GetRequiredService<NotificationBus>());
        return builder.WithBackplane(static provider => new GossipBackplane(provider.GetRequiredService<NotificationBus>()));
    }
}
