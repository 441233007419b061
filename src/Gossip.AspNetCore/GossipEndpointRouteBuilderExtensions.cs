using Gossip;
using Gossip.AspNetCore;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Maps an endpoint at which other nodes reach the gossip node of a web application.</summary>
public static class GossipEndpointRouteBuilderExtensions
{
    /// <summary>
    /// Maps a path at which the application's <see cref="GossipNode"/> accepts WebSocket connections and HTTP sessions from other nodes. The node
    /// must be registered with <c>AddGossip</c>.
    /// </summary>
    /// <remarks>
    /// <para>Requests must carry the token from <see cref="WebOptions.Token"/>. The application's authentication and request timeouts do not apply.</para>
    /// <para>
    /// The node leaves the cluster as soon as the application begins to stop, because a web server cannot stop until its WebSockets have closed. A node with
    /// a port of its own and a silo, a cache, hubs or a key ring only closes the connections that this endpoint accepted, and leaves the cluster later.
    /// </para>
    /// <para>
    /// Different rules apply to a silo with <see cref="GossipOptions.WebOnly"/>, which can start and stop only while the web server is listening. The host
    /// then starts all its services concurrently (<see cref="HostOptions.ServicesStartConcurrently"/>), and stops the silo before any other service. A hosted
    /// service must therefore wait for <see cref="IHostApplicationLifetime.ApplicationStarted"/> before it calls grains, and cannot call grains while it is
    /// being stopped. If you use <c>AddGossipWebListener</c> instead of this method, services start and stop in the usual order.
    /// </para>
    /// </remarks>
    /// <param name="endpoints">The endpoints of the application.</param>
    /// <param name="pattern">
    /// The path, for example <c>/gossip</c>. <see cref="WebOptions.Address"/> must end with this path, unless a proxy rewrites it.
    /// </param>
    /// <returns>A builder to add conventions to the endpoint.</returns>
    public static IEndpointConventionBuilder MapGossip(this IEndpointRouteBuilder endpoints, string pattern)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(pattern);
        var endpoint = GossipWebEndpoint.Create(endpoints.ServiceProvider);
        if (endpoint.MustListenFirst)
        {
            endpoints.ServiceProvider.GetRequiredService<IOptions<HostOptions>>().Value.ServicesStartConcurrently = true; // read when the host starts
        }

        var application = endpoints.CreateApplicationBuilder();
        application.UseWebSockets(new WebSocketOptions { KeepAliveInterval = GossipWebEndpoint.KeepAliveInterval });
        application.Run(context => GossipRequests.HandleAsync(endpoint, context));
        return endpoints.Map(pattern, application.Build())
            .WithDisplayName($"Gossip at {pattern}")
            .WithMetadata(new AllowAnonymousAttribute(), new DisableRequestTimeoutAttribute());
    }
}
