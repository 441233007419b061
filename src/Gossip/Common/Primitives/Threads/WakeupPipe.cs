using System.IO.Pipes;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Primitives;

/// <summary>Ends another thread's wait in <c>Socket.Select</c>.</summary>
/// <remarks>
/// Windows can wait only for sockets, so there the wakeup is a UDP socket that is connected to itself. Elsewhere it is a pipe, which also works where loopback
/// is down or a firewall drops its datagrams.
/// </remarks>
internal sealed class WakeupPipe : IDisposable
{
    private readonly AnonymousPipeServerStream? _pipe;

    public WakeupPipe(bool isSocket)
    {
        if (isSocket)
        {
            Socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            Socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            Socket.Connect(Socket.LocalEndPoint!);
        }
        else
        {
            _pipe = new AnonymousPipeServerStream(PipeDirection.Out);
            Socket = new Socket(new SafeSocketHandle(_pipe.ClientSafePipeHandle.DangerousGetHandle(), ownsHandle: false));
        }
    }

    /// <summary>Readable after <see cref="TryRing"/>.</summary>
    public Socket Socket { get; }

    /// <summary>Returns false if the system refuses, as when it lacks memory.</summary>
    public bool TryRing()
    {
        try
        {
            _pipe?.WriteByte(0);
            return _pipe is not null || Socket.Send([0]) > 0;
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return false;
        }
    }

    /// <summary>Takes back one ring. Call it only when <see cref="Socket"/> is readable.</summary>
    public void Answer() => Socket.Receive(stackalloc byte[1], SocketFlags.None, out _); // after an error, the unread byte keeps the socket readable

    public void Dispose()
    {
        Socket.Dispose();
        _pipe?.DisposeLocalCopyOfClientHandle();
        _pipe?.Dispose();
    }
}
