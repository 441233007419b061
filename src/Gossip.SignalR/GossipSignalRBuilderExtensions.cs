using System.Diagnostics.Metrics;
using Gossip;
using Gossip.Runtime;
using Gossip.SignalR;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Scales SignalR out over the members of a cluster.</summary>
public static class GossipSignalRBuilderExtensions
{
    /// <summary>
    /// Lets hubs reach the clients of all nodes that call this method, in place of a Redis backplane. Also adds <see cref="IHubPresence{THub}"/>, the
    /// health check <c>gossip-signalr</c>, and a gossip node if there is none.
    /// </summary>
    /// <param name="builder">The result of <c>AddSignalR()</c>.</param>
    /// <returns>The same builder.</returns>
    public static ISignalRServerBuilder AddGossip(this ISignalRServerBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        services.Replace(ServiceDescriptor.Singleton(typeof(HubLifetimeManager<>), typeof(GossipHubLifetimeManager<>)));
        if (services.Any(static service => service.ServiceType == typeof(Backplane)))
        {
            return builder;
        }

        services.AddGossipApplication("hubs", needsMember: true).AddMetrics().AddLogging();
        services.AddSingleton(static provider => new Backplane(
            provider.GetRequiredService<IGossipMembers>(),
            provider.GetRequiredService<IGossipMessaging>(),
            provider.GetRequiredService<IMeterFactory>().Create("Gossip"),
            new SafeLogger(provider.GetRequiredService<ILoggerFactory>().CreateLogger("Gossip.SignalR")),
            provider.GetService<GossipNode>()?.Time ?? TimeProvider.System)
        {
            Application = provider.GetRequiredService<IOptions<GossipOptions>>().Value.ApplicationName,
            StartNode = provider.GetService<GossipNode>() is { } node ? () => node.EnsureStartedAsync(CancellationToken.None) : () => Task.CompletedTask,
        });
        services.TryAddSingleton(typeof(IHubPresence<>), typeof(HubPresence<>));
        services.AddHostedService<BackplaneService>();
        services.AddHealthChecks().AddCheck<BackplaneService>("gossip-signalr", tags: ["ready"]);
        return builder;
    }
}
