using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Gossip.Node;

/// <summary>An address of a network interface.</summary>
/// <param name="Address">The address.</param>
/// <param name="PrefixLength">The length of the prefix that its direct neighbours share with it.</param>
/// <param name="Name">The system's name for the interface.</param>
internal sealed record InterfaceAddress(IPAddress Address, int PrefixLength, string Name)
{
    /// <summary>The length of the name that Docker gives the bridge of a user's network: <c>br-</c> and twelve digits.</summary>
    private const int DockerBridgeNameLength = 15;

    private static readonly string[] BridgePrefixes =
        ["docker", "podman", "cni", "virbr", "lxcbr", "lxdbr", "vEthernet (WSL", "vEthernet (Default Switch)", "vEthernet (nat)"];

    /// <summary>Whether the interface only leads to the machine's own containers or guests.</summary>
    public bool IsHostBridge =>
        Array.Exists(BridgePrefixes, prefix => Name.StartsWith(prefix, StringComparison.Ordinal))
        || (Name.StartsWith("br-", StringComparison.Ordinal) && Name.Length == DockerBridgeNameLength);

    public bool IsNeighbourOf(IPAddress other) => new IPNetwork(Address, PrefixLength).Contains(other);
}

/// <summary>The addresses of a machine that others may be able to reach.</summary>
/// <param name="Interfaces">Those with a gateway come first, because the virtual interfaces of container engines and hypervisors have none.</param>
/// <param name="SourceFor">Gets the address from which the machine sends to another one, or null if it has no route there.</param>
internal sealed record MachineAddresses(IReadOnlyList<InterfaceAddress> Interfaces, Func<IPAddress, IPAddress?> SourceFor)
{
    /// <exception cref="GossipAddressException">The process may not list the interfaces.</exception>
    public static MachineAddresses Read() => Read(NetworkInterface.GetAllNetworkInterfaces);

    /// <inheritdoc cref="Read()"/>
    public static MachineAddresses Read(Func<NetworkInterface[]> listInterfaces)
    {
        var interfaces = List(listInterfaces)
            .Where(static nic => nic.OperationalStatus == OperationalStatus.Up && nic.NetworkInterfaceType != NetworkInterfaceType.Loopback)
            .Select(static nic => (nic.Name, Ip: nic.GetIPProperties()))
            .OrderByDescending(static nic => nic.Ip.GatewayAddresses.Any(static gateway => !IsUnspecified(gateway.Address)))
            .SelectMany(static nic => nic.Ip.UnicastAddresses, static (nic, unicast) => new InterfaceAddress(unicast.Address, unicast.PrefixLength, nic.Name))
            .Where(static each => IsReachable(each.Address));
        return new MachineAddresses([.. interfaces], FindSource);
    }

    public static bool IsUnspecified(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    public InterfaceAddress? Find(IPAddress? address) => Interfaces.FirstOrDefault(each => each.Address.Equals(address));

    /// <summary>Whether an address is neither loopback nor link-local (RFC 3927).</summary>
    public static bool IsReachable(IPAddress ip) =>
        !IPAddress.IsLoopback(ip)
        && !ip.IsIPv6LinkLocal
        && !(ip.AddressFamily == AddressFamily.InterNetwork && ip.GetAddressBytes() is [169, 254, ..]);

    private static NetworkInterface[] List(Func<NetworkInterface[]> listInterfaces)
    {
        try
        {
            return listInterfaces();
        }
        catch (NetworkInformationException e)
        {
            throw new GossipAddressException(
                $"This process may not list the machine's addresses: {e.Message}. In a systemd unit, add AF_NETLINK to RestrictAddressFamilies. "
                + "Or set Gossip:BindAddress to the machine's address, and on a silo also Orleans:Endpoints:AdvertisedIPAddress.",
                e);
        }
    }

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
