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
    private volatile int _stalled;

    public ForgetfulProxy(int targetPort)
    {
        TargetPort = targetPort;
        _listener.Start();
        _work.Add(AcceptAsync());
    }

    public int TargetPort { get; }

    /// <summary>The rate at which each connection passes on the bytes of its caller.</summary>
    public double CallerBytesPerSecond { get; init; } = double.PositiveInfinity;

    public string Address => $"{_listener.LocalEndpoint}";

    public int Accepted => Volatile.Read(ref _accepted);

    public void Forget() => _forgotten = Accepted;

    /// <summary>Drops only the bytes of the callers on the open connections, as while TCP backs off in one direction.</summary>
    public void StallCallers() => _stalled = Accepted;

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
        var sending = CopyAsync(caller.GetStream(), callee.GetStream(), PassesCaller, CallerBytesPerSecond);
        var answering = CopyAsync(callee.GetStream(), caller.GetStream(), PassesCallee, double.PositiveInfinity);
        await Task.WhenAny(sending, answering);
        if (!PassesCaller())
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, _stop.Token);
        }

        bool PassesCallee() => number > _forgotten;

        bool PassesCaller() => number > _forgotten && number > _stalled;
    }

    private async Task CopyAsync(Stream from, Stream to, Func<bool> passes, double bytesPerSecond)
    {
        var buffer = new byte[16 * 1024];
        var count = await from.ReadAsync(buffer, _stop.Token);
        while (count > 0 && passes())
        {
            await to.WriteAsync(buffer.AsMemory(0, count), _stop.Token);
            await Task.Delay(TimeSpan.FromSeconds(count / bytesPerSecond), _stop.Token);
            count = await from.ReadAsync(buffer, _stop.Token);
        }
    }
}
