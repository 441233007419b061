using System.Threading.Tasks.Sources;

namespace Gossip.Messaging;

/// <summary>A call: an outgoing message or request that awaits its outcome. Guarded by the lock of its <see cref="LanePeer"/>.</summary>
internal abstract class PendingCall
{
    public abstract MessageMode Mode { get; }

    /// <summary>The sequence number of the call's first message. It is 0 while the call is waiting to start.</summary>
    public ulong Number { get; set; }

    /// <summary>The number of consecutive messages that the call covers. Only messages sent with <c>TryPost</c> share a call.</summary>
    public int Length { get; set; } = 1;

    /// <summary>The number of the call's messages that have no answer yet. Each counts towards <see cref="MessagingOptions.MaxPending"/>.</summary>
    public int Unanswered { get; set; } = 1;

    public TimeSpan Timeout { get; protected set; }

    /// <summary>The time at which the call times out, on the clock of <see cref="LaneTable.Now"/>.</summary>
    public TimeSpan Deadline { get; set; }

    /// <summary>Whether the call fails after a few failed attempts to connect, because its sender can try another target.</summary>
    public bool FailsFast { get; protected set; }

    /// <summary>Whether this is one of the library's own requests, which the message metrics do not count.</summary>
    public bool IsLibraryRequest { get; init; }

    /// <summary>The token that cancelled the call.</summary>
    public CancellationToken CancelledBy { get; set; }

    /// <summary>The call's node in the peer's list of calls that are waiting to start, or null.</summary>
    public LinkedListNode<WaitingCall>? WaitingNode { get; set; }

    /// <summary>Reports the outcome to the caller, which continues on another thread. Called once, without a lock.</summary>
    public abstract void End(in Answer answer);
}

/// <summary>
/// A call that is waiting to start, because <see cref="MessagingOptions.MaxPending"/> is reached or the target's flow-control window is full.
/// </summary>
/// <param name="Call">The call.</param>
/// <param name="Message">The encoded message.</param>
/// <param name="MayBeDropped">Whether the call may be dropped in favour of newer messages.</param>
internal sealed record WaitingCall(PendingCall Call, LaneMessage Message, bool MayBeDropped)
{
    /// <summary>Whether the call already holds one of the <see cref="MessagingOptions.MaxPending"/> slots.</summary>
    public bool HasSlot { get; set; }
}

/// <summary>A reliable message, and the source of the task that its sender awaits.</summary>
/// <param name="peer">The target.</param>
/// <param name="isReusable">Whether the object returns to the peer's pool after the caller has read the result.</param>
internal sealed class LaneSend(LanePeer peer, bool isReusable) : PendingCall, IValueTaskSource<SendResult>
{
    private ManualResetValueTaskSourceCore<SendResult> _result = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellation;
    private bool _isPosted; // the sender does not wait for the outcome

    public override MessageMode Mode => MessageMode.Reliable;

    /// <summary>The next object in the peer's pool of unused objects.</summary>
    public LaneSend? Next { get; set; }

    public LaneSend Initialize(TimeSpan timeout, bool failsFast, bool isPosted = false)
    {
        (Timeout, FailsFast, _isPosted, Number, Length, Unanswered) = (timeout, failsFast, isPosted, 0, 1, 1);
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

    public override void End(in Answer answer)
    {
        if (_isPosted)
        {
            peer.Return(this);
            return;
        }

        if (CancelledBy.IsCancellationRequested)
        {
            _result.SetException(new OperationCanceledException(CancelledBy));
            return;
        }

        _result.SetResult(
            answer.Outcome == SendOutcome.Handled ? peer.HandledResult : new SendResult([new TargetResult(peer.Instance, answer.Outcome, answer.Error)]));
        if (!isReusable) // a reusable object may already belong to another message
        {
            Interlocked.MemoryBarrier();
            _cancellation.Unregister(); // does not wait for a running callback, unlike Dispose
        }
    }

    SendResult IValueTaskSource<SendResult>.GetResult(short token)
    {
        var result = _result.GetResult(token);
        if (isReusable)
        {
            _result.Reset();
            peer.Return(this);
        }

        return result;
    }

    ValueTaskSourceStatus IValueTaskSource<SendResult>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<SendResult>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _result.OnCompleted(continuation, state, token, flags);

    private void Cancel(CancellationToken token) => peer.Cancel(this, token);
}
