using System.Net;
using System.Net.Sockets;

namespace Gossip.Tests.Coordination.Hardship;

/// <summary>Dials a node's connections, and can silence those to one port, as a firewall that drops packets would. It needs no privileges.</summary>
internal sealed class CuttableLinks : IGossipDialer
{
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(50);

    private volatile int _cutPort;

    /// <summary>Cuts the link to a port, and heals the previous cut.</summary>
    public void Cut(int port) => _cutPort = port;

    public async ValueTask<Stream?> DialAsync(IPEndPoint? address, Uri? webAddress, CancellationToken cancellationToken)
    {
        await WaitWhileCutAsync(address!.Port, cancellationToken);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, cancellationToken);
            return new Link(socket, this, address.Port);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async ValueTask WaitWhileCutAsync(int port, CancellationToken cancellationToken)
    {
        while (_cutPort == port)
        {
            await Task.Delay(PollPeriod, cancellationToken);
        }
    }

    private sealed class Link(Socket socket, CuttableLinks links, int port) : NetworkStream(socket, ownsSocket: true)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = await base.ReadAsync(buffer, cancellationToken);
            await links.WaitWhileCutAsync(port, cancellationToken);
            return count;
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await links.WaitWhileCutAsync(port, cancellationToken);
            await base.WriteAsync(buffer, cancellationToken);
        }
    }
}
