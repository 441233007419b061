using System.IO.Pipelines;
using System.Net;
using System.Net.WebSockets;

namespace Gossip;

/// <summary>A request of another node, as a web server received it. See <see cref="GossipWebEndpoint"/>.</summary>
public sealed class GossipWebRequest
{
    /// <summary>The method, such as <c>GET</c>.</summary>
    public required string Method { get; init; }

    /// <summary>
    /// The address that the connection comes from. For a proxied request, it is the proxy's address. Default: null, which counts as this machine.
    /// </summary>
    public IPEndPoint? Remote { get; init; }

    /// <summary>The header <c>Authorization</c>. Default: null, and the request has none.</summary>
    public string? Authorization { get; init; }

    /// <summary>
    /// Whether the request has a header <c>Forwarded</c>, <c>X-Forwarded-For</c> or <c>Origin</c>: it then comes from a proxy, or from a browser that
    /// shows another site. Default: false.
    /// </summary>
    public bool IsForOthers { get; init; }

    /// <summary>The header <c>Content-Length</c>. Default: null, and the size of the body is not known.</summary>
    public long? ContentLength { get; init; }

    /// <summary>The body.</summary>
    public required PipeReader Body { get; init; }

    /// <summary>Accepts the WebSocket that the request asks for. Default: null, and it asks for none.</summary>
    public Func<Task<WebSocket>>? AcceptWebSocket { get; init; }
}
