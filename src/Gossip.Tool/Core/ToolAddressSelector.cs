using System.Net;
using System.Net.Sockets;

namespace Gossip.Tool;

/// <summary>Chooses the address of the tool's member where the settings have none, as those of a client.</summary>
internal static class ToolAddressSelector
{
    public static bool HasRemoteSeed(GossipOptions options) => RemoteSeedsOf(options).Any();

    /// <summary>Members beyond loopback could not reach a node that listens there.</summary>
    public static void ReachSeeds(GossipOptions options)
    {
        if (options.BindAddress == NodeSettings.DefaultBindAddress && RemoteSeedsOf(options).Select(Towards).OfType<IPAddress>().FirstOrDefault() is { } own)
        {
            options.BindAddress = new IPEndPoint(own, 0).ToString();
        }
    }

    /// <summary>Gets the address from which this machine reaches a member beyond loopback. Connecting a UDP socket sends nothing.</summary>
    public static IPAddress? Towards(IPEndPoint member)
    {
        if (member.Port == 0 || IPAddress.IsLoopback(member.Address))
        {
            return null;
        }

        try
        {
            using var socket = new Socket(member.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(member);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null; // without a route, only the operator can choose a BindAddress
        }
    }

    private static IEnumerable<IPEndPoint> RemoteSeedsOf(GossipOptions options) => options.Seeds
        .Select(static seed => GossipAddress.TryParse(seed, out var address) ? address.Ip : null)
        .OfType<IPAddress>()
        .Where(static address => !IPAddress.IsLoopback(address))
        .Select(static address => new IPEndPoint(address, GossipAddress.DefaultPort));
}
