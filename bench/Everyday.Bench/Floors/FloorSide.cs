using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Everyday.Bench.Sides;
using Gossip;
using Gossip.Messaging;
using Gossip.Primitives;
using OpenTelemetry.Metrics;

namespace Everyday.Bench.Floors;

/// <summary>
/// An acknowledged exchange in a minimal program on bare sockets, with the library's steps up to one of <see cref="Row.Steps"/>. All waiting calls share
/// one frame, and the next frame waits for its acknowledgements. There is no routing, timeout, retry or vote.
/// </summary>
internal sealed class FloorSide : Side
{
    private readonly Dictionary<Work, Call> _calls = []; // the collector would close the sockets of a forgotten one
    private readonly Dictionary<Work, IFloorWork> _works = [];
    private readonly OrderedWorkQueue _callers = new(TimeProvider.System);
    private AgentSettings _settings = null!;

    /// <summary>Collects for as long as the process runs.</summary>
    public MeterProvider? Meters { get; private set; }

    public override async Task StartAsync(AgentSettings settings)
    {
        (_settings, Meters) = (settings, settings.System >= SystemName.Metrics ? GossipSide.CollectMetrics() : null);
        if (settings.Home.Length > 0)
        {
            _works[Work.Set] = new FloorWrites(settings.System, Path.Combine(settings.Home, $"{settings.Number}"), Keys, new byte[Value.Length]);
            _works[Work.Get] = new FloorReads(_works[Work.Set].Measure);
        }
        else
        {
            var node = await GossipNode.StartAsync(new GossipOptions { BindAddress = "127.0.0.1:0" });
            _works[Work.Publish] = _works[Work.PublishToThree] = _works[Work.PublishToFour] = new FloorMessages(settings.System, node, One, Body, record: null, Count);
            _works[Work.PublishRecord] = new FloorMessages(settings.System, node, Typed, Body, Record, Count);
        }

        var listener = Tcp();
        listener.Bind(AddressOf(settings.Number));
        listener.Listen();
        _ = ExitOnFailureAsync(AcceptAsync(listener));
    }

    public override Call Prepare(Work work) =>
        _calls[work] = _calls.GetValueOrDefault(work) ?? Connect(work, receivers: work switch { Work.PublishToFour => 4, Work.PublishToThree => 3, Work.Set or Work.Get => 2, _ => 1 });

    private static Socket Tcp() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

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

    private Call Connect(Work kind, int receivers)
    {
        var work = _works[kind];
        var queue = Channel.CreateUnbounded<object>(new UnboundedChannelOptions { SingleReader = true });
        _ = ExitOnFailureAsync(SendAsync(work, queue.Reader, [.. Enumerable.Range(1, receivers).Select(number => Dial(number, kind))]));
        return _settings.System < SystemName.PendingCall ? CallBare : CallFanOut;

        ValueTask<bool> CallBare(int turn)
        {
            var call = new TaskCompletionSource<bool>();
            queue.Writer.TryWrite(call);
            return new(call.Task);
        }

        async ValueTask<bool> CallFanOut(int turn)
        {
            var call = new FanOut<SendResult>(_callers, targets: 1, static result => result);
            var measurement = work.Measure();
            queue.Writer.TryWrite(call);
            return (await call.WaitAsync(measurement, CancellationToken.None)).Succeeded;
        }
    }

    /// <summary>Sends what is queued as one frame, and completes its calls when each receiver has acknowledged it.</summary>
    private async Task SendAsync(IFloorWork work, ChannelReader<object> queue, FloorLink[] links)
    {
        var (content, calls) = (new byte[FloorLink.MaxContent], new List<object>());
        var handled = new SendResult(new TargetResult(default, SendOutcome.Handled, null));
        while (await queue.WaitToReadAsync())
        {
            while (queue.TryRead(out var call))
            {
                calls.Add(call);
            }

            var size = work.Write(content, calls.Count);
            foreach (var link in links)
            {
                await link.SendAsync(content.AsSpan(0, size));
            }

            work.OnSent(content.AsSpan(0, size));
            foreach (var link in links)
            {
                var count = BinaryPrimitives.ReadInt32LittleEndian((await link.ReceiveAsync()).Span);
                ArgumentOutOfRangeException.ThrowIfNotEqual(count, calls.Count);
            }

            using var postponed = new DeferredSchedulingScope(runsHere: true);
            foreach (var call in calls)
            {
                Count();
                (call as FanOut)?.First.End(handled);
                (call as TaskCompletionSource<bool>)?.SetResult(true);
            }

            calls.Clear();
        }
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
        using var link = LinkOn(socket);
        var (kind, acknowledgement) = (new byte[1], new byte[sizeof(int)]);
        await socket.ReceiveAsync(kind);
        var work = _works[(Work)kind[0]];
        while (true)
        {
            var count = await work.HandleAsync((await link.ReceiveAsync()).Span);
            BinaryPrimitives.WriteInt32LittleEndian(acknowledgement, count);
            await link.SendAsync(acknowledgement);
        }
    }

    private FloorLink Dial(int number, Work kind)
    {
        var socket = Tcp();
        socket.Connect(AddressOf(number));
        socket.Send([(byte)kind]);
        return LinkOn(socket);
    }

    private FloorLink LinkOn(Socket socket) => new(socket, Convert.FromBase64String(_settings.Key), isSealed: _settings.System >= SystemName.Sealing);

    private IPEndPoint AddressOf(int number) => new(IPAddress.Loopback, _settings.Ports[number]);
}
