using System.Net;
using System.Net.Sockets;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// A free loopback TCP port, reserved for one of the silo's listeners. The port is tested first, because Orleans would silently share a port with
/// another process. The reservation is a UDP socket bound to the same port number. It keeps silos that start at the same time from choosing the same port.
/// </summary>
internal sealed class SiloPort : IDisposable
{
    /// <summary>The number of ports to try. Windows can reserve several blocks of 100 ports in a row.</summary>
    private const int MaxAttempts = 1000;

    private readonly Socket? _reservation;

    private SiloPort(int number, Socket? reservation) => (Number, _reservation) = (number, reservation);

    public int Number { get; }

    /// <summary>Finds and reserves the first free port.</summary>
    /// <param name="first">The first port to try. If no port is free, this port is returned anyway, and options validation then rejects it.</param>
    /// <param name="except">A port to skip: the silo's gossip port, which is opened later.</param>
    /// <param name="bind">Binds a socket. Tests refuse ports there.</param>
    public static SiloPort Reserve(int first, int except, Action<Socket, IPEndPoint>? bind = null)
    {
        for (var port = first; port < first + MaxAttempts; port++)
        {
            if (port == except)
            {
                continue;
            }

            var endpoint = new IPEndPoint(IPAddress.Loopback, port);
            var reservation = new Socket(endpoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            if (IsFree(TryBind(reservation, endpoint, bind)) && IsFree(Probe(endpoint, bind)))
            {
                return new SiloPort(port, reservation);
            }

            reservation.Dispose();
        }

        return new SiloPort(first, null);
    }

    /// <summary>Whether a process listens at an endpoint.</summary>
    public static bool IsInUse(IPEndPoint endpoint) => Probe(endpoint, bind: null) == SocketError.AddressAlreadyInUse;

    public void Dispose() => _reservation?.Dispose();

    /// <summary>
    /// Windows denies access to a port that is reserved, or that another process holds exclusively. Other errors are ignored, because the silo's listener
    /// reports them when it starts.
    /// </summary>
    private static bool IsFree(SocketError result) => result is not (SocketError.AddressAlreadyInUse or SocketError.AccessDenied);

    private static SocketError Probe(IPEndPoint endpoint, Action<Socket, IPEndPoint>? bind)
    {
        using var probe = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        return TryBind(probe, endpoint, bind);
    }

    private static SocketError TryBind(Socket socket, IPEndPoint endpoint, Action<Socket, IPEndPoint>? bind)
    {
        try
        {
            (bind ?? (static (socket, endpoint) => socket.Bind(endpoint)))(socket, endpoint);
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
    }
}
