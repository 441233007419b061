using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Twins.App;

/// <summary>A transparent proxy, as in a service mesh. It accepts each connection before it knows whether the destination does.</summary>
internal static class Sidecar
{
    // Linux's SOL_IP, SO_ORIGINAL_DST, SOL_SOCKET and SO_MARK.
    private const int IpLevel = 0;
    private const int OriginalDestination = 80;
    private const int SocketLevel = 1;
    private const int Mark = 36;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Listens only after a line of input, so that a slow start of this process does not lengthen a restart.</summary>
    public static async Task RunAsync()
    {
        using var listener = new TcpListener(IPAddress.Any, Protocol.SidecarPort);
        Console.WriteLine(Protocol.SidecarWaits);
        Console.ReadLine();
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
