using System.Net;
using System.Net.Sockets;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// A free loopback TCP port, reserved for one of the silo's listeners. The port is tested first, because Orleans would silently share a port with
/// another process. The reservation is a UDP socket bound to the same port number. It keeps silos that start at the same time from choosing the same port.
/// </summary>
internal sealed class SiloPort : IDisposable
{
    private const int MaxAttempts = 300;

    private readonly Socket? _reservation;

    private SiloPort(int number, Socket? reservation) => (Number, _reservation) = (number, reservation);

    public int Number { get; }

    /// <summary>Finds and reserves the first free port.</summary>
    /// <param name="first">The first port to try. If no port is free, this port is returned anyway, and options validation then rejects it.</param>
    /// <param name="except">A port to skip: the silo's gossip port, which is opened later.</param>
    public static SiloPort Reserve(int first, int except)
    {
        for (var port = first; port < first + MaxAttempts; port++)
        {
            var endpoint = new IPEndPoint(IPAddress.Loopback, port);
            if (port != except && TryBind(endpoint, SocketType.Dgram, ProtocolType.Udp) is { } reservation)
            {
                if (!IsInUse(endpoint))
                {
                    return new SiloPort(port, reservation);
                }

                reservation.Dispose();
            }
        }

        return new SiloPort(first, null);
    }

    /// <summary>Whether a process listens at an endpoint.</summary>
    public static bool IsInUse(IPEndPoint endpoint)
    {
        using var probe = TryBind(endpoint, SocketType.Stream, ProtocolType.Tcp);
        return probe is null;
    }

    public void Dispose() => _reservation?.Dispose();

    /// <summary>
    /// Binds a socket, or returns null if the port is in use. Other errors are ignored, because the silo's listener reports them when it starts.
    /// </summary>
    private static Socket? TryBind(IPEndPoint endpoint, SocketType type, ProtocolType protocol)
    {
        var socket = new Socket(endpoint.AddressFamily, type, protocol);
        try
        {
            socket.Bind(endpoint);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            socket.Dispose();
            return null;
        }
        catch (SocketException)
        {
            // For example, the address does not belong to this machine.
        }

        return socket;
    }
}
