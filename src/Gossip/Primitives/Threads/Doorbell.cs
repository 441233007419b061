using System.IO.Pipes;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Primitives;

/// <summary>Ends another thread's wait in <c>Socket.Select</c>.</summary>
/// <remarks>
/// Windows can wait only for sockets, so there the bell is a UDP socket that is connected to itself. Elsewhere it is a pipe, which also works where loopback
/// is down or a firewall drops its datagrams.
/// </remarks>
internal sealed class Doorbell : IDisposable
{
    private readonly AnonymousPipeServerStream? _pipe;

    public Doorbell()
    {
        if (OperatingSystem.IsWindows())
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

    /// <summary>Readable after <see cref="Ring"/>.</summary>
    public Socket Socket { get; }

    public void Ring()
    {
        if (_pipe is null)
        {
            Socket.Send([0]);
        }
        else
        {
            _pipe.WriteByte(0);
        }
    }

    /// <summary>Takes back one <see cref="Ring"/>. Call it only when <see cref="Socket"/> is readable.</summary>
    public void Answer() => Socket.Receive(stackalloc byte[1]);

    public void Dispose()
    {
        Socket.Dispose();
        _pipe?.DisposeLocalCopyOfClientHandle();
        _pipe?.Dispose();
    }
}
