using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Hosting;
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

    [Fact]
    public async Task Start_that_fails_on_a_busy_gossip_port_leaves_the_silo_port_free()
    {
        var ports = FreePorts.Find(3);
        using (var busy = new TcpListener(IPAddress.Loopback, ports[0]))
        {
            busy.Start();
            await Assert.ThrowsAnyAsync<Exception>(StartAndStopAsync);
        }

        await StartAndStopAsync();

        async Task StartAndStopAsync()
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.UseOrleans(silo => silo
                .ConfigureEndpoints(IPAddress.Loopback, ports[1], ports[2])
                .UseGossipClustering(options => options.BindAddress = $"127.0.0.1:{ports[0]}"));
            using var host = builder.Build();
            await host.StartAsync(TestContext.Current.CancellationToken);
            await host.StopAsync(TestContext.Current.CancellationToken);
        }
    }
}
