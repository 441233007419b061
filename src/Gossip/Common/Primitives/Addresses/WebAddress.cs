using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace Gossip.Primitives;

/// <summary>The URL at which a node is reached over WebSocket or HTTP. It is normalized, so that equivalent URLs compare as equal.</summary>
internal sealed record WebAddress
{
    /// <summary>The maximum URL length in bytes. A URL of this length still fits in a datagram together with the rest of a member's record.</summary>
    public const int MaxSize = 255;

    private WebAddress(Uri uri)
    {
        Uri = uri;
        Text = uri.AbsoluteUri;
    }

    public Uri Uri { get; }

    public string Text { get; }

    public bool IsWebSocket => Uri.Scheme is "ws" or "wss";

    /// <summary>Whether the connection is encrypted (<c>wss</c> or <c>https</c>).</summary>
    public bool IsEncrypted => Uri.Scheme is "wss" or "https";

    /// <summary>The URL for HTTP requests: the same URL with the scheme <c>http</c> or <c>https</c>.</summary>
    public Uri HttpUri => IsWebSocket ? new UriBuilder(Uri) { Scheme = HttpScheme }.Uri : Uri;

    private string HttpScheme => IsEncrypted ? "https" : "http";

    /// <summary>Parses a URL with the scheme <c>ws</c>, <c>wss</c>, <c>http</c> or <c>https</c>, a host, a port and a path.</summary>
    /// <param name="text">The text.</param>
    /// <param name="address">The address, or null.</param>
    /// <param name="problem">The problem and how to fix it, as a lower-case phrase without a full stop. Null if the text is valid.</param>
    public static bool TryParse(string text, [NotNullWhen(true)] out WebAddress? address, [NotNullWhen(false)] out string? problem)
    {
        address = null;
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri))
        {
            problem = "it is not a URL; an IPv6 address needs brackets, as in https://[::1]:8443/gossip";
            return false;
        }

        problem = uri switch
        {
            { Scheme: not ("ws" or "wss" or "http" or "https") } => $"the scheme '{uri.Scheme}' is not one of ws, wss, http, https",
            { Host.Length: 0 } => "the host is missing",
            { Port: 0 } => "port 0 cannot be connected to",
            { UserInfo.Length: > 0 } => "an address cannot contain a user or password; set GossipOptions.Web.Token instead",
            { Query.Length: > 0 } or { Fragment.Length: > 0 } => "a '?' or '#' part is not allowed",
            _ when Encoding.UTF8.GetByteCount(uri.AbsoluteUri) > MaxSize => $"it is longer than {MaxSize} bytes",
            _ => null,
        };
        if (problem is not null)
        {
            return false;
        }

        address = new WebAddress(uri);
        return true;
    }

    /// <summary>Creates a copy of the URL with another host and port. Returns false if the result is not a valid address.</summary>
    public bool TryWithHostAndPort(string host, ushort port, [NotNullWhen(true)] out WebAddress? result)
    {
        result = null;
        return port != 0 && HostAndPort.CheckName(host) is null
            && TryParse(string.Create(CultureInfo.InvariantCulture, $"{Uri.Scheme}://{host}:{port}{Uri.AbsolutePath}"), out result, out _);
    }

    public bool Equals(WebAddress? other) => other is not null && string.Equals(Text, other.Text, StringComparison.Ordinal);

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => Text;
}
