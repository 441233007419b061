using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Primitives;

/// <summary>
/// The endpoint of a peer: a socket address (IP address and port), a web address (a URL for WebSocket or HTTP), or both. It is a value type, because an
/// <see cref="IPEndPoint"/> would cost an allocation per packet. IPv4 addresses are stored in IPv4-mapped IPv6 form, so equality is a comparison of bits.
/// </summary>
/// <param name="Address">The IP address; zero when the node has only a web address.</param>
/// <param name="Port">The port; zero when there is none.</param>
/// <param name="Web">The web address, or null.</param>
internal readonly record struct NodeEndpoint(Bits128 Address, ushort Port, WebAddress? Web = null)
{
    private const int Ipv4Size = 4;
    private const int Ipv6Size = 16;
    private const ulong MappedPrefix = 0x0000_FFFF_0000_0000;

    /// <summary>The endpoint of a node that does not listen. It cannot be dialled.</summary>
    public static NodeEndpoint NotListening => FromIpv4(0, 0);

    public bool IsNone => Port == 0 && Address.IsZero && Web is null;

    /// <summary>Whether the node is reached by UDP and TCP.</summary>
    public bool HasSocket => Port != 0;

    /// <summary>The endpoint without its socket address; the default value if it has no web address.</summary>
    public NodeEndpoint WebPart => Web is null ? default : From(Web);

    /// <summary>The endpoint without its web address. It is <see cref="NotListening"/> for a node that has no socket address.</summary>
    public NodeEndpoint SocketPart => HasSocket ? this with { Web = null } : NotListening;

    public bool IsIpv4 => Address.High == 0 && Address.Low >> 32 == MappedPrefix >> 32;

    public uint Ipv4Bits => (uint)Address.Low;

    public bool IsLoopback => Web is null ? IsLoopbackIp : Web.Uri.IsLoopback && (!HasSocket || IsLoopbackIp);

    /// <summary>Whether the address is 0.0.0.0 or [::]. A node can listen at such an address, but other nodes cannot dial it.</summary>
    public bool IsUnspecified => (HasSocket || Web is null) && (IsIpv4 ? Ipv4Bits == 0 : Address.IsZero);

    private bool IsLoopbackIp => IsIpv4 ? Ipv4Bits >> 24 == 127 : Address is { High: 0, Low: 1 };

    /// <summary>
    /// Whether both endpoints have the same socket address or the same web address. One match is enough to show that they belong to the same node, because an
    /// endpoint may list only one of the two addresses.
    /// </summary>
    public bool SharesAddressWith(in NodeEndpoint other)
    {
        var sharesSocket = HasSocket && Port == other.Port && Address == other.Address;
        return sharesSocket || (Web is not null && Web.Equals(other.Web));
    }

    public static NodeEndpoint From(WebAddress web) => new(default, 0, web);

    public static NodeEndpoint FromIpv4(uint bits, ushort port) => new(new Bits128(0, MappedPrefix | bits), port);

    public static NodeEndpoint From(IPEndPoint endpoint) => From(endpoint.Address, (ushort)endpoint.Port);

    public static NodeEndpoint From(IPAddress address, ushort port)
    {
        Span<byte> bytes = stackalloc byte[Ipv6Size];
        if (address.AddressFamily == AddressFamily.InterNetwork)
        {
            address.TryWriteBytes(bytes, out _);
            return FromIpv4(BinaryPrimitives.ReadUInt32BigEndian(bytes), port);
        }

        address.TryWriteBytes(bytes, out _);
        return new NodeEndpoint(Bits128.Read(bytes), port);
    }

    public IPAddress ToIPAddress()
    {
        Span<byte> bytes = stackalloc byte[Ipv6Size];
        if (IsIpv4)
        {
            BinaryPrimitives.WriteUInt32BigEndian(bytes, Ipv4Bits);
            return new IPAddress(bytes[..Ipv4Size]);
        }

        Address.Write(bytes);
        return new IPAddress(bytes);
    }

    public IPEndPoint ToIPEndPoint() => new(ToIPAddress(), Port);

    public override string ToString()
    {
        if (Web is null)
        {
            return ToIPEndPoint().ToString();
        }

        return HasSocket ? $"{ToIPEndPoint()}|{Web}" : Web.ToString();
    }
}
