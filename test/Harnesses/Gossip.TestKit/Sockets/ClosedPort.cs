using System.Net;
using System.Net.Sockets;
using Samples;

namespace Gossip.Tests.Transport;

/// <summary>A loopback port without a node. The test holds it, so that no other program can answer there.</summary>
internal sealed class ClosedPort : IDisposable
{
    private readonly Socket _streams = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _datagrams = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

    public ClosedPort()
    {
        // It does not listen, so connections are refused. macOS would leave them unanswered.
        if (!OperatingSystem.IsMacOS())
        {
            _streams.Bind(Endpoint);
        }

        _datagrams.Bind(Endpoint);
    }

    public IPEndPoint Endpoint { get; } = new(IPAddress.Loopback, FreePorts.Find(1)[0]);

    public string Address => Endpoint.ToString();

    public void Dispose()
    {
        _streams.Dispose();
        _datagrams.Dispose();
    }
}
