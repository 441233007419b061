using System.Net.Sockets;

namespace Gossip.Transport;

/// <summary>
/// An unusual maximum segment size, which a dialler offers in its first packet (RFC 9293 §3.7.1). Routers and NAT pass it on. A proxy opens a connection of
/// its own with the usual size, also if it keeps addresses and ports. Only Linux sets and reads the mark.
/// </summary>
internal static class MssMarker
{
    /// <summary>Below the size to which tunnels reduce the offer, because all of them carry the 1280 bytes of IPv6.</summary>
    private const int Size = 1013;

    /// <summary>Linux reports the size without the room for timestamps, if the connection has them.</summary>
    private const int TimestampBytes = 12;

    private const int TcpMaxSeg = 2;

    /// <summary>Marks a socket before it connects.</summary>
    public static void Set(Socket socket)
    {
        try
        {
            if (OperatingSystem.IsLinux())
            {
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpMaxSeg, BitConverter.GetBytes(Size));
            }
        }
        catch (SocketException)
        {
            // A sandbox may lack the option. The connection works without it.
        }
    }

    public static bool IsOn(Socket socket)
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        try
        {
            Span<byte> size = stackalloc byte[sizeof(int)];
            socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpMaxSeg, size);
            return BitConverter.ToInt32(size) is Size or (Size - TimestampBytes);
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
