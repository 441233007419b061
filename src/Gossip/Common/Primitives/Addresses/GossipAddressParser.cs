using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text.RegularExpressions;

namespace Gossip.Primitives;

/// <summary>The purpose of an address. It decides whether port 0 and the unspecified addresses (0.0.0.0 and [::]) are allowed.</summary>
internal enum AddressPurpose
{
    /// <summary>This node dials the address.</summary>
    Dial,

    /// <summary>This node listens at the address.</summary>
    Bind,

    /// <summary>Other nodes dial the address. Its default port is the port that this node listens at.</summary>
    Advertise,
}

/// <summary>Parses a <see cref="GossipAddress"/>. For invalid input, it describes the problem and how to fix it.</summary>
internal static partial class GossipAddressParser
{
    public const string ServicePrefix = "srv+";
    public const char AddressSeparator = '|';

    private const string SchemeSeparator = "://";
    private const string HostExamples = "Write for example 10.0.0.4:11511, [2001:db8::1]:11511, node-1.example:11511";
    private const string DialExamples = ", srv+_gossip._tcp.example, wss://node-1.example/gossip or 10.0.0.4:11511|wss://node-1.example/gossip";

    /// <summary>The length of the longest address: a host and port, a separator and a URL.</summary>
    private const int MaxLength = HostAndPort.MaxLength + 1 + WebAddress.MaxSize;

    /// <summary>Takes the place of a problem that could quote a part of the secret.</summary>
    private const string HasSecret = "an address cannot contain a user, a password or parameters; for a token, set GossipOptions.Web.Token";

