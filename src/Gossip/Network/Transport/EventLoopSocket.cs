using System.Net;
using System.Net.Sockets;
using System.Threading.Tasks.Sources;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>A TCP socket that keeps working while the thread pool is starved. One receive and one send can be in progress at the same time.</summary>
/// <remarks>
/// The socket never blocks, and the operations of .NET never move its bytes. A receive waits for a read of zero bytes, which completes on the thread pool and
/// scales to many busy connections. If the <see cref="EventLoop"/> sees twice that bytes have arrived for the same receive, a worker takes them instead, and
/// so it goes on until the pool has caught up. All other waits are rare, and use the event loop alone.
/// </remarks>
internal sealed class EventLoopSocket : IValueTaskSource<int>, IThreadPoolWorkItem, IDisposable
{
    private readonly Socket _socket;
    private readonly SocketAsyncEventArgs _emptyRead = new(unsafeSuppressExecutionContextFlow: true);
    private readonly Action _resume;
    private ManualResetValueTaskSourceCore<int> _received;
    private Memory<byte> _buffer;
    private CancellationToken _cancellation;
    private CancellationTokenRegistration _registration;
    private Strand _reader = Strand.Current(Scheduler.OwnThreads);
    private SocketError _emptyReadError;
    private int _isEmptyReadPending;
    private int _isWaiting;
    private int _waitNumber;
    private int _lastSeenWait;
    private bool _mayHaveBytes;
    private bool _isPoolLate;

    /// <summary>Takes ownership of a connected socket.</summary>
    /// <exception cref="SocketException">The peer has already disconnected.</exception>
    public EventLoopSocket(Socket socket)
    {
        _socket = socket;
        _resume = () => _reader.Post(this);
        _emptyRead.SetBuffer([], 0, 0);
        _emptyRead.Completed += (_, _) =>
        {
            // The handlers and callers that the bytes are for run on this thread, after the next receive has begun.
            using var postponed = new DeferredSchedulingScope(runsHere: true);
            EndEmptyRead();
            _reader.Run(this);
        };
        try
        {
            socket.NoDelay = true;
            socket.Blocking = false;
            KeepAlive.TurnOn(socket);
            Remote = NodeEndpoint.From((IPEndPoint)socket.RemoteEndPoint!);
            LocalPort = ((IPEndPoint)socket.LocalEndPoint!).Port;
            IsMarked = MssMarker.IsOn(socket);
            EventLoop.Guard(socket, OnReadable);
        }
        catch
        {
            EventLoop.Close(socket);
            throw;
        }
    }

    public NodeEndpoint Remote { get; }

    public int LocalPort { get; }

    public bool IsMarked { get; }

