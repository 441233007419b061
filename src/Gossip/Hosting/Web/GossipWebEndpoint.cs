using System.Net;
using Gossip.Hosting;
using Gossip.Node;
using Gossip.Primitives;
using Gossip.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip;

/// <summary>
/// Answers the requests of other nodes that a web server receives at <see cref="WebOptions.Address"/>. For ASP.NET Core the package Orleans.Gossip.AspNetCore does all of this (<c>MapGossip</c>); behind another
/// web server use this class. Thread-safe.
/// </summary>
public sealed class GossipWebEndpoint
{
    /// <summary>The size of the largest request body in bytes. A web server may refuse larger ones.</summary>
    public const int MaxRequestBytes = HttpSegment.HeadSize + HttpSegment.MaxPayload;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private readonly GossipNode _node;
    private readonly WebTokens _tokens;
    private readonly HttpSessions _sessions;
    private readonly LogLimit _warnings;
    private readonly CancellationToken _closing;

    /// <summary>Creates an endpoint of a node. Use the same instance for all requests to that node.</summary>
    /// <param name="node">The node, which need not run yet.</param>
    public GossipWebEndpoint(GossipNode node)
        : this(node, CancellationToken.None)
    {
    }

    /// <param name="node">The node.</param>
    /// <param name="closing">Fires when the web server stops, which waits for its connections to end.</param>
    private GossipWebEndpoint(GossipNode node, CancellationToken closing)
    {
        ArgumentNullException.ThrowIfNull(node);
        _closing = closing;
        _node = node;
        _tokens = new WebTokens(node.Options.Web.Token);
        _sessions = new HttpSessions(() => node.HasRoomForLink, link => node.AcceptAsync(link, closing), node.Time);
        _warnings = new LogLimit(node.Time, WarningInterval);
    }

    /// <summary>The interval at which a web server has to send keep-alive frames on WebSockets.</summary>
    public static TimeSpan KeepAliveInterval => WebSocketLink.KeepAlivePeriod;

    /// <summary>The URL at which other nodes reach this one: <see cref="WebOptions.Address"/>. Null when the node has none.</summary>
    public Uri? Address => _node.Options.Web.Address is { } address ? new Uri(address) : null;

    /// <summary>
    /// Gets whether the web server must listen before the application has started. A silo with <see cref="GossipOptions.WebOnly"/> needs this, because other silos reach it only here.
    /// </summary>
    public bool MustListenFirst { get; private init; }

    /// <summary>
    /// Creates an endpoint for the node that <c>AddGossip</c> registered. When the application begins to stop, the node leaves the cluster, because a
    /// web server stops only after its WebSockets have closed. The node of a silo leaves later: at first, only the connections that this endpoint
    /// accepted are closed. With <see cref="GossipOptions.WebOnly"/>, the node or its silo stops before the web server begins to stop.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <returns>The endpoint.</returns>
    public static GossipWebEndpoint Create(IServiceProvider services)
    {
        ArgumentNullException.ThrowIfNull(services);
        var node = services.GetRequiredService<GossipNode>();
        var stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var lifecycle = services.GetServices<IHostedService>().OfType<GossipHostedService>().FirstOrDefault();
        if (lifecycle is not null && node.Options.WebOnly)
        {
            lifecycle.StopsFirst = true;
            return new GossipWebEndpoint(node) { MustListenFirst = !lifecycle.IsMine };
        }

        if (lifecycle is not { IsMine: true })
        {
            return new GossipWebEndpoint(node, stopping);
        }

        stopping.Register(() => _ = node.StopAsync());
        return new GossipWebEndpoint(node);
    }

    /// <summary>
    /// Whether <see cref="GossipOptions.AllowedNetworks"/> is empty or contains the address. If not, close the connection without an answer.
    /// </summary>
    /// <param name="remote">The address that a connection comes from; null when it is not known.</param>
    /// <returns>True when requests from there may be answered.</returns>
    public bool Admits(IPEndPoint? remote) => _node.Gate.Admits?.Invoke(SourceOf(remote)) != false;

