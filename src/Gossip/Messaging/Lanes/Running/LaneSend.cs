using System.Threading.Tasks.Sources;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>A reliable message, and the source of the task that its sender awaits.</summary>
/// <param name="pool">The pool of the target.</param>
/// <param name="isReusable">Whether the object returns to the pool after the caller has read the result.</param>
internal sealed class LaneSend(LaneSendPool pool, bool isReusable) : PendingCall, IValueTaskSource<SendResult>, IChainedWork
{
    private ManualResetValueTaskSourceCore<SendResult> _result;
    private SendResult? _outcome;
    private bool _isAwaited;
    private CancellationTokenRegistration _cancellation;

    public override MessageMode Mode => MessageMode.Reliable;

    /// <summary>The next object in the peer's pool of unused objects.</summary>
    public LaneSend? Next { get; set; }

    public LaneSend Initialize(TimeSpan timeout, bool failsFast)
    {
        (Timeout, FailsFast, Number, Unanswered, _isAwaited) = (timeout, failsFast, 0, 1, false);
        return this;
    }

    /// <summary>Creates the task that the caller awaits. Call it once, after the message was sent.</summary>
    public ValueTask<SendResult> WaitAsync(CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
        {
            _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((LaneSend)state!).Cancel(token), this);
            Interlocked.MemoryBarrier();
            if (_result.GetStatus(_result.Version) != ValueTaskSourceStatus.Pending)
            {
                _cancellation.Unregister(); // the call may have ended before the registration was stored, so End may have missed it
            }
        }

        return new ValueTask<SendResult>(this, _result.Version);
    }

    /// <remarks>If the task is not awaited yet, it completes at once and needs no thread.</remarks>
    public override void End(in Answer answer)
    {
        _outcome = pool.Peer.ToResult(answer);
        if (Volatile.Read(ref _isAwaited))
        {
            pool.Peer.Callers.Add(this);
        }
        else
        {
            Complete(isInline: false);
        }
    }

    int IChainedWork.Run()
    {
        Complete(isInline: true);
        return 1;
    }

    SendResult IValueTaskSource<SendResult>.GetResult(short token)
    {
        var result = _result.GetResult(token);
        if (isReusable)
        {
            _result.Reset();
            pool.Return(this);
        }

        return result;
    }

    ValueTaskSourceStatus IValueTaskSource<SendResult>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<SendResult>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        Volatile.Write(ref _isAwaited, true);
        _result.OnCompleted(continuation, state, token, flags);
    }

    private void Complete(bool isInline)
    {
        _result.RunContinuationsAsynchronously = !isInline;
        if (CancelledBy.IsCancellationRequested)
        {
            _result.SetException(new OperationCanceledException(CancelledBy));
            return;
        }

        _result.SetResult(_outcome!);
        if (!isReusable) // a reusable object may already belong to another message
        {
            Interlocked.MemoryBarrier();
            _cancellation.Unregister(); // does not wait for a running callback, unlike Dispose
        }
    }

    private void Cancel(CancellationToken token) => pool.Peer.Cancel(this, token);
}

/// <summary>The unused <see cref="LaneSend"/> objects of one peer. Any thread can return one. The peer's lock guards <see cref="Rent"/>.</summary>
internal sealed class LaneSendPool(LanePeer peer)
{
    private LaneSend? _first;

    public LanePeer Peer { get; } = peer;

    public LaneSend Rent(bool isReusable)
    {
        // The lock allows only one thread to pop at a time. No other thread can pop the first item and push it back, so there is no ABA problem.
        while (isReusable && Volatile.Read(ref _first) is { } first)
        {
            if (Interlocked.CompareExchange(ref _first, first.Next, first) == first)
            {
                return first;
            }
        }

        return new LaneSend(this, isReusable);
    }

    public void Return(LaneSend send)
    {
        LaneSend? first;
        do
        {
            send.Next = first = Volatile.Read(ref _first);
        }
        while (Interlocked.CompareExchange(ref _first, send, first) != first);
    }

    public void Clear() => Volatile.Write(ref _first, null);
}
