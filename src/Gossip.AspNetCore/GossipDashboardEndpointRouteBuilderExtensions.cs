using Gossip;
using Gossip.AspNetCore;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Maps a dashboard that shows the gossip cluster to which a web application belongs.</summary>
public static class GossipDashboardEndpointRouteBuilderExtensions
{
    /// <summary>
    /// Maps a live page that shows the cluster: members with their states, tags and metadata, recent events, silos, topics, locks, voters, and how full
    /// the store is. The page uses the application's <see cref="GossipNode"/>, which must be registered with <c>AddGossip</c>.
    /// </summary>
    /// <remarks>
    /// By default, the page is closed, except to local browsers in the Development environment. Add authorization to the returned builder, for example with
    /// <c>RequireAuthorization()</c>, or admit everyone with <c>AllowAnonymous()</c>. Every viewer sees the metadata of all members and the node's warnings.
    /// </remarks>
    /// <param name="endpoints">The endpoints of the application.</param>
    /// <param name="pattern">The path, for example <c>/cluster</c>.</param>
    /// <param name="configure">Configures the options. By default, the page is read-only.</param>
    /// <returns>A builder to add conventions to the endpoints.</returns>
    public static IEndpointConventionBuilder MapGossipDashboard(
        this IEndpointRouteBuilder endpoints, string pattern, Action<GossipDashboardOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(pattern);
        var options = new GossipDashboardOptions();
        configure?.Invoke(options);
        var services = endpoints.ServiceProvider;
        var events = new RecentEvents();
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() => events.Follow(services.GetRequiredService<GossipNode>()));
        var dashboard = new DashboardRequests(services, new DashboardReader(options, events));
        var group = endpoints.MapGroup(pattern);
        group.MapGet("", DashboardRequests.ServePageAsync);
        group.MapGet("/events", dashboard.StreamAsync).WithMetadata(new DisableRequestTimeoutAttribute());
        if (options.AllowChanges)
        {
            group.MapPost("/forget/{id}", dashboard.ForgetAsync);
        }

        return group;
    }
}
