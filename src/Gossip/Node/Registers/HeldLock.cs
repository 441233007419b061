using System.Diagnostics.CodeAnalysis;
using Gossip.Coordination;

namespace Gossip.Node;

/// <summary>Represents a user's request for a lock and, once the request is granted, the held lock.</summary>
[SuppressMessage(
    "Reliability",
    "CA1001",
    Justification = "The CancellationTokenSource has no timer, so there is nothing to release. Users may read its token after the lock has ended.")]
internal sealed class HeldLock(NodeLocks owner, string name) : IHeldLock
{
    private readonly TaskCompletionSource<LockUpdate> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _lost = new();
    private long _token;
    private int _series = -1;

    public string Name => name;

    public long Token => Volatile.Read(ref _token);

    public CancellationToken Lost => _lost.Token;

    public bool IsHeld => !_lost.IsCancellationRequested && owner.IsLeaseValid(Volatile.Read(ref _series));

    /// <summary>The number of the request. Accessed only on the lock store's processing loop (its pump).</summary>
    public long RequestId { get; set; }

    /// <summary>The outcome of the request.</summary>
    public Task<LockUpdate> Answer => _answer.Task;

    public ValueTask ConfirmAsync(CancellationToken cancellationToken) => owner.ConfirmAsync(this, cancellationToken);

    public ValueTask ReleaseAsync(NodeId next = default)
    {
        if (!_lost.IsCancellationRequested)
        {
            MarkEnded();
            owner.Release(this, next);
        }

        return default;
    }

    /// <summary>Handles a change of the request or of the lock.</summary>
    public void OnUpdate(in LockUpdate update)
    {
        if (update.Kind == LockUpdateKind.Granted)
        {
            Volatile.Write(ref _token, update.Token);
            Volatile.Write(ref _series, owner.Lease?.LeaseEpoch ?? -1);
        }
        else
        {
            MarkEnded();
        }

        _answer.TrySetResult(update);
    }

    /// <summary>Fails a request that has not been answered.</summary>
    public void Fail(Exception error) => _answer.TrySetException(error);

    /// <summary>Marks the lock as lost or released. Users' cancellation callbacks run on other threads, so they cannot block the caller.</summary>
    public void MarkEnded() => _ = _lost.CancelAsync();
}
