using System.Net;
using System.Net.Sockets;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class FreePortsTests
{
    [Fact]
    public void Ports_lie_in_blocks_that_no_other_process_can_claim()
    {
        var ports = FreePorts.Find(FreePorts.BlockSize).Concat(Enumerable.Range(FreePorts.FindConsecutive(10), 10)).ToArray();

        Assert.Distinct(ports);
        foreach (var port in ports)
        {
            using var rival = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            var error = Assert.Throws<SocketException>(() => rival.Bind(new IPEndPoint(IPAddress.Loopback, port - (port % FreePorts.BlockSize))));
            Assert.Equal(SocketError.AddressAlreadyInUse, error.SocketErrorCode);
            Assert.NotEqual(0, port % FreePorts.BlockSize);
        }
    }
}
