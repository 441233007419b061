using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using Gossip.Primitives;

namespace Gossip;

/// <summary>The address of a node, or a DNS name that resolves to several nodes.</summary>
/// <remarks>
/// <list type="bullet">
/// <item><c>10.0.0.4:11511</c>, <c>[2001:db8::1]:11511</c>, <c>node-1.example:11511</c>: a host that is reached by UDP and TCP. A name covers all of its
/// IP addresses. Without a port, the port is <see cref="DefaultPort"/>. An IPv6 address needs brackets only if its last group could also be a port.</item>
/// <item><c>ws://host:port/path</c>, <c>wss://…</c>, <c>http://…</c>, <c>https://…</c>: a URL, for WebSocket or HTTP. The default port depends on the
/// scheme.</item>
/// <item><c>10.0.0.4:11511|wss://host/path</c>: the socket address and the URL of one node. The socket address is preferred.</item>
/// <item><c>srv+_gossip._tcp.example</c>: all targets of the DNS SRV records with that name, each at its own port.</item>
/// <item><c>srv+https://name/path</c>, also with the other schemes: <c>https://target:port/path</c> for each target of the SRV records.</item>
/// </list>
/// </remarks>
public sealed record GossipAddress : IParsable<GossipAddress>
{
    /// <summary>The port that is used if an address does not specify one: 11511.</summary>
    public const int DefaultPort = 11511;

    internal GossipAddress(string host, ushort port, IPAddress? ip, WebAddress? web = null, bool hasSocket = true, bool isService = false)
    {
        Host = host;
        Port = port;
        Ip = ip;
        Web = web;
        HasSocket = hasSocket;
        IsService = isService;
    }

    /// <summary>
    /// Gets the host name, the IP address without brackets, or the SRV name. If the address has both a socket address and a URL, this is the host of the
    /// socket address.
    /// </summary>
    public string Host { get; }

    /// <summary>Gets the port. It is 0 for an <c>srv+</c> address, whose ports come from the SRV records.</summary>
    public int Port { get; }

    /// <summary>Whether this is an <c>srv+</c> address, whose nodes are listed in DNS SRV records.</summary>
    public bool IsService { get; }

    /// <summary>The IP address of the socket address. Null for a host name, and for an address that is only a URL.</summary>
    internal IPAddress? Ip { get; }

    /// <summary>The URL, or null. For an <c>srv+</c> address, it holds the scheme and the path of all targets.</summary>
    internal WebAddress? Web { get; }

    /// <summary>Whether the node is reached by UDP and TCP. False when the address is only a URL.</summary>
    internal bool HasSocket { get; }

    /// <summary>Parses an address that other nodes can dial.</summary>
    /// <param name="s">The text, in one of the formats that <see cref="GossipAddress"/> lists.</param>
    /// <param name="provider">Ignored. The format does not depend on the culture.</param>
    /// <returns>The address.</returns>
    /// <exception cref="GossipAddressException">The text is not a valid address.</exception>
    /// <exception cref="ArgumentNullException"><paramref name="s"/> is null.</exception>
    public static GossipAddress Parse(string s, IFormatProvider? provider = null) =>
        GossipAddressParser.Parse(s, AddressPurpose.Dial);

    /// <summary>Parses an address that other nodes can dial.</summary>
    /// <param name="s">The text, in one of the formats that <see cref="GossipAddress"/> lists.</param>
    /// <param name="result">The address, or null.</param>
    /// <returns>Whether the text is a valid address.</returns>
    public static bool TryParse([NotNullWhen(true)] string? s, [NotNullWhen(true)] out GossipAddress? result) =>
        GossipAddressParser.TryParse(s, AddressPurpose.Dial, out result, out _);

    /// <inheritdoc cref="TryParse(string?, out GossipAddress?)"/>
    /// <param name="s">The text, in one of the formats that <see cref="GossipAddress"/> lists.</param>
    /// <param name="provider">Ignored. The format does not depend on the culture.</param>
    /// <param name="result">The address, or null.</param>
    public static bool TryParse([NotNullWhen(true)] string? s, IFormatProvider? provider, [NotNullWhen(true)] out GossipAddress? result) =>
        TryParse(s, out result);

    /// <summary>Formats the address as text that <see cref="Parse"/> can read. A socket address always includes its port.</summary>
    /// <returns>For example <c>[2001:db8::1]:11511</c>.</returns>
    public override string ToString()
    {
        if (IsService)
        {
            return GossipAddressParser.ServicePrefix + (HasSocket ? Host : Web!.Text);
        }

        if (!HasSocket)
        {
            return Web!.Text;
        }

        var socket = Host.Contains(':', StringComparison.Ordinal)
            ? string.Create(CultureInfo.InvariantCulture, $"[{Host}]:{Port}")
            : string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");
        return Web is null ? socket : $"{socket}{GossipAddressParser.AddressSeparator}{Web.Text}";
    }

    /// <summary>Parses an address to listen at. Port 0 (any free port) and the unspecified addresses (0.0.0.0 and [::]) are allowed.</summary>
    internal static GossipAddress ParseBind(string s) => GossipAddressParser.Parse(s, AddressPurpose.Bind);

    /// <summary>Parses an address to advertise. A missing port, or port 0, means the bound port.</summary>
    internal static GossipAddress ParseAdvertised(string s) => GossipAddressParser.Parse(s, AddressPurpose.Advertise);
}
