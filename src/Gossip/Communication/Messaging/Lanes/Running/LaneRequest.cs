using System.Threading.Tasks.Sources;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>A request that waits for its reply, and the source of the task that its sender awaits.</summary>
internal sealed class LaneRequest(LanePeer peer) : PendingCall, IValueTaskSource<(NodeInstance Target, Answer Answer)>, IOrderedWorkItem
{
    private ManualResetValueTaskSourceCore<bool> _completion;
    private CancellationTokenRegistration _cancellation;
    private Answer _answer;

    public override MessageMode Mode => MessageMode.Request;

    /// <inheritdoc cref="WriteCoalescer.OfCaller"/>
    public WriteCoalescer? Scheduled { get; init; }

    /// <summary>Creates the task that the caller awaits. Call it once, after the request was sent.</summary>
    public ValueTask<(NodeInstance Target, Answer Answer)> WaitAsync(CancellationToken cancellationToken)
    {
        _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((LaneRequest)state!).Cancel(token), this);
        return new(this, _completion.Version);
    }

    public override void End(in Answer answer)
    {
        _answer = answer;
        peer.Callers.Add(this);
    }

    public (NodeInstance Target, Answer Answer) GetResult(short token)
    {
        _completion.GetResult(token);
        _cancellation.Unregister();
        return CancelledBy.IsCancellationRequested
            ? throw new TaskCanceledException("The request was cancelled.", innerException: null, CancelledBy)
            : (peer.Instance, _answer);
    }

    public ValueTaskSourceStatus GetStatus(short token) =>
        _completion.GetStatus(token) is var status && status != ValueTaskSourceStatus.Pending && CancelledBy.IsCancellationRequested
            ? ValueTaskSourceStatus.Canceled
            : status;

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    int IOrderedWorkItem.Run()
    {
        Scheduled?.OnResuming(hasCompany: peer.Callers.HasWaiting);
        _completion.SetResult(true);
        return 1;
    }

    private void Cancel(CancellationToken token) => peer.Cancel(this, token);
}
