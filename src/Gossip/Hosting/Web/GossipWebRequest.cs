using System.IO.Pipelines;
using System.Net;
using System.Net.WebSockets;

namespace Gossip;

/// <summary>A request from another node, as a web server received it. See <see cref="GossipWebEndpoint"/>.</summary>
public sealed class GossipWebRequest
{
    /// <summary>The HTTP method, such as <c>GET</c>.</summary>
    public required string Method { get; init; }

    /// <summary>
    /// The address that the connection comes from. For a proxied request, it is the proxy's address. Default: null, which counts as this machine.
    /// </summary>
    public IPEndPoint? Remote { get; init; }

    /// <summary>The <c>Authorization</c> header. Default: null, which means that the request has no such header.</summary>
    public string? Authorization { get; init; }

    /// <summary>
    /// Whether the request was forwarded by a proxy or sent by a web page. Such a request never counts as coming from this machine, even if
    /// <see cref="Remote"/> is a loopback address. Set this to true if the request has any of these headers: <c>Origin</c>, <c>Forwarded</c>, <c>Via</c>,
    /// <c>X-Forwarded-For</c>, <c>X-Forwarded-Host</c>, <c>X-Forwarded-Proto</c>, <c>X-Original-For</c> or <c>X-Real-IP</c>. Default: false.
    /// </summary>
    public bool IsForwardedOrFromBrowser { get; init; }

    /// <summary>The <c>Content-Length</c> header. Default: null, which means that the size of the body is unknown.</summary>
    public long? ContentLength { get; init; }

    /// <summary>The body.</summary>
    public required PipeReader Body { get; init; }

    /// <summary>Upgrades the request to a WebSocket. Default: null, which means that this is not a WebSocket request.</summary>
    public Func<Task<WebSocket>>? AcceptWebSocket { get; init; }
}
