using System.Threading.Tasks.Sources;

namespace Gossip.Messaging;

/// <summary>A request that waits for its reply, and the source of the task that its sender awaits.</summary>
internal sealed class LaneRequest : PendingCall, IValueTaskSource<(NodeInstance Target, Answer Answer)>, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<bool> _completion;
    private CancellationTokenRegistration _cancellation;
    private LanePeer? _peer;
    private Answer _answer;

    public LaneRequest(TimeSpan timeout, bool failsFast = false) => (Timeout, FailsFast) = (timeout, failsFast);

    public override MessageMode Mode => MessageMode.Request;

    /// <summary>Creates the task that the caller awaits. Call it once, after the request was sent to <paramref name="peer"/>.</summary>
    public ValueTask<(NodeInstance Target, Answer Answer)> WaitAsync(LanePeer peer, CancellationToken cancellationToken)
    {
        _peer = peer;
        _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((LaneRequest)state!).Cancel(token), this);
        return new(this, _completion.Version);
    }

    /// <remarks>
    /// Callers resume through the thread pool's global queue, in the order of their replies. Completing a task here would use the local queue of the thread
    /// that reads from the network. That queue runs the newest item first, so some callers would wait much longer than others.
    /// </remarks>
    public override void End(in Answer answer)
    {
        _answer = answer;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    public (NodeInstance Target, Answer Answer) GetResult(short token)
    {
        _completion.GetResult(token);
        _cancellation.Unregister();
        return CancelledBy.IsCancellationRequested
            ? throw new TaskCanceledException("The request was cancelled.", innerException: null, CancelledBy)
            : (_peer!.Instance, _answer);
    }

    public ValueTaskSourceStatus GetStatus(short token) =>
        _completion.GetStatus(token) is var status && status != ValueTaskSourceStatus.Pending && CancelledBy.IsCancellationRequested
            ? ValueTaskSourceStatus.Canceled
            : status;

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    void IThreadPoolWorkItem.Execute() => _completion.SetResult(true);

    private void Cancel(CancellationToken token) => _peer!.Cancel(this, token);
}
