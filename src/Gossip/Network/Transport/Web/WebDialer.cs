using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Net.WebSockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>Opens connections to WebSocket and HTTP addresses. Each node has one dialer, so that all its links share one HTTP connection pool.</summary>
internal sealed class WebDialer : IDisposable
{
    private readonly string? _token;
    private readonly TimeProvider _time;
    private readonly HttpMessageInvoker _client;

    public WebDialer(WebOptions options, TimeProvider time, UrlHostResolver? hosts)
    {
        _token = options.Token;
        _time = time;
        var handler = new SocketsHttpHandler
        {
            UseCookies = false,
            AllowAutoRedirect = false, // the token must not be sent to another server
            ActivityHeadersPropagator = null, // a connection outlives the trace of the call that opened it
            EnableMultipleHttp2Connections = true, // the nodes behind one proxy can need more streams than one HTTP/2 connection allows
            ConnectCallback = (context, token) => ConnectAsync(context.DnsEndPoint, hosts, token),
        };
        handler.SslOptions.RemoteCertificateValidationCallback = options.ServerCertificateValidation;
        handler.SslOptions.CertificateRevocationCheckMode = options.RevocationMode;
        _client = new HttpMessageInvoker(handler);
    }

    public ILinkOpening Dial(NodeEndpoint peer) => new LazyLink(peer, OpenAsync);

    public void Dispose() => _client.Dispose();

    private static async ValueTask<Stream> ConnectAsync(DnsEndPoint server, UrlHostResolver? hosts, CancellationToken cancellationToken)
    {
        var lookup = hosts?.ResolveAsync(server.Host, cancellationToken) ?? Dns.GetHostAddressesAsync(server.Host, cancellationToken);
        var socket = await FailFastConnect.ConnectAsync(await lookup.ConfigureAwait(false), server.Port, cancellationToken).ConfigureAwait(false);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private async ValueTask<IByteLink> OpenAsync(NodeEndpoint peer, CancellationToken cancellationToken) =>
        peer.Web!.IsWebSocket
            ? await OpenWebSocketAsync(peer, cancellationToken).ConfigureAwait(false)
            : await OpenHttpSessionAsync(peer, cancellationToken).ConfigureAwait(false);

    private Task<HttpLink> OpenHttpSessionAsync(NodeEndpoint peer, CancellationToken cancellationToken) =>
        HttpLink.OpenAsync(new HttpExchange(_client, peer.Web!.HttpUri, _token, _time), peer, _time, cancellationToken);

    private async ValueTask<IByteLink> OpenWebSocketAsync(NodeEndpoint peer, CancellationToken cancellationToken)
    {
        var socket = new ClientWebSocket();
        try
        {
            socket.Options.CollectHttpResponseDetails = true;
            socket.Options.KeepAliveInterval = WebSocketLink.KeepAlivePeriod;
            if (_token is not null)
            {
                socket.Options.SetRequestHeader("Authorization", new AuthenticationHeaderValue("Bearer", _token).ToString());
            }

            await socket.ConnectAsync(peer.Web!.Uri, _client, cancellationToken).ConfigureAwait(false);
            return new WebSocketLink(socket, peer);
        }
        catch (WebSocketException error)
        {
            var status = socket.HttpStatusCode;
            socket.Dispose();
            if (status == HttpStatusCode.UpgradeRequired)
            {
                // A proxy removed the upgrade headers before the request reached the node. Fall back to plain HTTP requests.
                return await OpenHttpSessionAsync(peer, cancellationToken).ConfigureAwait(false);
            }

            if (status is >= HttpStatusCode.OK)
            {
                throw new LinkRefusedException(status, error);
            }

            // Unwrap the SocketException, which callers use to recognise a refused connection: a sign that the peer is down.
            throw error.GetBaseException() is SocketException reason ? reason : error;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