    /// <summary>Answers a request. A request that asks for a WebSocket takes as long as the connection lasts.</summary>
    /// <param name="request">The request.</param>
    /// <param name="cancellationToken">Fires when the client has given the request up.</param>
    /// <returns>The answer to send; null when the request was upgraded to a WebSocket, which has then closed.</returns>
    public async Task<GossipWebAnswer?> AnswerAsync(GossipWebRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (Refusal(request) is { } refusal)
        {
            return Warned(request, refusal);
        }

        var source = SourceOf(request.Remote);
        if (IsPost(request))
        {
            var answer = await _sessions.AnswerAsync(request.Body, source, cancellationToken).ConfigureAwait(false);
            return answer.Status == HttpStatusCode.OK
                ? new GossipWebAnswer(answer.Status, answer.Body, ("Content-Type", HttpSegment.MediaType), ("Cache-Control", "no-store"))
                : Warned(request, GossipWebAnswer.Refuse(answer.Status, answer.Reason));
        }

        var socket = await request.AcceptWebSocket!().ConfigureAwait(false);
        await _node.AcceptAsync(new WebSocketLink(socket, source), _closing).ConfigureAwait(false);
        return null;
    }

    private GossipWebAnswer? Refusal(GossipWebRequest request)
    {
        if (_tokens.Accept(request.Authorization) is not true and var shown)
        {
            return GossipWebAnswer.Refuse(
                HttpStatusCode.Unauthorized,
                shown is null
                    ? "This gossip endpoint asks for a bearer token: give every node the same Web.Token."
                    : "The bearer token is not that of this node: give every node the same Web.Token.",
                ("WWW-Authenticate", "Bearer"));
        }

        if (!_tokens.AreAskedFor && _node.Options is { EncryptionKeys.Count: 0, AllowPlaintext: false } && !IsLocal(request))
        {
            return GossipWebAnswer.Refuse(HttpStatusCode.Forbidden, "This node has neither Web.Token nor EncryptionKeys, so it listens to its own machine only.");
        }

        if (IsPost(request))
        {
            return request.ContentLength > MaxRequestBytes
                ? GossipWebAnswer.Refuse(HttpStatusCode.RequestEntityTooLarge, $"A request of a gossip node has at most {MaxRequestBytes} bytes.")
                : null;
        }

        if (request.AcceptWebSocket is null)
        {
            return GossipWebAnswer.Refuse(HttpStatusCode.UpgradeRequired, "This is a gossip endpoint: it takes WebSockets, and requests of other nodes by POST.", ("Upgrade", "websocket"));
        }

        return _node.HasRoomForLink ? null : GossipWebAnswer.Refuse(HttpStatusCode.ServiceUnavailable, HttpAnswer.NoRoom);
    }

    /// <summary>
    /// Logs a refusal, unless it is expected: a browser opened the URL (426), or a peer used an HTTP session that has ended, as after a restart (410).
    /// </summary>
    private GossipWebAnswer Warned(GossipWebRequest request, GossipWebAnswer refusal)
    {
        if (refusal.Status is not (HttpStatusCode.Gone or HttpStatusCode.UpgradeRequired) && _warnings.TryTake())
        {
            GossipLog.RequestRefused(_node.Logger, SourceOf(request.Remote).ToString(), (int)refusal.Status, refusal.Reason);
        }

        return refusal;
    }

    private static bool IsPost(GossipWebRequest request) => string.Equals(request.Method, "POST", StringComparison.OrdinalIgnoreCase);

    private static bool IsLocal(GossipWebRequest request) => !request.IsForOthers && (request.Remote is null || IPAddress.IsLoopback(request.Remote.Address));

    private static NodeEndpoint SourceOf(IPEndPoint? remote) => remote is null
        ? NodeEndpoint.Nowhere
        : NodeEndpoint.From(remote.Address.IsIPv4MappedToIPv6 ? remote.Address.MapToIPv4() : remote.Address, (ushort)remote.Port);
}
