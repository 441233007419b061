using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// The sockets of a node, bound to one port. <paramref name="Datagrams"/> is null for a node without UDP. Both are null for a node that does not
/// listen.
/// </summary>
internal readonly record struct BoundPort(Socket? Listener, Socket? Datagrams);

/// <summary>Binds TCP and UDP to one port. Its exceptions name the option to change.</summary>
internal static class PortBinder
{
    /// <summary>
    /// The number of attempts to find a port that is free for both TCP and UDP, if port 0 was requested. A port that is free for TCP is rarely in use for
    /// UDP.
    /// </summary>
    private const int MaxAttempts = 32;

    /// <summary>The first of the dynamic ports (RFC 6335 §6).</summary>
    private const int FirstDynamicPort = 49152;

    /// <summary>The number of connections that can wait to be accepted.</summary>
    private const int Backlog = 512;

    /// <summary>
    /// The size of the UDP socket's send and receive buffers in bytes, large enough for a burst of datagrams. The operating system may grant less.
    /// </summary>
    private const int DatagramBufferBytes = 2 * 1024 * 1024;

    /// <param name="options">The endpoint and the protocols.</param>
    /// <param name="bind">Binds a socket. Tests refuse ports there.</param>
    public static BoundPort Bind(TransportOptions options, Action<Socket, IPEndPoint>? bind = null)
    {
        if (options.DialOnly)
        {
            return default;
        }

        bind ??= static (socket, endpoint) => socket.Bind(endpoint);
        var endpoint = options.BindEndpoint;
        for (var attempt = 1; ; attempt++)
        {
            Socket? listener = null;
            try
            {
                listener = BindListener(endpoint, bind);
                endpoint = endpoint with { Port = (ushort)((IPEndPoint)listener.LocalEndPoint!).Port };
                return new BoundPort(listener, options.StreamOnly ? null : BindDatagrams(endpoint, bind));
            }
            catch (SocketException error)
            {
                listener?.Dispose();
                if (options.BindEndpoint.Port != 0 || attempt == MaxAttempts
                    || error.SocketErrorCode is not (SocketError.AddressAlreadyInUse or SocketError.AccessDenied))
                {
                    throw CreateBindException(listener is null ? "TCP" : "UDP", endpoint, error);
                }

                // Windows assigns TCP ports in sequence, and reserves UDP ports in blocks of 100. Its next port would be in the same block.
                endpoint = endpoint with { Port = (ushort)RandomNumberGenerator.GetInt32(FirstDynamicPort, ushort.MaxValue + 1) };
            }
        }
    }

    /// <summary>
    /// The listener is not exclusive, because Windows would then keep its port closed while connections of the previous run linger. The port still cannot be
    /// bound twice at one address.
    /// </summary>
    private static Socket BindListener(in NodeEndpoint endpoint, Action<Socket, IPEndPoint> bind)
    {
        var socket = Create(endpoint, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            bind(socket, endpoint.ToIPEndPoint());

            // If the TCP port is in use, Linux reports that in Listen, not in Bind.
            socket.Listen(Backlog);
            socket.Blocking = false;
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }

    private static Socket BindDatagrams(in NodeEndpoint endpoint, Action<Socket, IPEndPoint> bind)
    {
        var socket = Create(endpoint, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.ExclusiveAddressUse = true; // otherwise Windows lets two nodes share a port, one at a single address and one at all addresses
            IgnoreUnreachablePorts(socket);
            EnlargeBuffers(socket);
            bind(socket, endpoint.ToIPEndPoint());

            // If the send buffer is full, a send must fail instead of blocking. The datagram is then lost, as it could be on the network.
            socket.Blocking = false;
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }

    private static Socket Create(in NodeEndpoint endpoint, SocketType type, ProtocolType protocol)
    {
        var family = endpoint.IsIpv4 ? AddressFamily.InterNetwork : AddressFamily.InterNetworkV6;
        var socket = new Socket(family, type, protocol);
        if (family == AddressFamily.InterNetworkV6)
        {
            // Binding to [::] also covers the host's IPv4 addresses. Binding to any other IPv6 address covers only that address.
            socket.DualMode = endpoint.IsUnspecified;
        }

        return socket;
    }

    /// <summary>Turns off a Windows-only behaviour: after a datagram is sent to a closed port, the next receive on the socket fails.</summary>
    private static void IgnoreUnreachablePorts(Socket socket)
    {
        const int SioUdpConnReset = unchecked((int)0x9800000C);
        if (OperatingSystem.IsWindows())
        {
            socket.IOControl(SioUdpConnReset, [0, 0, 0, 0], null);
        }
    }

    private static void EnlargeBuffers(Socket socket)
    {
        try
        {
            socket.ReceiveBufferSize = DatagramBufferBytes;
            socket.SendBufferSize = DatagramBufferBytes;
        }
        catch (SocketException)
        {
            // Some systems refuse a size above their limit instead of reducing it. The default size then applies.
        }
    }

    private static GossipBindException CreateBindException(string protocol, NodeEndpoint endpoint, SocketException error)
    {
        var reason = error.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse =>
                $"{protocol} port {endpoint.Port} is already in use. "
                    + "Stop the other process, or set BindAddress to another port, or to port 0 for any free port.",
            SocketError.AddressNotAvailable =>
                $"{endpoint.ToIPAddress()} is not an address of this host. Set BindAddress to an address of this host, "
                + "or to 0.0.0.0 or [::] for all of them; in a container or behind NAT, set AdvertiseAddress to the address that other nodes connect to.",
            SocketError.AccessDenied =>
                $"the system does not allow {protocol} port {endpoint.Port}: it is reserved, needs privileges, or belongs to another process. "
                    + "Set BindAddress to another port, or to port 0 for any free port.",
            SocketError.AddressFamilyNotSupported =>
                "this host does not support that kind of IP address. Set BindAddress to 0.0.0.0 (IPv4) or [::] (IPv6).",
            _ => $"the system refused the {protocol} socket ({error.SocketErrorCode}: {error.Message}). Check BindAddress.",
        };
        return new GossipBindException($"Cannot listen at {endpoint}: {reason}", error);
    }
}
