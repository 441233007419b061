using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>Represents a user's request for a lock and, once the request is granted, the held lock.</summary>
[SuppressMessage(
    "Reliability",
    "CA1001",
    Justification = "The CancellationTokenSources have no timers, so there is nothing to release. Users may read the token after the lock has ended.")]
internal sealed class HeldLock(NodeLocks owner, string name, Scheduler scheduler) : IHeldLock
{
    private readonly TaskCompletionSource<LockUpdate> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _ended = new();
    private readonly Lock _gate = new();
    private CancellationTokenSource? _lost; // created on demand, because cancelling it takes another thread
    private volatile bool _hasEnded;
    private long _token;
    private int _leaseEpoch = -1;
    private int _isReleased;

    public string Name => name;

    public long Token => Volatile.Read(ref _token);

    public CancellationToken Ended => _ended.Token;

    public CancellationToken Lost
    {
        get
        {
            lock (_gate)
            {
                if (_lost is null && _hasEnded)
                {
                    return new CancellationToken(canceled: true);
                }

                _lost ??= new CancellationTokenSource();
            }

            WaitForLostIfEnded();
            return _lost.Token;
        }
    }

    public bool IsHeld => !_hasEnded && owner.IsLeaseValid(Volatile.Read(ref _leaseEpoch));

    /// <summary>The number of the request. Accessed only on the lock store's processing loop (its pump).</summary>
    public long RequestId { get; set; }

    /// <summary>The outcome of the request.</summary>
    public Task<LockUpdate> Answer => _answer.Task;

    public ValueTask ConfirmAsync(CancellationToken cancellationToken) => owner.ConfirmAsync(this, cancellationToken);

    public ValueTask ReleaseAsync(NodeId next = default)
    {
        if (Interlocked.Exchange(ref _isReleased, 1) == 0)
        {
            MarkEnded();
            WaitForLostIfEnded();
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
            Volatile.Write(ref _leaseEpoch, owner.Lease?.LeaseEpoch ?? -1);
        }
        else
        {
            MarkEnded();
        }

        _answer.TrySetResult(update);
    }

    /// <summary>Fails a request. Returns false if it has already been answered.</summary>
    public bool TryFail(Exception error) => _answer.TrySetException(error);

    /// <summary>Tells the user that the lock has ended, without releasing it. Users' callbacks run on other threads, so they cannot block the caller.</summary>
    public void MarkEnded()
    {
        lock (_gate)
        {
            if (_hasEnded)
            {
                return;
            }

            _hasEnded = true;
        }

        if (_lost is not null)
        {
            scheduler.Cancel(_lost);
        }

        _ended.Cancel();
    }

    /// <summary>Waits for the thread that cancels <see cref="Lost"/> to begin, which takes microseconds. Does not wait for the token's callbacks.</summary>
    private void WaitForLostIfEnded()
    {
        var spin = default(SpinWait);
        while (_hasEnded && _lost is { IsCancellationRequested: false })
        {
            spin.SpinOnce();
        }
    }
}
