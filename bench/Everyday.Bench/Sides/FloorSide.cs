using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Win32.SafeHandles;

namespace Everyday.Bench.Sides;

/// <summary>
/// The same exchange in a minimal program on bare sockets: encrypted and acknowledged, but without routing, timeouts, retries or metrics.
/// Messages are counted, and callers continue, on the pool's thread that read the frame. For writes, each of three processes also flushes the frame
/// to a file, but keeps no entries and takes no vote.
/// </summary>
internal sealed class FloorSide : Side
{
    private const int MaxDatagram = 1400;

    private readonly Dictionary<Work, Call> _calls = []; // the collector would close the sockets of a forgotten one
    private byte[] _key = [];
    private int[] _ports = [];
    private byte[] _body = Body;
    private long _logged;

    private SafeFileHandle? Log { get; set; }

    public override Task StartAsync(AgentSettings settings)
    {
        (_key, _ports) = (Convert.FromBase64String(settings.Key), settings.Ports);
        if (settings.Home.Length > 0)
        {
            (Log, _body) = (File.OpenHandle(Path.Combine(settings.Home, $"{settings.Number}"), FileMode.Create, FileAccess.Write), new byte[Value.Length]);
        }

        var (listener, datagrams) = (Tcp(), Udp());
        listener.Bind(AddressOf(settings.Number));
        listener.Listen();
        datagrams.Bind(AddressOf(settings.Number));
        _ = ExitOnFailureAsync(AcceptAsync(listener));
        _ = ExitOnFailureAsync(ReceiveAsync(datagrams));
        return Task.CompletedTask;
    }

    public override Call Prepare(Work work) => _calls[work] = _calls.GetValueOrDefault(work) ?? work switch
    {
        Work.Publish or Work.Send => Acknowledged(receivers: 1),
        Work.PublishToThree => Acknowledged(receivers: 3),
        Work.PublishBestEffort => BestEffort(),
        Work.Set => Acknowledged(receivers: 2),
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
    private async Task SendAsync(ChannelReader<TaskCompletionSource<bool>> queue, FloorLink[] links)
    {
        var (content, calls, sent) = (new byte[FloorLink.MaxContent], new List<TaskCompletionSource<bool>>(), 0L);
        while (await queue.WaitToReadAsync())
        {
            var (size, isHandled) = (0, true);
            for (; size + _body.Length <= content.Length && queue.TryRead(out var call); size += _body.Length, sent++)
            {
                _body.CopyTo(content, size);
                calls.Add(call);
            }

            foreach (var link in links)
            {
                await link.SendAsync(content.AsSpan(0, size));
            }

            Flush(content.AsSpan(0, size));
            foreach (var link in links)
            {
                var acknowledgement = await link.ReceiveAsync();
                isHandled &= BinaryPrimitives.ReadInt64LittleEndian(acknowledgement.Span) == sent;
            }

            calls.ForEach(waiting => waiting.SetResult(isHandled && Count()));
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
            var content = await link.ReceiveAsync();
            Flush(content.Span);
            for (var left = content.Length; left > 0; left -= _body.Length, handled++)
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

    private void Flush(ReadOnlySpan<byte> content)
    {
        if (Log is not null)
        {
            RandomAccess.Write(Log, content, _logged);
            RandomAccess.FlushToDisk(Log);
            _logged += content.Length;
        }
    }

    private FloorLink Connect(Socket socket, int number)
    {
        socket.Connect(AddressOf(number));
        return new FloorLink(socket, _key);
    }

    private IPEndPoint AddressOf(int number) => new(IPAddress.Loopback, _ports[number]);
}