    /// <summary>Everything before an '@', and after a '?' or '='.</summary>
    [GeneratedRegex("^.*(?=@)|(?<=[?=]).+", RegexOptions.Singleline, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex Secrets { get; }

    public static GossipAddress Parse(string text, AddressPurpose use)
    {
        ArgumentNullException.ThrowIfNull(text);
        return TryParse(text, use, out var address, out var problem) ? address : throw new GossipAddressException(FormatError(text, problem, use));
    }

    /// <summary>
    /// Creates the message for an invalid address. It quotes only the start of the text, because a user may pass the content of a file by mistake.
    /// </summary>
    public static string FormatError(string? text, string problem, AddressPurpose use = AddressPurpose.Dial) =>
        $"'{Quote(text)}' is not a valid address: {UntrustedText.Clean(Secrets.IsMatch(text ?? "") ? HasSecret : problem)}. "
        + $"{HostExamples}{(use == AddressPurpose.Dial ? DialExamples : "")}.";

    /// <summary>Makes an invalid address safe for a message. It may be a URL or a connection string with a password.</summary>
    public static string Quote(string? text) => UntrustedText.Clean(Secrets.Replace(text ?? "", "***"), UntrustedText.MaxQuoted);

    public static bool TryParse(
        string? text, AddressPurpose use, [NotNullWhen(true)] out GossipAddress? address, [NotNullWhen(false)] out string? problem)
    {
        address = null;
        text = text is null ? null : TextValue.Unquote(text);
        if (string.IsNullOrEmpty(text))
        {
            problem = "it is empty";
            return false;
        }

        if (text.Length > MaxLength)
        {
            problem = $"it is longer than {MaxLength} characters";
            return false;
        }

        var isPair = text.Contains(AddressSeparator, StringComparison.Ordinal);
        if (!isPair && !IsService(text) && !IsUrl(text))
        {
            return TryParseSocket(text, use, out address, out problem);
        }

        if (use != AddressPurpose.Dial)
        {
            problem = "only an IP address or a host name is allowed here, with or without a port";
            return false;
        }

        if (isPair)
        {
            return TryParseSocketAndUrl(text, out address, out problem);
        }

        return IsService(text) ? TryParseService(text[ServicePrefix.Length..], out address, out problem) : TryParseUrl(text, out address, out problem);
    }

    private static bool IsService(string text) => text.StartsWith(ServicePrefix, StringComparison.OrdinalIgnoreCase);

    private static bool IsUrl(string text) => text.Contains(SchemeSeparator, StringComparison.Ordinal);

    private static bool TryParseSocket(
        string text, AddressPurpose use, [NotNullWhen(true)] out GossipAddress? address, [NotNullWhen(false)] out string? problem)
    {
        address = null;
        if (text.Length > HostAndPort.MaxLength)
        {
            problem = $"a host and a port have at most {HostAndPort.MaxLength} characters";
            return false;
        }

        if (!HostAndPort.TrySplit(text, out var host, out var portText, out problem)
            || !HostAndPort.TryParsePort(portText, use, out var port, out problem)
            || !HostAndPort.TryParseHost(host, out var ip, out problem))
        {
            var isWildcard = host is "" or "*" or "+";
            var isOnlyPort = portText is null && host.All(char.IsAsciiDigit);
            if (use == AddressPurpose.Bind && (isWildcard || isOnlyPort))
            {
                var suggestedPort = portText ?? (isWildcard ? $"{GossipAddress.DefaultPort}" : host);
                problem =
                    $"it has no host; write 0.0.0.0:{suggestedPort} for all addresses of this machine, or 127.0.0.1:{suggestedPort} for this machine only";
            }

            return false;
        }

        if (use != AddressPurpose.Bind && IsUnspecified(ip))
        {
            problem = "0.0.0.0 and [::] are for listening only, and cannot be connected to";
            return false;
        }

        address = new GossipAddress(ip?.ToString() ?? host.ToLowerInvariant(), port, ip);
        return true;
    }

    /// <summary>Parses a socket address and a URL that are joined by '|', in either order.</summary>
    private static bool TryParseSocketAndUrl(string text, [NotNullWhen(true)] out GossipAddress? address, [NotNullWhen(false)] out string? problem)
    {
        address = null;
        string[] parts = text.Split(AddressSeparator, StringSplitOptions.TrimEntries);
        if (parts.Length != 2 || IsUrl(parts[0]) == IsUrl(parts[1]))
        {
            problem = "'|' joins the socket address and the URL of one node, as in 10.0.0.4:11511|wss://node-1.example/gossip; "
                + "write other nodes as separate addresses";
            return false;
        }

        if (IsService(parts[0]) || IsService(parts[1]))
        {
            problem = "'srv+' refers to many nodes, but '|' joins two addresses of one node";
            return false;
        }

        var (socket, url) = IsUrl(parts[0]) ? (parts[1], parts[0]) : (parts[0], parts[1]);
        if (socket.Length == 0)
        {
            problem = "an address next to '|' is empty";
            return false;
        }

        if (!TryParseSocket(socket, AddressPurpose.Dial, out var first, out problem) || !TryParseUrl(url, out var second, out problem))
        {
            return false;
        }

        address = new GossipAddress(first.Host, (ushort)first.Port, first.Ip, second.Web);
        return true;
    }

    private static bool TryParseService(string text, [NotNullWhen(true)] out GossipAddress? address, [NotNullWhen(false)] out string? problem)
    {
        address = null;
        if (IsUrl(text))
        {
            if (!TryParseUrl(text, out var url, out problem))
            {
                return false;
            }

            problem = FindServiceUrlProblem(text, url.Host);
            address = problem is null ? new GossipAddress(url.Host, 0, null, url.Web, hasSocket: false, isService: true) : null;
            return address is not null;
        }

        problem = FindServiceNameProblem(text);
        address = problem is null ? new GossipAddress(text.ToLowerInvariant(), 0, null, isService: true) : null;
        return address is not null;
    }

    private static string? FindServiceUrlProblem(string url, string host)
    {
        if (HasPort(url))
        {
            return "the port of an 'srv+' address comes from DNS; leave the port out";
        }

        var isName = HostAndPort.TryParseHost(host, out var ip, out _) && ip is null;
        return isName ? null : "'srv+' needs a name, because IP addresses have no SRV records";
    }

    private static string? FindServiceNameProblem(string name)
    {
        if (name.Length == 0)
        {
            return "the name after 'srv+' is missing";
        }

        if (name.Length > HostAndPort.MaxLength)
        {
            return $"a name has at most {HostAndPort.MaxLength} characters";
        }

        if (name.Contains(':', StringComparison.Ordinal))
        {
            return "the port of an 'srv+' address comes from DNS; leave out ':' and the text after it";
        }

        if (!HostAndPort.TryParseHost(name, out var ip, out var problem))
        {
            return problem;
        }

        return ip is null ? null : "'srv+' needs a name, because IP addresses have no SRV records";
    }

    /// <summary>
    /// Parses a URL. Its host is checked as strictly as that of a socket address, because <see cref="Uri"/> would read 010.0.0.1 as 8.0.0.1.
    /// </summary>
    private static bool TryParseUrl(string text, [NotNullWhen(true)] out GossipAddress? address, [NotNullWhen(false)] out string? problem)
    {
        address = null;
        var scheme = text[..text.IndexOf(SchemeSeparator, StringComparison.Ordinal)].ToLowerInvariant();
        if (text.Length > WebAddress.MaxSize)
        {
            problem = $"a URL has at most {WebAddress.MaxSize} characters";
            return false;
        }

        if (scheme is not ("http" or "https" or "ws" or "wss"))
        {
            problem = $"the scheme '{scheme}://' is unknown; leave it out, or choose ws, wss, http or https";
            return false;
        }

        var authority = Authority(text);
        if (authority.Contains('@', StringComparison.Ordinal))
        {
            problem = "an address cannot contain a user or password; set GossipOptions.Web.Token instead";
            return false;
        }

        if (authority.Length == 0)
        {
            problem = "the host is empty";
            return false;
        }

        if (!HostAndPort.TrySplit(authority, out var host, out var port, out problem)
            || !HostAndPort.TryParsePort(port, AddressPurpose.Dial, out _, out problem)
            || !HostAndPort.TryParseHost(host, out var ip, out problem))
        {
            return false;
        }

        if (IsUnspecified(ip))
        {
            problem = "0.0.0.0 and [::] are for listening only, and cannot be connected to";
            return false;
        }

        if (!WebAddress.TryParse(text, out var web, out problem))
        {
            return false;
        }

        // Other nodes receive the URL in its normalized form, which must parse to the same URL.
        if (!WebAddress.TryParse(web.Text, out var reparsed, out _) || !reparsed.Equals(web))
        {
            problem = "the URL changes each time it is normalized, so other nodes would read a different URL; avoid escapes and special characters in its path";
            return false;
        }

        address = new GossipAddress(ip?.ToString() ?? host.ToLowerInvariant(), (ushort)web.Uri.Port, null, web, hasSocket: false);
        return true;
    }

    private static string Authority(string url)
    {
        var rest = url[(url.IndexOf(SchemeSeparator, StringComparison.Ordinal) + SchemeSeparator.Length)..];
        var end = rest.AsSpan().IndexOfAny('/', '?', '#');
        return end < 0 ? rest : rest[..end];
    }

    private static bool HasPort(string url) => HostAndPort.TrySplit(Authority(url), out _, out var port, out _) && port is not null;

    private static bool IsUnspecified([NotNullWhen(true)] IPAddress? ip) => ip is not null && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any));
}
