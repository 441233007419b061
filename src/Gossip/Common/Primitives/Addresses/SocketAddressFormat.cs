using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Primitives;

/// <summary>
/// Converts endpoints to and from the socket addresses of the operating system, so that datagrams need no <see cref="IPEndPoint"/> objects. The first bytes
/// of a socket address differ between systems (BSD has a length byte), but <see cref="SocketAddress.Family"/> hides that difference. The port and the address
/// have the same offsets on all systems.
/// </summary>
internal static class SocketAddressFormat
{
    private const int PortOffset = 2;
    private const int Ipv4Offset = 4;
    private const int Ipv4End = 8;
    private const int Ipv6Offset = 8; // after the flow label
    private const int Ipv6End = 24;

    public static bool TryRead(SocketAddress source, out NodeEndpoint endpoint)
    {
        var bytes = source.Buffer.Span[..source.Size];
        switch (source.Family)
        {
            case AddressFamily.InterNetwork when bytes.Length >= Ipv4End:
                endpoint = NodeEndpoint.FromIpv4(BinaryPrimitives.ReadUInt32BigEndian(bytes[Ipv4Offset..]), ReadPort(bytes));
                return true;

            // A dual-mode socket reports IPv4 senders as IPv4-mapped addresses, which is also how NodeEndpoint stores them.
            case AddressFamily.InterNetworkV6 when bytes.Length >= Ipv6End:
                endpoint = new NodeEndpoint(Bits128.Read(bytes[Ipv6Offset..]), ReadPort(bytes));
                return true;

            default:
                endpoint = default;
                return false;
        }
    }

    /// <summary>Creates the address for a socket of <paramref name="family"/>. An IPv6 socket needs IPv4 addresses in their mapped form.</summary>
    public static SocketAddress Create(in NodeEndpoint endpoint, AddressFamily family)
    {
        var address = endpoint.ToIPAddress();
        return new IPEndPoint(family == AddressFamily.InterNetworkV6 ? address.MapToIPv6() : address, endpoint.Port).Serialize();
    }

    private static ushort ReadPort(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt16BigEndian(bytes[PortOffset..]);
}
