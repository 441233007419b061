using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Gossip.Node;

/// <summary>An address of a network card.</summary>
/// <param name="Address">The address.</param>
/// <param name="PrefixLength">The length of the prefix that its direct neighbours share with it.</param>
internal sealed record Card(IPAddress Address, int PrefixLength)
{
    public bool IsNeighbourOf(IPAddress other) => new IPNetwork(Address, PrefixLength).Contains(other);
}

/// <summary>The addresses of a machine that others may be able to reach. The provider compiles this file too, so it uses only the public API.</summary>
/// <param name="Cards">Those with a gateway come first, because the virtual cards of container engines and hypervisors have none.</param>
/// <param name="SourceFor">Gets the address from which the machine sends to another one, or null if it has no route there.</param>
internal sealed record MachineAddresses(IReadOnlyList<Card> Cards, Func<IPAddress, IPAddress?> SourceFor)
{
    public static MachineAddresses Read()
    {
        var cards = NetworkInterface.GetAllNetworkInterfaces()
            .Where(static nic => nic.OperationalStatus == OperationalStatus.Up && nic.NetworkInterfaceType != NetworkInterfaceType.Loopback)
            .Select(static nic => nic.GetIPProperties())
            .OrderByDescending(static ip => ip.GatewayAddresses.Any(static gateway => !IsUnspecified(gateway.Address)))
            .SelectMany(static ip => ip.UnicastAddresses)
            .Where(static unicast => IsReachable(unicast.Address))
            .Select(static unicast => new Card(unicast.Address, unicast.PrefixLength));
        return new MachineAddresses([.. cards], FindSource);
    }

    public static bool IsUnspecified(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    public Card? Find(IPAddress? address) => Cards.FirstOrDefault(card => card.Address.Equals(address));

    private static bool IsReachable(IPAddress ip) =>
        !IPAddress.IsLoopback(ip)
        && !ip.IsIPv6LinkLocal
        && !(ip.AddressFamily == AddressFamily.InterNetwork && ip.GetAddressBytes() is [169, 254, ..]); // link-local (RFC 3927)

    /// <summary>Connecting a UDP socket only looks the route up. No packet is sent.</summary>
    private static IPAddress? FindSource(IPAddress target)
    {
        try
        {
            using var socket = new Socket(target.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(target, GossipAddress.DefaultPort);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
