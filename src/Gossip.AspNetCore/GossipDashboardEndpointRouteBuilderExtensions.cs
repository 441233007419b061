using Gossip;
using Gossip.AspNetCore;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.AspNetCore.Routing;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Maps a page that shows the cluster of a web application.</summary>
public static class GossipDashboardEndpointRouteBuilderExtensions
{
    /// <summary>
    /// Shows the cluster on a live page: members and their states, probes, the reasons of deaths, the voters of the table, locks, and message rates. It
    /// uses the <see cref="GossipNode"/> of the application. Add that node with <c>AddGossip</c>.
    /// </summary>
    /// <remarks>
    /// Browsers on the same machine may open the page. To admit other browsers, add authorization to the returned builder, for example with
    /// <c>RequireAuthorization()</c>, or allow all with <c>AllowAnonymous()</c>. Without either, they are refused.
    /// </remarks>
    /// <param name="endpoints">The endpoints of the application.</param>
    /// <param name="pattern">The path, for example <c>/cluster</c>.</param>
    /// <param name="configure">Changes the options. Default: the page changes nothing.</param>
    /// <returns>A builder to add conventions to the endpoints.</returns>
    public static IEndpointConventionBuilder MapGossipDashboard(this IEndpointRouteBuilder endpoints, string pattern, Action<GossipDashboardOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(pattern);
        var options = new GossipDashboardOptions();
        configure?.Invoke(options);
        var dashboard = new DashboardRequests(endpoints.ServiceProvider, options);
        var group = endpoints.MapGroup(pattern);
        group.MapGet("", DashboardRequests.ShowAsync);
        group.MapGet("/events", dashboard.StreamAsync).WithMetadata(new DisableRequestTimeoutAttribute());
        if (options.AllowChanges)
        {
            group.MapPost("/forget/{id}", dashboard.ForgetAsync);
        }

        return group;
    }
}
