using System.Net.Sockets;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class SiloPortTests
{
    /// <summary>Windows reserves blocks of ports for TCP or for UDP, and denies access to them.</summary>
    [Theory]
    [InlineData(ProtocolType.Tcp)]
    [InlineData(ProtocolType.Udp)]
    public void Reserved_ports_are_passed_over(ProtocolType reserved)
    {
        var first = FreePorts.FindConsecutive(4);
        using var port = SiloPort.Reserve(first, except: first + 2, (socket, endpoint) =>
        {
            if (socket.ProtocolType == reserved && endpoint.Port < first + 2)
            {
                throw new SocketException((int)SocketError.AccessDenied);
            }
        });
        Assert.Equal(first + 3, port.Number);
    }
}
