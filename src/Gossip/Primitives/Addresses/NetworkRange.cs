using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Primitives;

/// <summary>
/// A network in CIDR notation (RFC 4632, RFC 4291 §2.3). Like endpoints, IPv4 networks are stored in IPv4-mapped IPv6 form, so they also match IPv4 peers
/// that connect through an IPv6 socket.
/// </summary>
internal readonly record struct NetworkRange(Bits128 Prefix, Bits128 Mask)
{
    private const int Bits = 128;
    private const int Ipv4Bits = 32;

    public bool Contains(in NodeEndpoint endpoint) => (endpoint.Address & Mask) == Prefix;

    /// <summary>Parses a network, such as <c>10.0.0.0/8</c> or <c>fd00::/8</c>, or a single address.</summary>
    /// <exception cref="GossipAddressException">The text is not a network. The message says how to correct it.</exception>
    public static NetworkRange Parse(string? text)
    {
        var input = text.AsSpan().Trim();
        var slash = input.IndexOf('/');
        if (!IPAddress.TryParse(slash < 0 ? input : input[..slash], out var address)
            || address is { AddressFamily: AddressFamily.InterNetworkV6, ScopeId: not 0 })
        {
            throw new GossipAddressException(
                $"'{text}' is not a network. Write it as 10.0.0.0/8, fd00::/8 or a single address, without a host name or a zone.");
        }

        if (slash < 0 && SuggestCidr(address, input) is { } network)
        {
            throw new GossipAddressException(
                $"'{text}' looks like a network, but has no prefix length. "
                + $"Write {network} for the network, or {address}/{address.GetAddressBytes().Length * 8} for the single address.");
        }

        if (slash >= 0 && address.AddressFamily == AddressFamily.InterNetwork && address.ToString() != PadToFourOctets(input[..slash]))
        {
            throw new GossipAddressException($"'{text}' is not a network. Write all four numbers of its address without leading zeros, as in 192.168.0.0/16.");
        }

        var size = address.AddressFamily == AddressFamily.InterNetwork ? Ipv4Bits : Bits;
        var length = size;
        if (slash >= 0 && (!int.TryParse(input[(slash + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out length) || length > size))
        {
            throw new GossipAddressException($"'{text}' is not a network. The number after the slash is its prefix length, 0 to {size} bits.");
        }

        var mask = Mask128(Bits - size + length);
        UInt128 bits = NodeEndpoint.From(address, 0).Address;
        return (bits & mask) == bits
            ? new NetworkRange(bits, mask)
            : throw new GossipAddressException(
                $"'{text}' is not a network, because it has bits set after its {length}-bit prefix. "
                + $"Write {new NodeEndpoint(bits & mask, 0).ToIPAddress()}/{length} for the network, or {address} for the single address.");
    }

    /// <summary>
    /// Suggests the CIDR notation for text that looks like a network but has no prefix length, such as <c>10.0.0.0</c> or <c>192.168</c>. (.NET would parse
    /// the latter as 192.0.0.168.) Returns null if the text looks like a host address.
    /// </summary>
    private static string? SuggestCidr(IPAddress address, ReadOnlySpan<char> input)
    {
        if (address.AddressFamily == AddressFamily.InterNetworkV6)
        {
            return input.EndsWith("::")
                ? string.Create(CultureInfo.InvariantCulture, $"{address}/{16 * input.ToString().Split(':', StringSplitOptions.RemoveEmptyEntries).Length}")
                : null;
        }

        var parts = input.ToString().TrimEnd('.').Split('.').ToList();
        while (parts.Count > 0 && parts[^1] == "0")
        {
            parts.RemoveAt(parts.Count - 1);
        }

        return parts.Count == 4
            ? null
            : string.Create(CultureInfo.InvariantCulture, $"{string.Join('.', parts.Concat(["0", "0", "0", "0"]).Take(4))}/{8 * parts.Count}");
    }

    /// <summary>
    /// Pads a shortened IPv4 network with zeros to four numbers. Comparing the result with the parsed address detects misreadings: .NET parses 192.168 as
    /// 192.0.0.168, and 010 as 8.
    /// </summary>
    private static string PadToFourOctets(ReadOnlySpan<char> input) =>
        string.Join('.', input.ToString().Split('.').Concat(["0", "0", "0", "0"]).Take(4));

    private static UInt128 Mask128(int length) => length == 0 ? UInt128.Zero : UInt128.MaxValue << (Bits - length);
}
