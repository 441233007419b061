using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Ends the call of a <see cref="FanOut"/> that goes to this node's own handler: with its answer, its timeout or its cancellation.</summary>
internal sealed class LocalCall(TargetCall call, LocalDelivery own, TimeProvider time) : AnswerPath
{
    private ITimer? _timer;
    private bool _hasEnded;

    public override AnswerPath? Outlet => null;

    public override void AddHandled(ulong sequence) => End(own.Handled);

    public override void Add(MessageMode mode, ulong sequence, in Answer answer) => End(answer);

    public void End(in Answer answer) => End(own.ToResult(answer));

    public void Cancel(CancellationToken token) => End(result: null, new OperationCanceledException(token));

    /// <summary>Called when only one call is left. The own handler is mostly the first to end, so most sends need no timer.</summary>
    public void WatchDeadline()
    {
        if (Volatile.Read(ref _hasEnded))
        {
            return;
        }

        var left = TimeSpan.Max(TimeSpan.Zero, call.Deadline - time.GetInstant());
        var timer = time.CreateTimer(_ => End(own.NoneWithin(call.Timeout)), state: null, left, Timeout.InfiniteTimeSpan);
        Interlocked.Exchange(ref _timer, timer); // a full fence: either End sees the timer, or this thread sees the end
        if (Volatile.Read(ref _hasEnded))
        {
            timer.Dispose();
        }
    }

    private void End(SendResult? result, Exception? error = null)
    {
        if (!Interlocked.Exchange(ref _hasEnded, true))
        {
            Volatile.Read(ref _timer)?.Dispose();
            call.End(result, error);
        }
    }
}
