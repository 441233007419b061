using Gossip.Hosting;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Configures the health checks of a gossip node.</summary>
public static class GossipHealthChecksBuilderExtensions
{
    /// <summary>
    /// Makes the readiness check <c>gossip</c> fail when the table or the lock store loses its majority. By default, a node that was ready is only degraded
    /// then. All nodes can fail this strict check together, which leaves a load balancer without instances.
    /// </summary>
    /// <param name="builder">The builder of the health checks. The node can be added before or after this call.</param>
    /// <returns>The builder.</returns>
    public static IHealthChecksBuilder RequireGossipQuorum(this IHealthChecksBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.Replace(ServiceDescriptor.Singleton(new ReadinessHistory(isStrict: true)));
        return builder;
    }
}
