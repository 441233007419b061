using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Gossip.SiloProgram.Twins;

/// <summary>A transparent proxy, as in a service mesh. It accepts each connection before it knows whether the destination does.</summary>
internal static class Sidecar
{
    // Linux's SOL_IP, SO_ORIGINAL_DST, SOL_SOCKET and SO_MARK.
    private const int IpLevel = 0;
    private const int OriginalDestination = 80;
    private const int SocketLevel = 1;
    private const int Mark = 36;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Listens from the time that its input names, so that neither a slow start nor a busy test lengthens a restart.</summary>
    public static async Task RunAsync()
    {
        using var listener = new TcpListener(IPAddress.Any, Protocol.SidecarPort);
        listener.Server.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true); // its predecessor may still be dying
        Console.WriteLine(Protocol.SidecarWaits);
        Protocol.SleepUntil(TimeSpan.Parse(Console.ReadLine()!, CultureInfo.InvariantCulture));
        listener.Start();
        Console.WriteLine(Protocol.SidecarListens);
        while (true)
        {
            var incoming = await listener.AcceptSocketAsync();
            _ = RelayAsync(incoming);
        }
    }

    private static async Task RelayAsync(Socket incoming)
    {
        await using var source = new NetworkStream(incoming, ownsSocket: true);
        using var outgoing = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        incoming.NoDelay = true;
        outgoing.NoDelay = true;
        outgoing.SetRawSocketOption(SocketLevel, Mark, BitConverter.GetBytes(Protocol.SidecarMark));
        await outgoing.ConnectAsync(DestinationOf(incoming)).WaitAsync(ConnectTimeout);

        await using var destination = new NetworkStream(outgoing, ownsSocket: true);
        await Task.WhenAny(source.CopyToAsync(destination), destination.CopyToAsync(source));
    }

    private static IPEndPoint DestinationOf(Socket redirected)
    {
        Span<byte> address = stackalloc byte[16]; // sockaddr_in
        redirected.GetRawSocketOption(IpLevel, OriginalDestination, address);
        return new IPEndPoint(new IPAddress(address[4..8]), BinaryPrimitives.ReadUInt16BigEndian(address[2..4]));
    }
}
