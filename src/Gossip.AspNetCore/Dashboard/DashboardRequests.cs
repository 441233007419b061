using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore;

/// <summary>Handles the dashboard's HTTP requests.</summary>
internal sealed class DashboardRequests(IServiceProvider services, DashboardReader reader)
{
    /// <summary>
    /// A custom header that protects against cross-site request forgery. Every request that changes the cluster must carry it. Browsers do not let other
    /// sites send it without CORS permission.
    /// </summary>
    private const string CsrfHeader = "X-Gossip-Dashboard";

    private const string ForbiddenMessage =
        "This page needs authorization, except for local browsers in the Development environment. "
        + "Call RequireAuthorization() on the result of MapGossipDashboard, or AllowAnonymous() to admit everyone.";

    /// <summary>An update can take longer than the 5 s after which the page says that its node is silent, as in an outage or a large cluster.</summary>
    private static readonly TimeSpan BeatPeriod = TimeSpan.FromSeconds(2.5);

    /// <summary>A sign of life between two updates.</summary>
    private static readonly byte[] Beat = [.. "data: {}\n\n"u8];

    private readonly DashboardFeed _feed = new(services.GetRequiredService<GossipNode>, reader);

    public static async Task ServePageAsync(HttpContext context)
    {
        if (!await CheckAccessAsync(context).ConfigureAwait(false))
        {
            return;
        }

        var headers = context.Response.Headers;
        headers.ContentSecurityPolicy = DashboardPage.Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers.CacheControl = "no-cache";
        context.Response.ContentType = "text/html; charset=utf-8";
        await context.Response.Body.WriteAsync(DashboardPage.Content, context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>Sends the state of the cluster as server-sent events until the viewer leaves or the application stops.</summary>
    public async Task StreamAsync(HttpContext context)
    {
        if (!await CheckAccessAsync(context).ConfigureAwait(false))
        {
            return;
        }

        var stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        context.Response.ContentType = "text/event-stream";
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers["X-Accel-Buffering"] = "no"; // nginx would hold events back
        try
        {
            for (byte[]? last = null; ;)
            {
                var next = _feed.NextAsync(last, cancellation.Token);
                while (last is not null
                    && await Task.WhenAny(next, Task.Delay(BeatPeriod, TimeProvider.System, cancellation.Token)).ConfigureAwait(false) != next)
                {
                    await SendAsync(Beat).ConfigureAwait(false);
                }

                last = await next.ConfigureAwait(false);
                await SendAsync(last).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The viewer has disconnected, or the application is shutting down.
        }

        async Task SendAsync(byte[] bytes)
        {
            await context.Response.Body.WriteAsync(bytes, cancellation.Token).ConfigureAwait(false);
            await context.Response.Body.FlushAsync(cancellation.Token).ConfigureAwait(false);
        }
    }

    public async Task ForgetAsync(HttpContext context)
    {
        if (!await CheckAccessAsync(context).ConfigureAwait(false))
        {
            return;
        }

        var node = services.GetRequiredService<GossipNode>();
        var text = context.Request.RouteValues["id"] as string ?? "";
        var id = NodeId.TryParse(text, null, out var parsed) ? parsed : node.View.FindByName(text)?.Id ?? default;
        if (!context.Request.Headers.ContainsKey(CsrfHeader) || id.IsNone)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        try
        {
            var isForgotten = await node.RequestForgetAsync(id, context.RequestAborted).ConfigureAwait(false);
            context.Response.StatusCode = isForgotten ? StatusCodes.Status204NoContent : StatusCodes.Status409Conflict;
        }
        catch (RequestRefusedException)
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden; // this node is a client, and no member has AllowUpdates
        }
    }

    /// <summary>
    /// Whether the request comes from a browser on this machine. A request with proxy headers does not count as local, because a local proxy may
    /// forward requests from other machines. The Host header must be local too, because another site can point its own name at a loopback address
    /// (DNS rebinding).
    /// </summary>
    private static bool IsLocal(HttpContext context) =>
        context.Connection.RemoteIpAddress is { } remote && IPAddress.IsLoopback(remote)
        && !GossipRequests.IsForwarded(context.Request) && !HttpProtocol.IsHttp10(context.Request.Protocol) // some proxies use HTTP/1.0; browsers do not
        && (string.Equals(context.Request.Host.Host, "localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(context.Request.Host.Host.Trim('[', ']'), out var host) && IPAddress.IsLoopback(host)));

    /// <summary>
    /// Whether the application has configured authorization or anonymous access for the endpoint. If so, its authorization middleware has already
    /// checked the request.
    /// </summary>
    private static bool HasAuthorizationMetadata(HttpContext context) => context.GetEndpoint()?.Metadata is { } metadata
        && (metadata.GetMetadata<IAuthorizeData>() is not null || metadata.GetMetadata<AuthorizationPolicy>() is not null
            || metadata.GetMetadata<IAllowAnonymous>() is not null);

    private static async ValueTask<bool> CheckAccessAsync(HttpContext context)
    {
        // A proxy on this machine can make any browser look local.
        var trustsLoopback = context.RequestServices.GetRequiredService<IHostEnvironment>().IsDevelopment();
        if (HasAuthorizationMetadata(context) || (trustsLoopback && IsLocal(context)))
        {
            return true;
        }

        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        await context.Response.WriteAsync(ForbiddenMessage, context.RequestAborted).ConfigureAwait(false);
        return false;
    }
}
