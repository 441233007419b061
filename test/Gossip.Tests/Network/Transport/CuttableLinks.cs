using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gossip.Wire;

namespace Gossip.Tests.Transport;

/// <summary>
/// TCP relays on loopback, one in front of each node, that can drop all bytes between two nodes. Nodes advertise their relay's address, and use TCP only.
/// </summary>
internal sealed class CuttableLinks : IAsyncDisposable
{
    private const int LengthBytes = 4;

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<Task> _work = [];
    private readonly ConcurrentDictionary<(NodeId, NodeId), bool> _cuts = [];

    public Relay Add()
    {
        var relay = new Relay();
        _work.Add(AcceptAsync(relay));
        return relay;
    }

    public void Cut(NodeId one, NodeId other) => _cuts[(one, other)] = _cuts[(other, one)] = true;

    public void Heal() => _cuts.Clear();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AcceptAsync(Relay relay)
    {
        using var listener = relay.Listener;
        while (true)
        {
            _work.Add(ForwardAsync(await listener.AcceptTcpClientAsync(_stop.Token), relay));
        }
    }

    private async Task ForwardAsync(TcpClient accepted, Relay relay)
    {
        using var caller = accepted;
        using var callee = new TcpClient { NoDelay = true };
        caller.NoDelay = true;
        var start = new byte[LengthBytes + PacketHeader.Size];
        await caller.GetStream().ReadExactlyAsync(start, _stop.Token);
        if (!PacketHeader.TryRead(start.AsSpan(LengthBytes), out var header))
        {
            throw new InvalidDataException("A connection does not begin with a frame.");
        }

        var (node, address) = await relay.Target.Task.WaitAsync(_stop.Token);
        var link = (header.Sender.Id, node);
        await callee.ConnectAsync(address, _stop.Token);
        await SendAsync(start, callee.GetStream(), link);
        await Task.WhenAny(CopyAsync(caller.GetStream(), callee.GetStream(), link), CopyAsync(callee.GetStream(), caller.GetStream(), link));
    }

    private async Task CopyAsync(Stream from, Stream to, (NodeId, NodeId) link)
    {
        var buffer = new byte[16 * 1024];
        while (await from.ReadAsync(buffer, _stop.Token) is > 0 and var count)
        {
            await SendAsync(buffer.AsMemory(0, count), to, link);
        }
    }

    private ValueTask SendAsync(ReadOnlyMemory<byte> bytes, Stream to, (NodeId, NodeId) link) =>
        _cuts.ContainsKey(link) ? ValueTask.CompletedTask : to.WriteAsync(bytes, _stop.Token);

    internal sealed class Relay
    {
        public Relay() => Listener.Start();

        public TcpListener Listener { get; } = new(IPAddress.Loopback, 0);

        public TaskCompletionSource<(NodeId Node, IPEndPoint Address)> Target { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Address => $"{Listener.LocalEndpoint}";

        public void ForwardTo(NodeId node, IPEndPoint address) => Target.SetResult((node, address));
    }
}
