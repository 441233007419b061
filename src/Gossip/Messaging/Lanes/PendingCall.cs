using System.Threading.Tasks.Sources;

namespace Gossip.Messaging;

/// <summary>A message or request whose caller waits for its outcome. Guarded by its <see cref="LanePeer"/>.</summary>
internal abstract class PendingCall
{
    public abstract MessageMode Mode { get; }

    /// <summary>The number in the lane; 0 while the call waits for room.</summary>
    public ulong Number { get; set; }

    /// <summary>The number of consecutive messages that the call stands for. Only posted messages share a call.</summary>
    public int Length { get; set; } = 1;

    /// <summary>How many of these messages have no answer yet. Each of them has a place among the unfinished ones.</summary>
    public int Unanswered { get; set; } = 1;

    public TimeSpan Timeout { get; protected set; }

    /// <summary>The end of the timeout on the lane's clock.</summary>
    public TimeSpan Deadline { get; set; }

    /// <summary>Whether the call fails after a few failed attempts to connect, because its sender has another target.</summary>
    public bool EndsEarly { get; protected set; }

    /// <summary>Whether it is a request of the library, which the metrics for users' messages leave out.</summary>
    public bool IsOfLibrary { get; init; }

    /// <summary>The token that cancelled the call.</summary>
    public CancellationToken GivenUpBy { get; set; }

    /// <summary>The place among the calls that wait for room, or null.</summary>
    public LinkedListNode<WaitingCall>? Waiting { get; set; }

    /// <summary>Tells the caller, on another thread. Called once, and without a lock.</summary>
    public abstract void End(in Answer answer);
}

/// <summary>A call that waits for room.</summary>
/// <param name="Call">The call.</param>
/// <param name="Message">The encoded message.</param>
/// <param name="MayBeDropped">Whether newer messages may take its place.</param>
internal sealed record WaitingCall(PendingCall Call, LaneMessage Message, bool MayBeDropped)
{
    /// <summary>Whether the call counts among the unfinished ones, which <see cref="MessagingOptions.MaxPending"/> limits.</summary>
    public bool HasPlace { get; set; }
}

/// <summary>A reliable message, and the source of the task that its sender awaits.</summary>
/// <param name="peer">The target.</param>
/// <param name="isReusable">Whether another message may use the object when the caller has its result.</param>
internal sealed class LaneSend(LanePeer peer, bool isReusable) : PendingCall, IValueTaskSource<SendResult>
{
    private ManualResetValueTaskSourceCore<SendResult> _result = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellation;
    private bool _isPosted; // the sender does not wait for the outcome

    public override MessageMode Mode => MessageMode.Reliable;

    /// <summary>The next one in the peer's stack of unused ones.</summary>
    public LaneSend? Next { get; set; }

    public LaneSend For(TimeSpan timeout, bool endsEarly, bool isPosted = false)
    {
        (Timeout, EndsEarly, _isPosted, Number, Length, Unanswered) = (timeout, endsEarly, isPosted, 0, 1, 1);
        return this;
    }

    /// <summary>Creates the task of the caller. Call it once, after the message was sent.</summary>
    public ValueTask<SendResult> WaitAsync(CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
        {
            _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((LaneSend)state!).GiveUp(token), this);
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

        if (GivenUpBy.IsCancellationRequested)
        {
            _result.SetException(new OperationCanceledException(GivenUpBy));
            return;
        }

        _result.SetResult(answer.Outcome == SendOutcome.Handled ? peer.Handled : new SendResult([new TargetResult(peer.Instance, answer.Outcome, answer.Error)]));
        if (!isReusable) // otherwise it may belong to another message by now
        {
            Interlocked.MemoryBarrier();
            _cancellation.Unregister(); // which does not wait for a callback that runs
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

    private void GiveUp(CancellationToken token) => peer.GiveUp(this, token);
}
