using System.Net.Sockets;

namespace Gossip.Transport;

/// <summary>Keeps NAT and firewalls from forgetting an idle TCP connection. The times are those of Orleans, so that the same networks suit both.</summary>
internal static class KeepAlive
{
    public const int IdleSeconds = 90;

    private const int IntervalSeconds = 30;

    public static void TurnOn(Socket socket)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, IdleSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, IntervalSeconds);
        }
        catch (SocketException)
        {
            // Some systems lack these options. The connection works without them.
        }
    }
}
