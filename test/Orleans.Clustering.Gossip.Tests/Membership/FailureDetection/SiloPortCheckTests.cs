using System.Net;
using System.Net.Sockets;
using Gossip.Tests;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests which answers of a silo's ports prove that its process has ended.</summary>
[Real]
public sealed class SiloPortCheckTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Port.Closed, Port.Closed, true)]
    [InlineData(Port.Open, Port.Open, false)] // paused, starved or busy
    [InlineData(Port.Closed, Port.Open, false)] // the silo has no silo port, as in Orleans' TestCluster, or does not listen yet
    [InlineData(Port.Open, Port.Closed, false)] // the gossip port is closed to this host
    [InlineData(Port.Full, Port.Closed, false)] // paused for so long that the queue of connections is full
    public async Task Process_has_ended_only_when_both_ports_refuse(Port silo, Port gossip, bool hasEnded)
    {
        Skipping.Unless(silo != Port.Full || OperatingSystem.IsLinux(), "Only Linux is known to leave a connection unanswered when the queue is full.");
        using var first = new Listener(silo);
        using var second = new Listener(gossip);
        Assert.Equal(hasEnded, await SiloPortCheck.CheckAsync([first.Endpoint, second.Endpoint], DeathRule.ConnectTimeout, Token) == PortProbeResult.Refusing);
    }

    [Theory]
    [InlineData(Port.Full, true)]
    [InlineData(Port.Closed, false)] // the node has stopped, and its silo may only be paused
    [InlineData(Port.Open, false)]
    public async Task Address_is_silent_only_when_no_port_answers(Port gossip, bool isSilent)
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "Only Linux is known to leave a connection unanswered when the queue is full.");
        using var first = new Listener(Port.Full);
        using var second = new Listener(gossip);
        Assert.Equal(isSilent, await SiloPortCheck.CheckAsync([first.Endpoint, second.Endpoint], DeathRule.ConnectTimeout, Token) == PortProbeResult.Silent);
    }

    public enum Port
    {
        Open,
        Closed,
        Full,
    }

    /// <summary>A port that no process accepts connections from, as when the process is paused.</summary>
    private sealed class Listener : IDisposable
    {
        private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        private readonly List<Socket> _waiting = [];

        public Listener(Port port)
        {
            if (port != Port.Closed)
            {
                _socket.Bind(Endpoint);
                _socket.Listen(port == Port.Full ? 1 : 16);
            }

            for (var i = 0; port == Port.Full && i < 8; i++)
            {
                _waiting.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false });
                try
                {
                    _waiting[^1].Connect(Endpoint);
                }
                catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
                {
                    // The system continues to connect in the background.
                }
            }
        }

        public EndPoint Endpoint { get; } = new IPEndPoint(IPAddress.Loopback, FreePorts.Find(1)[0]);

        public void Dispose()
        {
            _waiting.ForEach(static socket => socket.Dispose());
            _socket.Dispose();
        }
    }
}