    /// <summary>Connects a socket to <paramref name="target"/>.</summary>
    /// <exception cref="SocketException">The target does not answer.</exception>
    public static async ValueTask<EventLoopSocket> ConnectAsync(NodeEndpoint target, bool isMarked, CancellationToken cancellationToken)
    {
        var endpoint = target.ToIPEndPoint();
        var socket = FailFastConnect.CreateSocket(endpoint);
        try
        {
            socket.Blocking = false;
            if (isMarked)
            {
                MssMarker.Set(socket);
            }

            try
            {
                socket.Connect(endpoint);
            }
            catch (SocketException error) when (error.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
            {
                await WaitForAnswerAsync(socket, endpoint, cancellationToken).ConfigureAwait(false);
                ThrowIfFailed((SocketError)(int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!);
            }

            // A dial to a closed local port can use that port as its source, and so connect to itself.
            return endpoint.Equals(socket.LocalEndPoint) ? throw new SocketException((int)SocketError.ConnectionRefused) : new EventLoopSocket(socket);
        }
        catch
        {
            EventLoop.Close(socket);
            throw;
        }
    }

    /// <summary>Accepts a connection. The listener must not block, and must be closed with <see cref="EventLoop.Close"/>.</summary>
    public static async ValueTask<Socket> AcceptAsync(Socket listener, CancellationToken cancellationToken)
    {
        while (!listener.Poll(TimeSpan.Zero, SelectMode.SelectRead))
        {
            await WaitAsync(listener, SelectMode.SelectRead, cancellationToken).ConfigureAwait(false);
        }

        return listener.Accept();
    }

    /// <summary>Receives bytes. Returns 0 when the peer will send no more. With an empty buffer, only waits until bytes may have arrived.</summary>
    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        _received.Reset();
        _buffer = buffer;
        _cancellation = cancellationToken;
        _reader = Strand.Current(Scheduler.OwnThreads);
        _registration = cancellationToken.UnsafeRegister(static resume => ((Action)resume!)(), _resume);
        Receive(_mayHaveBytes);
        return new ValueTask<int>(this, _received.Version);
    }

    /// <summary>Sends all <paramref name="bytes"/>.</summary>
    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        while (!bytes.IsEmpty)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var count = _socket.Send(bytes.Span, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
            {
                await WaitAsync(_socket, SelectMode.SelectWrite, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                ThrowIfFailed(error);
                bytes = bytes[count..];
            }
        }
    }

    /// <summary>Ends the sending direction.</summary>
    public void Complete() => _socket.Shutdown(SocketShutdown.Send);

    public void Dispose()
    {
        try
        {
            if (Volatile.Read(ref _isEmptyReadPending) != 0)
            {
                Complete(); // otherwise .NET resets a connection that has a pending operation, and the peer loses bytes that were already sent
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has already ended.
        }

        EventLoop.Close(_socket);
        _emptyRead.Dispose();
        if (Volatile.Read(ref _isWaiting) != 0)
        {
            _resume();
        }
    }

    /// <summary>Continues the waiting receive. Several causes may do so at once, or too late, so only the first one counts.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        if (Interlocked.Exchange(ref _isWaiting, 0) != 0)
        {
            Receive(mayHaveBytes: true);
        }
    }

    int IValueTaskSource<int>.GetResult(short token) => _received.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _received.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _received.OnCompleted(continuation, state, token, flags);

    private static async Task WaitForAnswerAsync(Socket socket, IPEndPoint target, CancellationToken cancellationToken)
    {
        if (FailFastConnect.CanTest(target) && !socket.Poll(TimeSpan.Zero, SelectMode.SelectWrite))
        {
            using var grace = new CancellationTokenSource(FailFastConnect.Grace, Scheduler.OwnThreads.Time);
            await WaitAsync(socket, SelectMode.SelectWrite, grace.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            FailFastConnect.ThrowIfClosed(socket, target);
        }

        await WaitAsync(socket, SelectMode.SelectWrite, cancellationToken).ConfigureAwait(false);
    }

    private static Task WaitAsync(Socket socket, SelectMode mode, CancellationToken cancellationToken)
    {
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        EventLoop.Notify(socket, mode, ready.SetResult);
        return Strand.Current(Scheduler.OwnThreads).Resume(ready.Task, cancellationToken);
    }

    private static void ThrowIfFailed(SocketError error)
    {
        if (error != SocketError.Success)
        {
            throw new SocketException((int)error);
        }
    }

    /// <summary>Completes the receive, or makes it wait.</summary>
    private void Receive(bool mayHaveBytes)
    {
        var count = 0;
        Exception? failure = null;
        try
        {
            while (!mayHaveBytes || !TryRead(out count))
            {
                if (TryWait())
                {
                    return;
                }

                mayHaveBytes = true;
            }
        }
        catch (Exception e)
        {
            failure = e;
        }

        _registration.Unregister();
        if (failure is null)
        {
            _received.SetResult(count);
        }
        else
        {
            _received.SetException(failure);
        }
    }

    private bool TryRead(out int count)
    {
        _cancellation.ThrowIfCancellationRequested();
        ThrowIfFailed(_emptyReadError); // the system reports a reset only once
        var error = SocketError.Success;
        count = _buffer.IsEmpty ? 0 : _socket.Receive(_buffer.Span, SocketFlags.None, out error);
        _mayHaveBytes = count == _buffer.Length;
        if (count > 0)
        {
            DeferredSchedulingScope.Release(); // the work for earlier bytes must not wait for a stream of further ones
        }

        ThrowIfFailed(error == SocketError.WouldBlock ? SocketError.Success : error);
        return error == SocketError.Success;
    }

    /// <summary>Makes the receive wait. Returns false if it can go on at once.</summary>
    private bool TryWait()
    {
        Interlocked.Increment(ref _waitNumber);
        Interlocked.Exchange(ref _isWaiting, 1);
        return (!_cancellation.IsCancellationRequested && TryRequestResume()) || Interlocked.Exchange(ref _isWaiting, 0) == 0;
    }

    private bool TryRequestResume()
    {
        if (Interlocked.Exchange(ref _isEmptyReadPending, 1) != 0)
        {
            // The read of an earlier wait serves this one too. It never ends while workers take the bytes first, so it cannot show that the pool is late.
            if (Volatile.Read(ref _isPoolLate))
            {
                EventLoop.Notify(_socket, SelectMode.SelectRead, _resume);
            }

            return true;
        }

        try
        {
            if (_socket.ReceiveAsync(_emptyRead))
            {
                return true;
            }

            EndEmptyRead();
        }
        catch (ObjectDisposedException)
        {
            _emptyReadError = SocketError.OperationAborted;
            _isEmptyReadPending = 0;
        }

        return false;
    }

    private void EndEmptyRead()
    {
        _emptyReadError = _emptyReadError == SocketError.Success ? _emptyRead.SocketError : _emptyReadError;
        Interlocked.Exchange(ref _isEmptyReadPending, 0);
    }

    /// <summary>Called by the event loop.</summary>
    private void OnReadable()
    {
        var wait = Volatile.Read(ref _waitNumber);
        if (wait == _lastSeenWait && Volatile.Read(ref _isWaiting) != 0)
        {
            if (!Interlocked.Exchange(ref _isPoolLate, true))
            {
                ThreadPool.UnsafeQueueUserWorkItem(static socket => Volatile.Write(ref socket._isPoolLate, false), this, preferLocal: false);
            }

            _resume();
        }

        _lastSeenWait = wait;
    }
}
