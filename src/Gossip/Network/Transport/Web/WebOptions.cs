using System.Diagnostics;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>
/// Connects nodes by WebSocket or plain HTTP requests, through web servers and proxies. Use it where UDP and TCP ports are blocked. See
/// <see cref="GossipOptions.Web"/>.
/// </summary>
public sealed class WebOptions
{
    /// <summary>
    /// Gets or sets the URL at which other nodes reach this one, at most 255 bytes long. Use <c>wss://host:port/path</c> or <c>ws://…</c> for
    /// WebSockets. Use <c>https://…</c> or <c>http://…</c> if the network allows only plain HTTP requests. If the node is behind a proxy, use the proxy's URL.
    /// A web server must serve the node at this URL: call <c>MapGossip</c> or <c>AddGossipWebListener</c> from the Orleans.Gossip.AspNetCore package. Default:
    /// null, which means that other nodes reach this one by UDP and TCP only.
    /// </summary>
    public string? Address { get; set; }

    /// <summary>
    /// Gets or sets the bearer token that nodes send with each WebSocket and each request. It must be the same on all nodes, and consist of 16 to
    /// 1024 characters from ASCII letters, digits and <c>-._~+/=</c>. Protect it like a password, and note that <c>ws</c> and <c>http</c> send it in
    /// clear text. Default: null, which means that no token is sent or required.
    /// </summary>
    [JsonIgnore] // options are often logged as JSON
    [DebuggerBrowsable(DebuggerBrowsableState.Never)]
    public string? Token { get; set; }

    /// <summary>
    /// Gets or sets whether the certificates of <c>wss</c> and <c>https</c> servers are looked up in revocation lists, as with
    /// <see cref="TlsOptions.RevocationMode"/>. Default: <see cref="X509RevocationMode.NoCheck"/>.
    /// </summary>
    public X509RevocationMode RevocationMode { get; set; }

    /// <summary>
    /// Gets or sets a function that validates the certificate of a <c>wss</c> or <c>https</c> server. Default: null, which means that the platform's
    /// validation applies.
    /// </summary>
    public RemoteCertificateValidationCallback? ServerCertificateValidation { get; set; }
}
