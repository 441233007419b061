using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Primitives;

/// <summary>Parses a host and a port, alone or in a URL.</summary>
internal static class HostAndPort
{
    /// <summary>The maximum length of the input: a name with its trailing dot, a colon and a 5-digit port.</summary>
    public const int MaxLength = MaxNameLength + 1 + 1 + 5;

    /// <summary>The RFC 1035 length limits for a name and for each of its labels.</summary>
    private const int MaxNameLength = 253;
    private const int MaxLabelLength = 63;

    /// <summary>Splits a text into host and port. The port is null when there is none. An IPv6 host keeps its brackets.</summary>
    public static bool TrySplit(string text, out string host, out string? port, [NotNullWhen(false)] out string? problem)
    {
        host = text;
        port = null;
        problem = null;
        if (text[0] == '[')
        {
            var close = text.IndexOf(']', StringComparison.Ordinal);
            if (close < 0)
            {
                problem = "the closing ']' is missing";
            }
            else if (close + 1 < text.Length && text[close + 1] != ':')
            {
                problem = "only ':' and a port may follow ']'";
            }
            else
            {
                host = text[..(close + 1)];
                port = close + 1 < text.Length ? text[(close + 2)..] : null;
            }

            return problem is null;
        }

        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon < 0)
        {
            return true;
        }

        if (colon != text.LastIndexOf(':'))
        {
            return TrySplitIpv6(text, out host, out port, out problem);
        }

        host = text[..colon];
        port = text[(colon + 1)..];
        return true;
    }

    /// <summary>Parses a port. A missing port defaults to <see cref="GossipAddress.DefaultPort"/>, or to 0 for an advertised address.</summary>
    public static bool TryParsePort(string? text, AddressPurpose use, out ushort port, [NotNullWhen(false)] out string? problem)
    {
        port = use == AddressPurpose.Advertise ? (ushort)0 : (ushort)GossipAddress.DefaultPort;
        problem = null;
        if (text is null)
        {
            return true;
        }

        var lowest = use == AddressPurpose.Dial ? 1 : 0;
        if (text.Length == 0)
        {
            problem = "the port after ':' is missing";
        }
        else if (!text.All(char.IsAsciiDigit))
        {
            problem = $"the port '{text}' is not a number";
        }
        else if (!ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) || port < lowest)
        {
            problem = $"the port {text} is out of range ({lowest} to {ushort.MaxValue})";
        }

        return problem is null;
    }

    /// <summary>Parses a host. <paramref name="ip"/> is null for a host name.</summary>
    public static bool TryParseHost(string host, out IPAddress? ip, [NotNullWhen(false)] out string? problem)
    {
        ip = null;
        problem = host switch
        {
            "" => "the host is empty",
            ['[', .. var inner, ']'] => ParseIpv6(inner, out ip),
            _ when host.All(static c => char.IsAsciiDigit(c) || c == '.') => ParseIpv4(host, out ip),
            _ => CheckName(host),
        };
        return problem is null;
    }

    /// <summary>
    /// Splits an IPv6 address that has no brackets into host and port. Kubernetes produces such text from <c>$(POD_IP):11511</c>. The last group can be a
    /// port or a part of the address. Ambiguous input is rejected.
    /// </summary>
    private static bool TrySplitIpv6(string text, out string host, out string? port, [NotNullWhen(false)] out string? problem)
    {
        var colon = text.LastIndexOf(':');
        var front = text[..colon];
        var last = text[(colon + 1)..];
        var isAddressWithoutPort = IsIpv6(text);
        var hasPort = IsIpv6(front) && last.All(char.IsAsciiDigit);
        host = hasPort ? $"[{front}]" : $"[{text}]";
        port = hasPort ? last : null;
        problem = (isAddressWithoutPort, hasPort) switch
        {
            (true, true) => $"its last group can be a port or a part of the IPv6 address; write [{front}]:{last} or [{text}]:{GossipAddress.DefaultPort}",
            (false, false) =>
                $"it has more than one ':', but is not an IPv6 address; write an IPv6 address and its port as in [::1]:{GossipAddress.DefaultPort}",
            _ => null,
        };
        return problem is null;
    }

    private static bool IsIpv6(string text) => IPAddress.TryParse(text, out var ip) && ip.AddressFamily == AddressFamily.InterNetworkV6;

    private static string? ParseIpv6(string text, out IPAddress? ip)
    {
        ip = null;
        if (text.Contains('%', StringComparison.Ordinal))
        {
            return "an IPv6 zone ('%…') is valid on one host only, and is not supported";
        }

        if (!IPAddress.TryParse(text, out ip) || ip.AddressFamily != AddressFamily.InterNetworkV6)
        {
            return $"'{text}' between the brackets is not an IPv6 address";
        }

        if (ip.IsIPv4MappedToIPv6)
        {
            ip = ip.MapToIPv4();
        }

        return null;
    }

    /// <summary>
    /// Parses an IPv4 address of four decimal numbers. The historic forms (10.1, 0177.1) are rejected, because they do not denote the host that a reader
    /// would expect.
    /// </summary>
    private static string? ParseIpv4(string text, out IPAddress? ip) =>
        IPAddress.TryParse(text, out ip) && ip.ToString() == text ? null : $"'{text}' is not an IPv4 address";

    /// <summary>Describes what is wrong with a host name. Returns null for a valid name.</summary>
    public static string? CheckName(string host)
    {
        foreach (var c in host)
        {
            // RFC 952 does not allow the underscore, but names in container networks often have it.
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('-' or '.' or '_'))
            {
                return $"a host name cannot contain the character '{c}'";
            }
        }

        var name = host.EndsWith('.') ? host[..^1] : host;
        if (name.Length > MaxNameLength)
        {
            return $"the host is longer than {MaxNameLength} characters";
        }

        return name.Split('.').Any(static label => label.Length is 0 or > MaxLabelLength)
            ? $"a part of the host between dots is empty or longer than {MaxLabelLength} characters"
            : null;
    }
}
