using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Tests.Transport;

/// <summary>A TCP proxy on loopback that can forget its connections as a firewall does: it passes on neither their bytes nor their end.</summary>
internal sealed class ForgetfulProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<Task> _work = [];
    private int _accepted;
    private volatile int _forgotten;

    public ForgetfulProxy(int targetPort)
    {
        TargetPort = targetPort;
        _listener.Start();
        _work.Add(AcceptAsync());
    }

    public int TargetPort { get; }

    public string Address => $"{_listener.LocalEndpoint}";

    public int Accepted => Volatile.Read(ref _accepted);

    public void Forget() => _forgotten = Accepted;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            var accepted = await _listener.AcceptTcpClientAsync(_stop.Token);
            _work.Add(ForwardAsync(accepted, Interlocked.Increment(ref _accepted)));
        }
    }

    private async Task ForwardAsync(TcpClient accepted, int number)
    {
        using var caller = accepted;
        using var callee = new TcpClient { NoDelay = true };
        caller.NoDelay = true;
        await callee.ConnectAsync(IPAddress.Loopback, TargetPort, _stop.Token);
        await Task.WhenAny(CopyAsync(caller.GetStream(), callee.GetStream(), number), CopyAsync(callee.GetStream(), caller.GetStream(), number));
        if (number <= _forgotten)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, _stop.Token);
        }
    }

    private async Task CopyAsync(Stream from, Stream to, int number)
    {
        var buffer = new byte[16 * 1024];
        var count = await from.ReadAsync(buffer, _stop.Token);
        while (count > 0 && number > _forgotten)
        {
            await to.WriteAsync(buffer.AsMemory(0, count), _stop.Token);
            count = await from.ReadAsync(buffer, _stop.Token);
        }
    }
}
