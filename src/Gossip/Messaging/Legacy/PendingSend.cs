using System.Threading.Tasks.Sources;

namespace Gossip.Messaging;

/// <summary>A reliable message to one target, and the source of the task that its sender awaits. Using one object for both saves an allocation.</summary>
internal sealed class PendingSend(NodeInstance target, ReadOnlyMemory<byte> body, TimeSpan timeout, bool failsFast)
    : PendingDelivery(target, SequenceSpace.Reliable, body, timeout, failsFast), IValueTaskSource<SendResult>
{
    private ManualResetValueTaskSourceCore<SendResult> _result = new() { RunContinuationsAsynchronously = true };
    private PendingDeliveries? _owner;
    private CancellationTokenRegistration _cancellation;

    /// <summary>Waits for the result. Call it once, after <see cref="PendingDeliveries.Begin"/>.</summary>
    public ValueTask<SendResult> WaitAsync(PendingDeliveries owner, CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
        {
            _owner = owner;
            _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((PendingSend)state!).Cancel(token), this);
            Interlocked.MemoryBarrier();
            if (_result.GetStatus(_result.Version) != ValueTaskSourceStatus.Pending)
            {
                _cancellation.Unregister(); // the delivery ended before the registration was stored, so ReportResult did not remove it
            }
        }

        return new ValueTask<SendResult>(this, _result.Version);
    }

    SendResult IValueTaskSource<SendResult>.GetResult(short token) => _result.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<SendResult>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<SendResult>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _result.OnCompleted(continuation, state, token, flags);

    public override void ReportResult(in Answer answer)
    {
        if (CancelledBy.IsCancellationRequested)
        {
            _result.SetException(new OperationCanceledException(CancelledBy));
            return;
        }

        _result.SetResult(
            answer.Outcome == SendOutcome.Handled ? Peer!.HandledResult : new SendResult([new TargetResult(Target, answer.Outcome, answer.Error)]));
        Interlocked.MemoryBarrier();
        _cancellation.Unregister(); // does not wait for a running callback, unlike Dispose
    }

    private void Cancel(CancellationToken token) => _owner!.Abandon(this, token);
}
