using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Gossip.AspNetCore;

/// <summary>Passes ASP.NET Core requests to a node's web endpoint, and writes the responses.</summary>
internal static class GossipRequests
{
    /// <summary>
    /// Headers that proxies add, and that nodes and browsers never send. X-Original-For is included because the application's forwarded-headers
    /// middleware replaces X-Forwarded-For with it.
    /// </summary>
    private static readonly string[] ProxyHeaders =
    [
        "Forwarded",
        "X-Forwarded-For",
        "X-Forwarded-Host",
        "X-Forwarded-Proto",
        "X-Original-For",
        "X-Real-IP",
        HeaderNames.Via,
    ];

    /// <summary>Whether a proxy forwarded the request. If so, the real sender may be on another machine even if the connection is local.</summary>
    public static bool IsForwarded(HttpRequest request) => ProxyHeaders.Any(request.Headers.ContainsKey);

    public static async Task HandleAsync(GossipWebEndpoint endpoint, HttpContext context)
    {
        var remote = context.Connection.RemoteIpAddress is { } address ? new IPEndPoint(address, context.Connection.RemotePort) : null;
        if (!endpoint.Admits(remote))
        {
            context.Abort(); // no response, just as on the node's own gossip port
            return;
        }

        var request = new GossipWebRequest
        {
            Method = context.Request.Method,
            Remote = remote,
            Authorization = context.Request.Headers.Authorization,
            IsForwardedOrFromBrowser = IsForwarded(context.Request) || context.Request.Headers.ContainsKey(HeaderNames.Origin), // nodes never send Origin
            ContentLength = context.Request.ContentLength,
            Body = context.Request.BodyReader,
            AcceptWebSocket = context.WebSockets.IsWebSocketRequest ? context.WebSockets.AcceptWebSocketAsync : null,
        };
        if (await endpoint.AnswerAsync(request, context.RequestAborted).ConfigureAwait(false) is not { } response)
        {
            return;
        }

        context.Response.StatusCode = (int)response.Status;
        foreach (var (name, value) in response.Headers)
        {
            context.Response.Headers[name] = value;
        }

        context.Response.ContentLength = response.Body.Length;

        // The write needs no cancellation token, because it ends when the client disconnects.
        await context.Response.Body.WriteAsync(response.Body, CancellationToken.None).ConfigureAwait(false);
    }
}
