using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Everyday.Bench.Sides;

/// <summary>
/// The same exchange in a minimal program on bare sockets: encrypted and acknowledged, but without routing, timeouts, retries or metrics.
/// Messages are counted, and callers continue, on the pool's thread that read the frame.
/// </summary>
internal sealed class FloorSide : Side
{
    private const int MaxDatagram = 1400;

    private byte[] _key = [];
    private int[] _ports = [];

    public override Task StartAsync(AgentSettings settings)
    {
        (_key, _ports) = (Convert.FromBase64String(settings.Key), settings.Ports);
        var (listener, datagrams) = (Tcp(), Udp());
        listener.Bind(AddressOf(settings.Number));
        listener.Listen();
        datagrams.Bind(AddressOf(settings.Number));
        _ = ExitOnFailureAsync(AcceptAsync(listener));
        _ = ExitOnFailureAsync(ReceiveAsync(datagrams));
        return Task.CompletedTask;
    }

    public override Call Prepare(Work work) => work switch
    {
        Work.Publish or Work.Send => Acknowledged(receivers: 1),
        Work.PublishToThree => Acknowledged(receivers: 3),
        Work.PublishBestEffort => BestEffort(),
        _ => throw new ArgumentOutOfRangeException(nameof(work)),
    };

    private static Socket Tcp() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    private static Socket Udp() => new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { ReceiveBufferSize = 4 << 20 };

    private static async Task ExitOnFailureAsync(Task loop)
    {
        try
        {
            await loop;
        }
        catch (Exception e)
        {
            await Console.Error.WriteLineAsync($"A process of the floor failed: {e}");
            Environment.Exit(1);
        }
    }

    /// <summary>Sends what is queued as one frame, and completes its calls when each receiver has acknowledged it.</summary>
    private static async Task SendAsync(ChannelReader<TaskCompletionSource<bool>> queue, FloorLink[] links)
    {
        var (content, calls, sent) = (new byte[FloorLink.MaxContent], new List<TaskCompletionSource<bool>>(), 0L);
        while (await queue.WaitToReadAsync())
        {
            var (size, isHandled) = (0, true);
            for (; size + Body.Length <= content.Length && queue.TryRead(out var call); size += Body.Length, sent++)
            {
                Body.CopyTo(content, size);
                calls.Add(call);
            }

            foreach (var link in links)
            {
                await link.SendAsync(content.AsSpan(0, size));
            }

            foreach (var link in links)
            {
                var acknowledgement = await link.ReceiveAsync();
                isHandled &= BinaryPrimitives.ReadInt64LittleEndian(acknowledgement.Span) == sent;
            }

            calls.ForEach(waiting => waiting.SetResult(isHandled));
            calls.Clear();
        }
    }

    private Call Acknowledged(int receivers)
    {
        var queue = Channel.CreateUnbounded<TaskCompletionSource<bool>>(new UnboundedChannelOptions { SingleReader = true });
        _ = ExitOnFailureAsync(SendAsync(queue.Reader, [.. Enumerable.Range(1, receivers).Select(number => Connect(Tcp(), number))]));
        return _ =>
        {
            var call = new TaskCompletionSource<bool>();
            queue.Writer.TryWrite(call);
            return new ValueTask<bool>(call.Task);
        };
    }

    /// <summary>Sends each datagram when it is full. Only one loop may call.</summary>
    private Call BestEffort()
    {
        var (link, size) = (Connect(Udp(), 1), 0);
        var content = new byte[(MaxDatagram - FloorLink.HeaderSize) / Body.Length * Body.Length];
        return async _ =>
        {
            Body.CopyTo(content, size);
            size = (size + Body.Length) % content.Length;
            return size > 0 || await link.SendAsync(content) > 0;
        };
    }

    private async Task AcceptAsync(Socket listener)
    {
        while (true)
        {
            var socket = await listener.AcceptAsync();
            socket.NoDelay = true;
            _ = ExitOnFailureAsync(ReceiveAsync(socket));
        }
    }

    private async Task ReceiveAsync(Socket socket)
    {
        using var link = new FloorLink(socket, _key);
        var (acknowledgement, handled) = (new byte[sizeof(long)], 0L);
        while (true)
        {
            for (var left = (await link.ReceiveAsync()).Length; left > 0; left -= Body.Length, handled++)
            {
                Count();
            }

            if (socket.SocketType == SocketType.Stream)
            {
                BinaryPrimitives.WriteInt64LittleEndian(acknowledgement, handled);
                await link.SendAsync(acknowledgement);
            }
        }
    }

    private FloorLink Connect(Socket socket, int number)
    {
        socket.Connect(AddressOf(number));
        return new FloorLink(socket, _key);
    }

    private IPEndPoint AddressOf(int number) => new(IPAddress.Loopback, _ports[number]);
}
